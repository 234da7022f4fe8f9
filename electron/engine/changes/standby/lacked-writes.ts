/** The loss in giving up the data of a former source. Pure. */
import { describeLackedWrites } from '../../../../cluster-node/shared/judgement/standby-conditions.ts';
import { type ClusterStatus, isFrozenByStandby } from '../../monitoring/status/cluster-status.ts';
import { lackedWritesRemedies } from '../../monitoring/status/freeze-remedies.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';

/** A risk and how to avoid it. Empty: the cluster was not replaced, or its successor is known to have all its writes. */
export function lackedWritesWarnings(status: ClusterStatus, successor: string): Advice[] {
  const { cluster } = status;
  if (status.successor === undefined && !isFrozenByStandby(status)) return [];
  const found = status.successor?.name === successor ? status.successor.found : undefined;
  const text = found
    ? describeLackedWrites(found, cluster.name, successor)
    : `It is unknown whether ${cluster.name} has writes that ${successor} lacks.`;
  if (text === null) return [];
  const remedies = lackedWritesRemedies(found, cluster, successor);
  return [{ kind: 'loss', text }, advice('Export the writes that you need first.', ...remedies)];
}
