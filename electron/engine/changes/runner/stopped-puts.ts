/** Fails a change after which the quota refuses puts. A change's test write accepts that, since it may be a repair. */
import { listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { asNextStep } from '../../state/failures/pure/advice.ts';
import { type AnyOutline, type RunnerContext } from './change.ts';

const isFull = ({ observation }: MemberStatus) =>
  observation?.sample?.activeAlarms.some(({ kind }) => kind === 'memoryShort');

/** Call it before the change, and the returned function after it. null: the change has not stopped puts. */
export function watchPuts({ store, nodes }: RunnerContext, { kind, cluster, touches }: AnyOutline) {
  const stored = cluster && store.getCluster(cluster.clusterId);
  if (!stored || touches?.changes?.includes('members') === false) return () => null;
  const { clusterId, name } = stored;
  const before = new Set(nodes.status(clusterId).members.map(isFull));
  // Nodes that were not heard count as fit only if the change brings them other data or settings.
  const mayFill = touches?.changes?.includes('data') || stored.lifecycle !== 'provisioned' || stored.lastApplied;
  // A restore brings its own data, so an earlier alarm does not excuse it.
  const hadRoom = kind === 'clusterRestore' || (!before.has(true) && (before.has(false) || mayFill));
  return (done: string): FailureError | null => {
    const full = hadRoom && store.getCluster(clusterId) ? nodes.status(clusterId).members.filter(isFull) : [];
    if (full.length === 0) return null;
    return new FailureError({
      kind: 'notServing',
      message: `${done} However, puts are refused on ${listed(full.map((one) => one.name))}: the keys and history of ${name} exceed the quota.`,
      ...asNextStep(...nextStepsOf(nodes.status(clusterId))),
    });
  };
}
