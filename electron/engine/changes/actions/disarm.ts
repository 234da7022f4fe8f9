/** Ends the alarms that clients have activated. An alarm that a node raises itself ends only with its cause. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Risk } from '../../../contract/changes/risks.ts';
import { type ClusterStatus, isServing } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { awaitHostReports } from '../runner/follow.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';

export const alarmsDisarmAction: ActionKind<ActionOf<'alarmsDisarm'>> = {
  recordedAs: 'alarmsDisarm',
  title: ({ cluster }) => `Disarm the alarms of ${cluster.name}`,
  words: () => ({ run: 'Disarm' }),
  alias: 'nospace corrupt clear puts refused',
  offers: (status) => (isArmed(status) ? [{ kind: 'alarmsDisarm', clusterId: status.cluster.clusterId }] : []),
  consequence: (status) => {
    const warnings = [...stayingAlarms(status), ...thawRisks(status)];
    return {
      refusals: isServing(status) === false ? ['Only a quorum can disarm an alarm.', ...nextStepsOf(status)] : [],
      warnings: isArmed(status) ? warnings : ['No node reports an alarm that a client has activated.', ...warnings],
      ...(isArmed(status) && warnings.length === 0 && { result: 'Puts are accepted again.' }),
      after: connectivityNow(status),
    };
  },
  // Do not wait for a running change, because the alarm may be blocking that change.
  waitsForNobody: true,
  async run({ disarm, nodes }, { signal }, { clusterId }) {
    const ended = await disarm(clusterId);
    const status = await awaitHostReports(nodes, { clusterId, signal }, (now) => !isArmed(now));
    const outcome = ended.length === 0 ? 'No activated alarms remain.' : `Disarmed ${formatList(ended)}.`;
    return [outcome, ...stayingAlarms(status)].join(' ');
  },
};

function isArmed({ members }: ClusterStatus): boolean {
  return members.some(
    ({ sample }) => sample?.serving.freeze ?? sample?.activeAlarms.some(({ kind }) => kind === 'activated'),
  );
}

function thawRisks({ members, cluster }: ClusterStatus): Risk[] {
  if (!members.some(({ sample }) => sample?.serving.freeze)) return [];
  const text = `A standby has frozen ${cluster.name}. If that standby was promoted, ${cluster.name} lacks its writes, and clients may write to both until it freezes ${cluster.name} again. Stop or destroy the standby first.`;
  return [{ kind: 'loss', text }];
}

function stayingAlarms({ members }: ClusterStatus): string[] {
  const full = members.filter(({ sample }) => sample?.activeAlarms.some(({ kind }) => kind === 'memoryShort'));
  if (full.length === 0) return [];
  return [
    `Puts are still refused on ${formatList(full.map(({ name }) => name))}: the quota alarm clears only when space is freed.`,
  ];
}
