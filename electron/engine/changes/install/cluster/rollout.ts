/** The context of changes that work on a cluster's hosts, and the `Rollout` that their steps share. */

import type { RequestSize } from '../../../../../cluster-node/shared/contract/services/standby.ts';
import type { OperationStepName } from '../../../state/operations/operations.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../../state/store/records.ts';
import {
  type ChangeRunnerContext,
  type ChangeStep,
  type ChangeStepContext,
  type ClusterLockContext,
  type ClusterLockRequest,
  sharedStepValue,
} from '../../runner/change.ts';
import type { ExclusiveClusterAccess } from '../../sharing/record/claim.ts';
import type { ApplyContext } from '../host/context.ts';
import { HostApplier, stepNameOnHost } from '../host/host-apply.ts';
import { desiredHostsOf } from './planning.ts';

export const CLUSTER_WIDE_STEP = { hostId: null, host: null };

export interface ProvisioningDeps extends ApplyContext {
  readonly newClaim: (request: ClusterLockRequest, at: ClusterLockContext) => ExclusiveClusterAccess;
  readonly newLock: ChangeRunnerContext['newLock'];
  readonly refuseWhileHeld: ChangeRunnerContext['refuseWhileHeld'];
  /** Updates this console's copy of a cluster from its hosts. false: none has answered. Never throws. */
  readonly followRecord: (clusterId: string) => Promise<boolean>;
  /** Asks a standby's node for the largest request that its data shows. */
  readonly measureRequests: (node: Pick<StoredMember, 'hostId' | 'nodeId'>) => Promise<RequestSize>;
}

export type ClusterStepContext = ChangeStepContext<ProvisioningDeps>;
export type ClusterStep = ChangeStep<ClusterStepContext>;
export type RolloutStep = ChangeStep<Rollout>;

/** What the steps of one change share about its hosts. */
export interface Rollout extends ClusterStepContext {
  /** The hosts that the change works on. Invariant: each member is in exactly one of `hosts`, `away` and `emptied`. */
  hosts: readonly HostApplier[];
  /** Hosts that do not answer, and are left for later. */
  away: readonly HostApplier[];
  /** Hosts that are left out because they have lost their nodes. */
  emptied: readonly HostApplier[];
  /** The subset of `hosts` whose nodes stay stopped. */
  stopped: readonly HostApplier[];
  /** The subset of `hosts` whose nodes were not seen to load their new certificates. */
  behind: readonly HostApplier[];
  /** The hosts hold the cluster's current record. */
  isRecorded: boolean;
  changes: number;
}

/** Selects the desired state to compare the hosts with. Defaults to the planned cluster and its stored members. */
type Target = (work: ClusterStepContext) => {
  readonly cluster?: StoredCluster;
  readonly members?: readonly StoredMember[];
};

/** Prepends a step that creates the `Rollout` without contacting a host. `rollout` is available after that step. */
export function createRolloutSteps(steps: readonly RolloutStep[], target?: Target) {
  const [rollout, handOn] = sharedStepValue<Rollout>();
  const open = async (work: ClusterStepContext) => {
    const { deps, run, log, claim } = work;
    const { cluster = work.cluster, members = deps.store.listMembers(cluster.clusterId) } = target?.(work) ?? {};
    const desiredHosts = await desiredHostsOf(deps, cluster, members);
    const hosts = desiredHosts.map((desired) => new HostApplier(deps, desired, { run, log, fence: claim.fence }));
    handOn({ ...work, cluster, hosts, away: [], emptied: [], stopped: [], behind: [], isRecorded: false, changes: 0 });
  };
  const withRollout = ({ applies, checkConsent, run, ...step }: RolloutStep): ClusterStep => ({
    ...step,
    ...(applies && { applies: () => applies(rollout()) }),
    ...(checkConsent && { checkConsent: () => checkConsent(rollout()) }),
    run: () => run(rollout()),
  });
  const first: ClusterStep = { id: 'planHosts', title: 'Plan for the hosts', effect: 'none', run: open };
  return { steps: [first, ...steps.map(withRollout)], rollout };
}

/** The rows of these steps for all hosts, step by step. */
export function stepNamesForHosts(
  hosts: readonly Pick<StoredHost, 'hostId' | 'name'>[],
  ...steps: string[]
): OperationStepName[] {
  return steps.flatMap((step) => hosts.map((host) => stepNameOnHost(host, step)));
}
