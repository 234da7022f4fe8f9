/** Finds the objections to an in-place restore. Pure. */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList, formatDistinctByteSizes } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import { settingRisks } from '../../install/cluster/new-settings.ts';
import { releaseChangeWarnings } from '../../runner/downgrade.ts';
import type { RestoreFacts } from './facts.ts';

export function restoreRefusals({ cluster, members, away, isExpired, behind }: RestoreFacts): Advice[] {
  const { name, lifecycle } = cluster;
  const refusals = members.flatMap(({ name: node, moving }) =>
    moving === null
      ? []
      : advice(`The data of ${node} is only partly moved. Finish the move first.`, {
          kind: 'moveNode',
          cluster: name,
          node,
          folder: moving.to ?? undefined,
        }),
  );
  if (isExpired)
    refusals.push(
      advice(
        `Certificates of ${name} have expired, so its nodes would be unable to reconnect to each other. Renew them first.`,
        { kind: 'rotateCertificates', cluster: name },
      ),
    );
  if (lifecycle === 'destroying')
    refusals.push(
      advice(`${name} is partly destroyed. Restore the backup as a new cluster.`, { kind: 'restoreBackup' }),
    );
  if (!isMajority(members.length - away.length, members.length))
    refusals.push(
      advice(
        `${formatList(away)} ${away.length === 1 ? 'does' : 'do'} not respond, so the nodes there could keep running with the old data. Bring a majority of the hosts back. If they are permanently lost, recover ${name} first.`,
        { kind: 'recoverCluster', cluster: name },
        { kind: 'readRunbook', runbook: 'majority-lost' },
      ),
    );
  return behind === null ? refusals : [behind, ...refusals];
}

export const AUTH_OFF_RISK: Risk = {
  kind: 'exposure',
  text: 'Authentication is off in the restored data, but is currently on. After the restore, every client with a certificate has full access, and clients without one are refused.',
};

function describeAuth({ now, after }: RestoreFacts['auth']): Advice[] {
  const text = `Authentication is on in the restored data${now === null ? '' : ', but is currently off'}. After the restore, clients that do not match a user in that data are refused.`;
  if (after === true && now !== true) return [now === null ? text : { kind: 'consequence', text }];
  const perhaps = {
    text: 'Authentication is currently on, and may be off in the restored data.',
    isPossible: true,
  } as const;
  return now && after !== true ? [{ ...AUTH_OFF_RISK, ...(after === null && perhaps) }] : [];
}

export function restoreWarnings(facts: RestoreFacts): Advice[] {
  const { cluster, source, auth, away, stopped, releaseVersion, settingLockouts = [], accessLockouts = [] } = facts;
  const unmanaged = (cluster.unmanaged ?? []).map(({ name }) => name);
  const [bytes, quota] = [source.backup?.snapshotBytes ?? 0, cluster.settings?.quotaBytes ?? Infinity];
  const [size, limit] = formatDistinctByteSizes(bytes, quota);
  const tooLarge = `The backup holds ${size}, so every put would be refused until you raise the quota of ${limit}.`;
  return [
    ...(bytes > quota ? [{ kind: 'outage', text: tooLarge } as const] : []),
    ...settingRisks(cluster),
    ...settingLockouts,
    ...source.warnings,
    ...describeAuth(auth),
    ...accessLockouts,
    ...away.map(
      (host) =>
        `${host} does not respond. Its node gets the data when you apply the plan. Until it contacts another node, it may serve serializable reads from the old data.`,
    ),
    ...stopped.map((node) => `${node} was stopped on purpose, but will also be started.`),
    ...(unmanaged.length === 0 ? [] : [`Members that an etcd client has added are removed: ${formatList(unmanaged)}.`]),
    ...releaseChangeWarnings(cluster, releaseVersion),
  ];
}
