/** Reads what a recovery depends on: the disks that are left, and signs that the majority is not lost. */

import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { isUnprovenGeneration } from '../../../state/store/pure/reseed-states.ts';
import type { FailureError } from '../../../state/failures/failure.ts';
import type { Advice } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { catchRefusal, refusalError } from '../../runner/admission.ts';
import { probeClientPorts, type PortProbeResults } from './ask-ports.ts';
import { recoveryCandidatesOf, findSurvivingData, type SurvivorSearchOptions, type SurvivingData } from './remains.ts';
import { findPendingSettingLockouts } from '../../install/cluster/setting-lockouts.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';

export interface RecoveryFacts extends SurvivingData, PortProbeResults {
  /** Ids of nodes that must not survive. */
  readonly without: readonly string[];
  /** Ids of the nodes whose certificates have expired. */
  readonly expired: readonly string[];
  /** Why this console cannot issue certificates. */
  readonly missingKey?: FailureError | null;
  /** Why this console's record is out of date. Only a preview asks: a run finds that when it takes the lock. */
  readonly behind?: Advice | null;
  /** The lockouts of the saved settings, which the recovered nodes get. */
  readonly lockouts?: readonly Risk[];
  /** The release that this console installs. */
  readonly releaseVersion: string;
}

export async function findRecoveryFacts(
  deps: ClusterContext,
  cluster: StoredCluster,
  scan: SurvivorSearchOptions,
): Promise<RecoveryFacts> {
  const { without = [] } = scan;
  const [remains, ports, expired, lockouts] = await Promise.all([
    findSurvivingData(deps, cluster, scan),
    portsOf(deps, cluster),
    expiredOf(deps, cluster),
    findPendingSettingLockouts(deps, cluster),
  ]);
  return {
    ...remains,
    ...ports,
    without,
    expired,
    lockouts,
    missingKey: await catchRefusal(refuseWithoutCaKey({ deps, cluster })),
    releaseVersion: deps.resources.nodeBundleVersion,
  };
}

/** Throws FailureError `noAuthorityKey`, `refused`. */
export async function refuseWithoutCaKey(at: { deps: ClusterContext; cluster: StoredCluster }) {
  const [keys, cluster] = [at.deps.keysOf(at.cluster.clusterId), at.cluster.name];
  if ((await keys.authorityHere()).certificates.length > 0) return keys.refuseWithoutKey(cluster);
  const text = `This console has no CA for ${cluster}. If its creation did not finish, there is nothing to recover: apply the plan. Otherwise import its keys.`;
  throw refusalError({ refusals: [text], remedies: [{ kind: 'applyPlan', cluster }] });
}

/** Probes only nodes with unknown status. Without the CA key, no node can be probed and no recovery begins. */
async function portsOf({ nodes, store, keysOf }: ClusterContext, cluster: StoredCluster): Promise<PortProbeResults> {
  const { clusterId } = cluster;
  const members = isServing(nodes.status(clusterId)) === null ? store.listMembers(clusterId) : [];
  const former = isUnprovenGeneration(cluster)
    ? store.listLeaving(clusterId).filter((one) => one.former?.hasStoodDown === false)
    : [];
  const asked = [...members, ...former];
  const tls =
    asked.length > 0
      ? await keysOf(clusterId)
          .consoleTls()
          .catch(() => null)
      : null;
  return tls === null ? { serving: [], unasked: [] } : probeClientPorts(asked, tls);
}

async function expiredOf(deps: ClusterContext, cluster: StoredCluster): Promise<string[]> {
  const keys = deps.keysOf(cluster.clusterId);
  const expired: string[] = [];
  for (const member of recoveryCandidatesOf(deps, cluster)) {
    const { isExpired, hasKey, validAuthority } = await keys.condition([member]);
    if (isExpired || (hasKey && validAuthority === null)) expired.push(member.nodeId);
  }
  return expired;
}
