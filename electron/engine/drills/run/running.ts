/** What the parts of a running drill share. */
import { setTimeout as delay } from 'node:timers/promises';
import type { DrillRequest } from '../../../contract/drills/drills.ts';
import type { IncidentFacts } from '../../../contract/incidents/causes.ts';
import type { ClusterPeriod } from '../../../contract/incidents/incidents.ts';
import type { Operation } from '../../../contract/model/model.ts';
import type { ActionDeps } from '../../changes/actions/action-kind.ts';
import type { MembershipChange } from '../../../contract/changes/members.ts';
import type { ChangeCall } from '../../changes/runner/admission.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { FailureError, failureOf, isAbort } from '../../state/failures/failure.ts';
import type { OperationRun, OperationManager, OperationStepName } from '../../state/operations/operations.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { ApplicationProber } from '../application/application.ts';
import type { Drill } from '../file/drill-file.ts';
import { DrillActionGenerator, type DrilledCluster } from '../file/actions.ts';
import type { DrillProbe, ProbedNode } from '../probe/probe.ts';
import type { DrillClusterMonitor } from './cluster-monitor.ts';
import type { DurabilityMonitor } from './disk-monitor.ts';
import type { DrillCaveats } from './doubts.ts';
import type { ExternalHealDetector } from './foreign-heals.ts';
import type { CustomFaults } from './custom-faults.ts';
import type { SharedHostLocks } from './shared-hosts.ts';
import type { BackgroundWork } from '../../state/operations/background.ts';

const POLL_INTERVAL_MS = 100;

export interface DrillDeps extends ActionDeps {
  readonly gatherFacts: (period: ClusterPeriod) => Promise<IncidentFacts>;
  readonly store: FleetStore;
  readonly operations: OperationManager;
  readonly background: BackgroundWork;
  readonly changeMembers: (request: ChangeCall<MembershipChange>) => Promise<{ readonly operationId: string }>;
  readonly probedNodes: (clusterId: string) => Promise<ProbedNode[]>;
}

export interface RunningDrill {
  readonly port: DrillDeps;
  readonly operationId: string;
  readonly order: DrillRequest;
  readonly drill: Drill;
  readonly probe: DrillProbe;
  readonly application: ApplicationProber;
  readonly watch: DrillClusterMonitor;
  readonly doubts: DrillCaveats;
  readonly foreignHeals: ExternalHealDetector;
  readonly ownFaults: CustomFaults;
  readonly sharedHosts: SharedHostLocks;
  readonly disks: DurabilityMonitor;
}

export function drilledClusterOf({ members, leader, cluster, hosts }: ClusterStatus): DrilledCluster {
  const nodes = members.map((member) => Object.assign({ labels: hosts.get(member.hostId)?.labels }, member));
  return { clusterId: cluster.clusterId, nodes, leader: leader?.memberSlot ?? null };
}

/** How long the `wait` steps that have not ended will still take. Nobody knows that of the other steps. */
export function waitsLeftMsOf({ drill, order, watch, port }: RunningDrill, { steps }: Operation): number {
  const moves = new DrillActionGenerator(drill.steps, order.seed);
  const [cluster, nowUnixMs] = [drilledClusterOf(watch.status), port.faults.clock()];
  // After a stop or an abort, the remaining steps are not run.
  if (steps.some(({ state }) => state === 'failed')) return 0;
  let leftMs = 0;
  for (const step of drill.steps.filter(({ verb }) => verb === 'wait')) {
    const [move, shown] = [moves.of(step, cluster), steps.find((one) => one.step === step.name)];
    if (typeof move !== 'string' && move.kind === 'wait' && shown?.endedAtUnixMs === null)
      leftMs += Math.max(0, move.ms - (nowUnixMs - (shown.startedAtUnixMs ?? nowUnixMs)));
  }
  return leftMs;
}

/** Rejects when the signal aborts. */
export async function waitUntil(holds: () => boolean, signal: AbortSignal): Promise<void> {
  while (!holds()) await delay(POLL_INTERVAL_MS, undefined, { signal });
}

/**
 * Runs an action inside one step of the drill. Its own steps are not shown, because there would be thousands. `unknown`
 * collects those that ended as unknown.
 */
export function nestedOperationRun(
  { operationId }: RunningDrill,
  signal: AbortSignal,
): OperationRun & { unknown: OperationStepName[] } {
  const unknown: OperationStepName[] = [];
  return {
    operationId,
    signal,
    unknown,
    concerns: () => undefined,
    recommend: () => undefined,
    announce: () => undefined,
    step: async (name, work) => {
      signal.throwIfAborted();
      const result = await work({ progress: () => undefined }).catch((cause: unknown) => {
        throw isAbort(cause) ? cause : new FailureError(failureOf(cause, name), { cause });
      });
      if (result.state === 'unknown') unknown.push(name);
      return result;
    },
  };
}
