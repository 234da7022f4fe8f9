/** Takes and releases the maintenance locks of a host's nodes. The nodes decide; the console only asks them. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  retryLockCall,
  type NodeMaintenanceLock,
  releaseMaintenanceLocks,
  acquireMaintenanceLocks,
} from '../../../../../cluster-node/shared/contract/services/host-locks.ts';
import {
  MAINTENANCE_CALL_TIMEOUT_MS,
  type MaintenanceLockRefusal,
  type MaintenanceLockResult,
  type MaintenanceLockRequest,
} from '../../../../../cluster-node/shared/contract/services/maintenance.ts';
import type { FailureKind } from '../../../../contract/model/failure-kinds.ts';
import type { AgentPool } from '../../../hosts/agents/agents.ts';
import type { NodeAccess } from '../../../monitoring/live/node-port.ts';
import { maintenanceOf } from '../../../monitoring/status/maintenance.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import { asNextStep, joinAdvice } from '../../../state/failures/pure/advice.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import {
  type OperationManager,
  type StepProgressReporter,
  titleWithAuthor,
} from '../../../state/operations/operations.ts';
import type { StoredCluster, StoredMember } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import { requestMaintenanceLock } from '../../runner/ask-for-lock.ts';
import { findConflictingOperation } from '../../runner/conflicts.ts';
import { awaitHostReports } from '../../runner/follow.ts';
import { adviceAboutUnlistedNode, type HostNodes, type UnlistedNode } from './host-nodes.ts';
import { unlistedNodeLock } from './unlisted-node.ts';

export interface MaintenanceLockDeps {
  readonly store: FleetStore;
  readonly nodes: NodeAccess;
  readonly agents: Pick<AgentPool, 'visit'>;
  readonly operations: Pick<OperationManager, 'running'>;
  /** Throws while another console changes the cluster. */
  readonly refuseWhileHeld: (cluster: StoredCluster) => Promise<void>;
}

export interface MaintenanceLockWaitOptions {
  readonly waitMs: number;
  readonly signal: AbortSignal;
  readonly report: StepProgressReporter;
}

const failures: Readonly<Record<MaintenanceLockRefusal['kind'], readonly [FailureKind, nextStep: string]>> = {
  held: ['busy', 'Wait for it to finish.'],
  wouldLoseQuorum: ['wouldLoseQuorum', 'Bring back the nodes that are not working.'],
  degraded: ['degraded', 'Bring back the nodes that are not working, or allow a degraded cluster.'],
  tooFewVoters: [
    'wouldLoseQuorum',
    'Add nodes until there are three voters. If a write outage is acceptable, silence the alerts and do the work manually.',
  ],
  stillLeads: ['transferFailed', 'Transfer leadership first.'],
  notLevel: ['notBack', 'Bring the node back, or force the maintenance to end.'],
  noAnswer: ['noAnswer', 'Check the status, which also shows whether the host is in maintenance.'],
};

export class MaintenanceLocks {
  readonly #deps: MaintenanceLockDeps;
  readonly #members: readonly StoredMember[];
  readonly #unlisted: readonly UnlistedNode[];
  readonly #down = new Set<UnlistedNode>();
  /** The name of the cluster that last refused the lock, or its node if the store does not know the cluster. */
  #refusedBy: string | UnlistedNode | undefined;

  constructor(deps: MaintenanceLockDeps, { members, unlisted }: Pick<HostNodes, 'members' | 'unlisted'>) {
    this.#deps = deps;
    this.#members = members;
    this.#unlisted = unlisted;
  }

  /** A sentence for each node whose lock could be neither taken nor released. */
  get remarks(): string[] {
    return [...this.#down].map(
      ({ title }) => `${title} is not running, so the maintenance lock of its cluster was left as it is.`,
    );
  }

  /** Returns false if the host was in maintenance already. Throws FailureError. */
  async take(request: MaintenanceLockRequest, waiting: MaintenanceLockWaitOptions): Promise<boolean> {
    const isChanged = await this.#insist((locks) => acquireMaintenanceLocks(locks, request), waiting);
    await this.#awaitReports(true, waiting);
    return isChanged;
  }

