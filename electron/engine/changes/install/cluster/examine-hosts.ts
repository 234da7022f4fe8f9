/** Examines hosts for a plan, and decides what a host that does not answer means for it. */
import { isMajority } from '../../../../../cluster-node/contract/configuration.ts';
import { wayWithout } from '../../../hosts/registry/host-in-use.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { type FailureFacts, failureOf } from '../../../state/failures/failure.ts';
import { type Advice, failureAsAdvice } from '../../../state/failures/pure/advice.ts';
import type { ClusterContext } from '../host/context.ts';
import type { HostWish } from '../host/host-wish.ts';
import { type LookedHost, lookAtHost } from '../host/look.ts';
import { hasStoppedWriting } from './some-hosts.ts';

/** Advice for a host that does not answer and may never return, if the cluster works without it. */
export function wayWithoutHost({ hosts, nodes }: ClusterContext, { cluster, member, host }: HostWish): Advice[] {
  if (hosts.isReachable(host.hostId) || isServing(nodes.status(cluster.clusterId)) !== true) return [];
  return [wayWithout({ cluster: cluster.name, node: member.name, host: host.name })];
}

/**
 * Hosts that do not answer, if the cluster has lost its quorum and the others can restore it. Same rule as in
 * `checkHosts`.
 */
export async function leftForLater(
  { hosts, nodes }: ClusterContext,
  looked: readonly { wish: HostWish; found: LookedHost | null }[],
): Promise<HostWish[]> {
  const away = looked.flatMap(({ wish, found }) =>
    found === null && !hosts.isReachable(wish.host.hostId) ? [wish] : [],
  );
  const [first] = away;
  if (first === undefined || !isMajority(looked.length - away.length, looked.length)) return [];
  return (await hasStoppedWriting(nodes, first.cluster.clusterId, new AbortController().signal)) ? away : [];
}

/** `isStale`: the host's facts are not recent. */
export async function lookOrRefuse(
  parts: ClusterContext,
  wish: HostWish,
  isStale: boolean,
): Promise<{ wish: HostWish; found: LookedHost | null; refusal: Advice | null }> {
  const { hosts } = parts;
  try {
    const gathered = (isStale ? null : hosts.gathered(wish.host.hostId)) ?? undefined;
    const found = await lookAtHost(parts, wish, { gathered });
    return { wish, found, refusal: found.obstacle && sayRefusal(wish.host.name, found.obstacle) };
  } catch (error) {
    return { wish, found: null, refusal: sayRefusal(wish.host.name, failureOf(error)) };
  }
}

function sayRefusal(host: string, failure: FailureFacts): Advice {
  const { message } = failure;
  return failureAsAdvice({ ...failure, message: message.includes(host) ? message : `${host}: ${message}` });
}
