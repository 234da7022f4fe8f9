/** An operation on all hosts of a cluster is a list of phases. They run in order and share one `Rollout`. */
import type { Logger } from 'pino';
import type { CommandLog } from '../../audit/command-log.ts';
import type { ClusterKeys } from '../../certificates/cluster-keys.ts';
import type { KeptCas } from '../../certificates/kept-cas.ts';
import type { ClientWays } from '../../hosts/client-ways.ts';
import type { OperationRun } from '../../operations/operations.ts';
import type { StoredCluster } from '../../store/records.ts';
import { type ApplyParts, HostApply, stepName } from '../apply/host-apply.ts';
import type { Claim } from '../record/claim.ts';
import type { Planning } from './planning.ts';

export const WHOLE = { hostId: null, host: null };

export interface ProvisioningParts extends ApplyParts {
  readonly planning: Planning;
  readonly ways: ClientWays;
  readonly cas: KeptCas;
  readonly keysOf: (clusterId: string) => ClusterKeys;
  readonly clock: () => number;
  readonly log: Logger;
}

export interface Rollout {
  readonly parts: ProvisioningParts;
  readonly cluster: StoredCluster;
  /** Taken before the first change. */
  readonly claim: Claim;
  readonly run: OperationRun;
  /** The hosts that are worked on. Invariant: with `away`, one for each member. */
  hosts: readonly HostApply[];
  /** Hosts that do not answer, and are left for later. */
  away: readonly HostApply[];
  /** Those of `hosts` whose nodes stay stopped. */
  stopped: readonly HostApply[];
  /** Those of `hosts` whose nodes were not seen to load their new certificates. */
  behind: readonly HostApply[];
  /** The hosts hold the cluster's current record. */
  isRecorded: boolean;
  changes: number;
}

export interface RolloutPhase {
  /** For the engine's log. The operation's steps are named by the phases that run them. */
  readonly title: string;
  /** Asked when its turn comes. Missing: always. */
  readonly applies?: (rollout: Rollout) => boolean;
  /** An error ends the rollout. */
  readonly run: (rollout: Rollout) => unknown;
}

/** Contacts no host. */
export async function newRollout(
  parts: ProvisioningParts,
  { cluster, claim, run = claim.run }: { cluster: StoredCluster; claim: Claim; run?: OperationRun },
  log: CommandLog,
): Promise<Rollout> {
  const wishes = await parts.planning.wishes(cluster, parts.store.listMembers(cluster.clusterId));
  const hosts = wishes.map((wish) => new HostApply(parts, wish, { run, log, fence: claim.fence }));
  return { parts, cluster, claim, run, hosts, away: [], stopped: [], behind: [], isRecorded: false, changes: 0 };
}

export function announceOnHosts({ run, hosts }: Rollout, steps: readonly string[]): void {
  run.announce(steps.flatMap((step) => hosts.map(({ wish }) => stepName(wish.host, step))));
}

export async function runPhases(rollout: Rollout, phases: readonly RolloutPhase[]): Promise<void> {
  for (const { title, applies, run } of phases) {
    if (applies?.(rollout) === false) continue;
    rollout.parts.log.debug({ cluster: rollout.cluster.name }, title);
    await run(rollout);
  }
}
