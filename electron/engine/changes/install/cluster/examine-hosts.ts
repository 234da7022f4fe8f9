/** Examines hosts for a plan, and decides what a host that does not answer means for it. */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { wayWithout } from '../../../hosts/registry/host-in-use.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { type FailureFacts, failureOf } from '../../../state/failures/failure.ts';
import { type Advice, failureAsAdvice } from '../../../state/failures/pure/advice.ts';
import type { ClusterContext } from '../host/context.ts';
import type { DesiredHost } from '../host/desired-host.ts';
import { type LookedHost, lookAtHost } from '../host/look.ts';
import { hasStoppedWriting } from './some-hosts.ts';

/** Advice for a host that does not answer and may never return, if the cluster works without it. */
export function wayWithoutHost({ hosts, nodes }: ClusterContext, { cluster, member, host }: DesiredHost): Advice[] {
  if (hosts.isReachable(host.hostId) || isServing(nodes.status(cluster.clusterId)) !== true) return [];
  return [wayWithout({ cluster: cluster.name, node: member.name, host: host.name })];
}

/**
 * Hosts that do not answer, if the cluster has lost its quorum and the others can restore it. Same rule as in
 * `checkHosts`.
 */
export async function leftForLater(
  { hosts, nodes }: ClusterContext,
  looked: readonly { desired: DesiredHost; found: LookedHost | null }[],
): Promise<DesiredHost[]> {
  const away = looked.flatMap(({ desired, found }) =>
    found === null && !hosts.isReachable(desired.host.hostId) ? [desired] : [],
  );
  const [first] = away;
  if (first === undefined || !isMajority(looked.length - away.length, looked.length)) return [];
  return (await hasStoppedWriting(nodes, first.cluster.clusterId, new AbortController().signal)) ? away : [];
}

/** `isStale`: the host's facts are not recent. */
export async function lookOrRefuse(
  parts: ClusterContext,
  desired: DesiredHost,
  isStale: boolean,
): Promise<{ desired: DesiredHost; found: LookedHost | null; refusal: Advice | null }> {
  const { hosts } = parts;
  try {
    const gathered = (isStale ? null : hosts.gathered(desired.host.hostId)) ?? undefined;
    const found = await lookAtHost(parts, desired, { gathered });
    return { desired, found, refusal: found.obstacle && sayRefusal(desired.host.name, found.obstacle) };
  } catch (error) {
    return { desired, found: null, refusal: sayRefusal(desired.host.name, failureOf(error)) };
  }
}

function sayRefusal(host: string, failure: FailureFacts): Advice {
  const { message } = failure;
  return failureAsAdvice({ ...failure, message: message.includes(host) ? message : `${host}: ${message}` });
}
