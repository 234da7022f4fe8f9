/** What to do if all hosts of a cluster stay silent. Pure. */
import { formatBackupDestination } from '../../../../cluster-node/shared/contract/services/backups.ts';
import { formatZonedTime } from '../../../shared/times.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ClusterStatus } from './cluster-status.ts';
import type { Failure } from '../../../contract/model/model.ts';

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
  const { cluster, members, hosts, recoveryPointUnixMs, standbyName } = status;
  const isSilent = members.every(({ fresh, hostId }) => {
    const failure = hosts.get(hostId)?.failure;
    return !fresh && failure && isSilence(failure);
  });
  const hasServed =
    cluster.lifecycle === 'provisioned' || (cluster.lifecycle === 'incomplete' && cluster.wasProvisioned);
  if (!isSilent || !hasServed || members.length === 0) return null;
  if (standbyName !== undefined)
    return advice(
      `If the site is lost, promote its standby ${standbyName}, unless that was done.`,
      { kind: 'promoteStandby', cluster: standbyName },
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