  /** Returns false if the host was not in maintenance. Throws FailureError. */
  async release(isForced: boolean, waiting: MaintenanceLockWaitOptions): Promise<boolean> {
    const isChanged = await this.#insist((locks) => releaseMaintenanceLocks(locks, isForced), waiting);
    await this.#awaitReports(false, waiting);
    return isChanged;
  }

  async #insist(
    attempt: (locks: NodeMaintenanceLock[]) => Promise<MaintenanceLockResult>,
    { waitMs, signal, report }: MaintenanceLockWaitOptions,
  ) {
    const { agents, nodes } = this.#deps;
    const locks = [
      ...this.#members.map((member) => this.#noting(this.#lockOf(member), nodes.status(member.clusterId).cluster.name)),
      ...this.#unlisted.map((node) =>
        this.#noting(
          unlistedNodeLock(agents, node, () => this.#down.add(node)),
          node,
        ),
      ),
    ];
    const result = await retryLockCall(() => attempt(locks), {
      waitMs,
      nowMs: this.#deps.nodes.clock,
      pause: ({ reason }) => {
        report.progress(0, reason);
        return sleep(500 + 1000 * Math.random(), undefined, { signal });
      },
    });
    if (result.kind === 'done') return result.isChanged;
    const [kind, nextStep] = failures[result.kind];
    const by = this.#refusedBy;
    if (typeof by !== 'object')
      throw new FailureError({
        kind,
        message: result.reason,
        nextStep,
        remedies: [{ kind: 'showStatus', cluster: by }],
      });
    throw new FailureError({
      kind,
      message: `${by.host} has ${by.title}, which this console does not know about. ${result.reason}`,
      ...asNextStep(joinAdvice([adviceAboutUnlistedNode(by), nextStep])),
    });
  }

  #noting(lock: NodeMaintenanceLock, by: string | UnlistedNode): NodeMaintenanceLock {
    const noted = (result: MaintenanceLockResult) => {
      if (result.kind !== 'done') this.#refusedBy = by;
      return result;
    };
    return { take: (request) => lock.take(request).then(noted), release: (...how) => lock.release(...how).then(noted) };
  }

  /** Waits for the nodes to report the lock, so that a status right after the operation is up to date. */
  async #awaitReports(isHeld: boolean, { signal }: MaintenanceLockWaitOptions): Promise<void> {
    for (const { clusterId, nodeId } of this.#members)
      await awaitHostReports(
        this.#deps.nodes,
        { clusterId, signal },
        (now) => (maintenanceOf(now)?.nodeId === nodeId) === isHeld,
      );
  }

  #lockOf(member: StoredMember): NodeMaintenanceLock {
    const { agents } = this.#deps.nodes;
    const about = { forNodeId: member.nodeId, timeoutMs: MAINTENANCE_CALL_TIMEOUT_MS } as const;
    return {
      take: async (request) =>
        (await this.#obstacleIn(member.clusterId)) ??
        this.#ask(member, ({ hostId, nodeId }) => agents.call(hostId, 'takeTurn', { nodeId, ...about, ...request })),
      release: (isForced, turnId) =>
        this.#ask(member, ({ hostId, nodeId }) =>
          agents.call(hostId, 'releaseTurn', { nodeId, ...about, isForced, turnId }),
        ),
    };
  }

  /** Finds obstacles to maintenance that only the console knows about. */
  async #obstacleIn(clusterId: string): Promise<MaintenanceLockRefusal | null> {
    const { store, operations, refuseWhileHeld } = this.#deps;
    const cluster = store.cluster(clusterId);
    const running = findConflictingOperation(operations, { cluster });
    if (running)
      return { kind: 'held', reason: `${cluster.name} is busy with another operation: ${titleWithAuthor(running)}.` };
    return refuseWhileHeld(cluster).then(
      () => null,
      (error: unknown) => ({ kind: 'held', reason: failureOf(error).message }),
    );
  }

  /** Asks the node itself if it works, or else another. */
  #ask(
    { clusterId, nodeId }: StoredMember,
    call: (asked: MemberStatus) => Promise<MaintenanceLockResult>,
  ): Promise<MaintenanceLockResult> {
    return requestMaintenanceLock(this.#deps.nodes.status(clusterId), call, (one) => one.nodeId === nodeId);
  }
}
