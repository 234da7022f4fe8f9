/** Inspects the hosts for a plan, and decides how to treat those that do not answer. */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { lostHostAdvice } from '../../../hosts/registry/host-in-use.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { type FailureFacts, failureOf } from '../../../state/failures/failure.ts';
import { type Advice, failureAsAdvice } from '../../../state/failures/pure/advice.ts';
import type { ClusterContext } from '../host/context.ts';
import type { DesiredHost } from '../host/desired-host.ts';
import { type InspectedHost, inspectHost } from '../host/inspect-host.ts';
import { hasStoppedWriting } from './some-hosts.ts';
import { compareReleases } from '../../../../contract/changes/downgrade.ts';
import { describeUpgradeOutage, isUnsupportedRelease, type UpgradeNeed } from '../../../migrations/minimum-release.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { upgradeNeedOf } from '../../../state/store/upgrade-need.ts';
import type { PlannedRisk } from '../../runner/risks.ts';

/** Advice for a host that does not answer and may never return, if the cluster works without it. */
export function unreachableHostAdvice(
  { hosts, nodes }: ClusterContext,
  { cluster, member, host }: DesiredHost,
): Advice[] {
  if (hosts.isReachable(host.hostId) || isServing(nodes.status(cluster.clusterId)) !== true) return [];
  return [lostHostAdvice({ cluster: cluster.name, node: member.name, host: host.name })];
}

/**
 * Returns the unreachable hosts that a plan may skip. It may skip them only if the cluster has lost its quorum and the
 * other hosts can restore it. `checkHosts` applies the same rule.
 */
export async function deferredHosts(
  { hosts, nodes }: ClusterContext,
  inspected: readonly { desired: DesiredHost; found: InspectedHost | null }[],
): Promise<DesiredHost[]> {
  const away = inspected.flatMap(({ desired, found }) =>
    found === null && !hosts.isReachable(desired.host.hostId) ? [desired] : [],
  );
  const [first] = away;
  if (first === undefined || !isMajority(inspected.length - away.length, inspected.length)) return [];
  return (await hasStoppedWriting(nodes, first.cluster.clusterId, new AbortController().signal)) ? away : [];
}

/** `isStale`: the host's facts are not recent. */
export async function inspectHostOrRefuse(
  deps: ClusterContext,
  desired: DesiredHost,
  isStale: boolean,
): Promise<{ desired: DesiredHost; found: InspectedHost | null; refusal: Advice | null }> {
  const { hosts } = deps;
  try {
    const gathered = (isStale ? null : hosts.gathered(desired.host.hostId)) ?? undefined;
    const found = await inspectHost(deps, desired, { gathered });
    return { desired, found, refusal: found.obstacle && describeRefusal(desired.host.name, found.obstacle) };
  } catch (error) {
    return { desired, found: null, refusal: describeRefusal(desired.host.name, failureOf(error)) };
  }
}

function describeRefusal(host: string, failure: FailureFacts): Advice {
  const { message } = failure;
  return failureAsAdvice({ ...failure, message: message.includes(host) ? message : `${host}: ${message}` });
}

/** Also uses what the hosts have, because a rolling upgrade stores its release before it has reached any node. */
export function upgradeNeedOnHosts(
  { store }: Pick<ClusterContext, 'store'>,
  cluster: StoredCluster,
  hosts: readonly Pick<InspectedHost, 'release' | 'runningRelease'>[],
): UpgradeNeed | null {
  // A finished change has restarted every node.
  const running = cluster.lifecycle === 'provisioned' ? [] : hosts.map(({ runningRelease }) => runningRelease);
  const releases = [cluster.releaseVersion, ...hosts.map(({ release }) => release), ...running];
  return upgradeNeedOf(store, cluster, releases.filter(isUnsupportedRelease).toSorted(compareReleases)[0]);
}

export function upgradeOutageRisk(need: UpgradeNeed): PlannedRisk {
  return { kind: 'outage', subject: 'upgrade', text: describeUpgradeOutage(need), ifRefused: need };
}
