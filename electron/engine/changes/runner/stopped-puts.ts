/** A quorum that refuses every put passes all other checks of a change. */
import { listed } from '../../../../cluster-node/contract/wording.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { asNextStep } from '../../state/failures/pure/advice.ts';
import { type AnyOutline, type RunnerContext } from './change.ts';

const isFull = ({ observation }: MemberStatus) =>
  observation?.sample?.activeAlarms.some(({ kind }) => kind === 'memoryShort');

/** Call it before the change, and the returned function after it. That throws FailureError `notServing`. */
export function watchPuts({ store, nodes }: RunnerContext, { cluster, touches }: AnyOutline): (done: string) => void {
  const stored = cluster && store.getCluster(cluster.clusterId);
  if (!stored || touches?.changes?.includes('members') === false) return () => undefined;
  const { clusterId, name } = stored;
  const before = nodes.status(clusterId).members.map(isFull);
  const hasNews = touches?.changes?.includes('data') || stored.lifecycle !== 'provisioned' || stored.lastApplied;
  const tookPuts = !before.includes(true) && (before.includes(false) || hasNews);
  return (done) => {
    const full = tookPuts && store.getCluster(clusterId) ? nodes.status(clusterId).members.filter(isFull) : [];
    if (full.length === 0) return;
    throw new FailureError({
      kind: 'notServing',
      message: `${done} But puts are now refused at ${listed(full.map((one) => one.name))}: keys and history of ${name} exceed the quota.`,
      ...asNextStep(...nextStepsOf(nodes.status(clusterId))),
    });
  };
}
