/** The context of changes that work on a cluster's hosts, and the `Rollout` that their steps share. */

import type { StepName } from '../../../state/operations/operations.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../../state/store/records.ts';
import type { Claim } from '../../record/claim.ts';
import type { ClaimPlace, ClaimRequest, RunnerContext, Step, Work } from '../../runner/change.ts';
import type { FleetContext } from '../../runner/fleet-change.ts';
import type { ApplyContext } from '../host/context.ts';
import { HostApply, stepName } from '../host/host-apply.ts';
import { wishesOf } from './planning.ts';

export const WHOLE = { hostId: null, host: null };

export interface ProvisioningParts extends ApplyContext {
  readonly newClaim: (request: ClaimRequest, at: ClaimPlace) => Claim;
  readonly newLock: FleetContext['newLock'];
  readonly refuseWhileHeld: RunnerContext['refuseWhileHeld'];
}

export type ClusterWork = Work<ProvisioningParts>;
export type ClusterStep = Step<ProvisioningParts>;

/** What the steps of one change share about its hosts. */
export interface Rollout extends ClusterWork {
  /** The hosts that are worked on. Invariant: with `away` and `emptied`, one for each member. */
  hosts: readonly HostApply[];
  /** Hosts that do not answer, and are left for later. */
  away: readonly HostApply[];
  /** Hosts that are left out because they have lost their nodes. */
  emptied: readonly HostApply[];
  /** Those of `hosts` whose nodes stay stopped. */
  stopped: readonly HostApply[];
  /** Those of `hosts` whose nodes were not seen to load their new certificates. */
  behind: readonly HostApply[];
  /** The hosts hold the cluster's current record. */
  isRecorded: boolean;
  changes: number;
}

/** The desired state that the hosts are compared with. Missing: the planned cluster, and its stored members. */
interface Target {
  readonly cluster?: StoredCluster;
  readonly members?: readonly StoredMember[];
}

const rollouts = new WeakMap<ClusterWork, Rollout>();

/** Contacts no host. The first step on all hosts calls it, unless an earlier step has, with another target. */
export async function openRollout(work: ClusterWork, target: Target = {}): Promise<Rollout> {
  const { parts, run, log, claim } = work;
  const { cluster = work.cluster, members = parts.store.listMembers(cluster.clusterId) } = target;
  const wishes = await wishesOf(parts, cluster, members);
  const hosts = wishes.map((wish) => new HostApply(parts, wish, { run, log, fence: claim.fence }));
  const rollout = {
    ...work,
    cluster,
    hosts,
    away: [],
    emptied: [],
    stopped: [],
    behind: [],
    isRecorded: false,
    changes: 0,
  };
  rollouts.set(work, rollout);
  return rollout;
}

/** Throws Error before the first step on all hosts. */
export function rolloutOf(work: ClusterWork): Rollout {
  const rollout = rollouts.get(work);
  if (rollout === undefined) throw new Error('no step has opened the rollout yet');
  return rollout;
}

interface RolloutStep extends Omit<ClusterStep, 'risk' | 'applies' | 'run'> {
  /** Not for a change's first step. */
  readonly applies?: (rollout: Rollout) => boolean;
  readonly run: (rollout: Rollout) => unknown;
}

export function onAllHosts(risk: ClusterStep['risk'], { applies, run, ...step }: RolloutStep): ClusterStep {
  return {
    ...step,
    risk,
    ...(applies && { applies: (work) => applies(rolloutOf(work)) }),
    run: async (work) => run(rollouts.get(work) ?? (await openRollout(work))),
  };
}

/** The rows of these steps for all hosts, step by step. */
export function rowsOn(hosts: readonly Pick<StoredHost, 'hostId' | 'name'>[], ...steps: string[]): StepName[] {
  return steps.flatMap((step) => hosts.map((host) => stepName(host, step)));
}
