/** What the parts of a running drill share. */
import { setTimeout as delay } from 'node:timers/promises';
import type { DrillOrder } from '../../../contract/drills.ts';
import type { ActionPort } from '../../changes/actions/action-kind.ts';
import type { MembersRequest } from '../../changes/members/members.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { FailureError, failureOf, isAbort } from '../../state/failures/failure.ts';
import type { OperationRun, Operations, StepName } from '../../state/operations/operations.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { Application } from '../application/application.ts';
import type { Drill } from '../file/drill-file.ts';
import type { DrilledCluster } from '../file/moves.ts';
import type { Probe, ProbedNode } from '../probe/probe.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import type { DiskWatch } from './disk-watch.ts';
import type { Doubts } from './doubts.ts';
import type { ForeignHeals } from './foreign-heals.ts';
import type { OwnFaults } from './own-faults.ts';
import type { SharedHosts } from './shared-hosts.ts';

const LOOK_EVERY_MS = 100;

export interface DrillPort extends ActionPort {
  readonly store: FleetStore;
  readonly operations: Operations;
  readonly changeMembers: (request: MembersRequest) => Promise<{ readonly operationId: string }>;
  readonly probedNodes: (clusterId: string) => Promise<ProbedNode[]>;
}

export interface Running {
  readonly port: DrillPort;
  readonly operationId: string;
  readonly order: DrillOrder;
  readonly drill: Drill;
  readonly probe: Probe;
  readonly application: Application;
  readonly watch: ClusterWatch;
  readonly doubts: Doubts;
  readonly foreignHeals: ForeignHeals;
  readonly ownFaults: OwnFaults;
  readonly sharedHosts: SharedHosts;
  readonly disks: DiskWatch;
}

export function drilledOf({ members, leader, cluster, hosts }: ClusterStatus): DrilledCluster {
  const nodes = members.map((member) => Object.assign({ labels: hosts.get(member.hostId)?.labels }, member));
  return { clusterId: cluster.clusterId, nodes, leader: leader?.memberSlot ?? null };
}

/** Rejects when the signal aborts. */
export async function waitUntil(holds: () => boolean, signal: AbortSignal): Promise<void> {
  while (!holds()) await delay(LOOK_EVERY_MS, undefined, { signal });
}

/**
 * Runs an action inside one step of the drill. Its own steps are not shown, because there would be thousands. `unknown`
 * collects those that ended as unknown.
 */
export function innerRun({ operationId }: Running, signal: AbortSignal): OperationRun & { unknown: StepName[] } {
  const unknown: StepName[] = [];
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
