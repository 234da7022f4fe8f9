/** What to do if all hosts of a cluster stay silent. Pure. */
import { formatBackupDestination } from '../../../../cluster-node/shared/contract/services/backups.ts';
import { formatZonedTime } from '../../../shared/times.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ClusterStatus } from './cluster-status.ts';
import type { Failure } from '../../../contract/model/model.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { sourceOf, standbysOf } from '../../state/store/pure/pairs.ts';
import { replacementOf } from './pair-status.ts';

const SILENCES: ReadonlySet<Failure['kind']> = new Set([
  'unreachable',
  'refused',
  'timeout',
  'connectionLost',
  'silent',
]);

/** Any other failure, such as a refused login, says nothing against a host that works. */
export const isSilence = ({ kind }: Failure) => SILENCES.has(kind);

/** null: a host responds, or the cluster has never served. */
export function adviceIfSiteLost(status: ClusterStatus): Advice | null {
  const { cluster, members, hosts, recoveryPointUnixMs } = status;
  const isSilent = members.every(({ fresh, hostId }) => {
    const failure = hosts.get(hostId)?.failure;
    return !fresh && failure && isSilence(failure);
  });
  const hasServed =
    cluster.lifecycle === 'provisioned' || (cluster.lifecycle === 'incomplete' && cluster.wasProvisioned);
  if (!isSilent || !hasServed || members.length === 0) return null;
  // A standby or a frozen cluster is created again, not restored.
  if (replacementOf(cluster) ?? sourceOf(cluster)) return null;
  const standbys = standbysOf(cluster).map(({ name }) => name);
  if (standbys.length > 0)
    return advice(
      `If the site is lost, promote ${standbys.length === 1 ? 'its standby' : 'one of its standbys'} ${formatList(standbys)}.`,
      ...standbys.map((name) => ({ kind: 'promoteStandby', cluster: name }) as const),
      { kind: 'readRunbook', runbook: 'site-lost' },
    );
  const store = cluster.duties?.backups?.store;
  const point = !store
    ? 'It has no backup destination, so the recovery point is your last backup file.'
    : recoveryPointUnixMs === undefined
      ? `The recovery point is unknown until you list the backups at ${formatBackupDestination(store)}.`
      : `The recovery point is ${formatZonedTime(recoveryPointUnixMs)} or later, at ${formatBackupDestination(store)}.`;
  return advice(`If all hosts are permanently lost, restore the cluster on other hosts. ${point}`, {
    kind: 'readRunbook',
    runbook: 'site-lost',
  });
}
