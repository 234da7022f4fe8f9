/** What a drill sees of the cluster while it runs: its leaders, its health and its faults. */
import type { DrillOutcome } from '../../../contract/drills/drills.ts';
import type { FaultView } from '../../../contract/model/model.ts';
import type { ActionDeps } from '../../changes/actions/action-kind.ts';
import { hasCaughtUp, catchUpTargetSlot } from '../../changes/runner/follow.ts';
import { type ClusterStatus, isServing } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { possiblyActiveFaults } from '../../monitoring/status/observed-cluster.ts';

export class DrillClusterMonitor {
  readonly startedAtUnixMs: number;
  /** Nodes that did not run before the drill. Healing does not wait for them. */
  readonly downBefore: readonly MemberStatus[];
  readonly #port: ActionDeps;
  readonly #clusterId: string;
  #ballotBefore = 0;

  constructor(port: ActionDeps, clusterId: string) {
    this.#port = port;
    this.#clusterId = clusterId;
    this.startedAtUnixMs = port.faults.clock();
    this.downBefore = this.status.members.filter(({ alive }) => alive !== true);
    this.noteLeader();
  }

  get status(): ClusterStatus {
    return this.#port.nodes.status(this.#clusterId);
  }

  get heldFaults(): FaultView[] {
    return possiblyActiveFaults(this.#port.faults.ledger.list(this.#clusterId));
  }

  get leaderChanges(): number {
    return this.#port.nodes.leaders.countAfter(this.#clusterId, this.startedAtUnixMs);
  }

  /** When each fault was active, including faults that somebody else injected. */
  get periods(): DrillOutcome['faults'] {
    const { ledger, clock } = this.#port.faults;
    const period = { clusterId: this.#clusterId, fromUnixMs: this.startedAtUnixMs, toUnixMs: clock() };
    return ledger.recorded(period).map(({ title, fromUnixMs, toUnixMs }) => ({
      title,
      fromMs: Math.max(0, fromUnixMs - period.fromUnixMs),
      toMs: (toUnixMs ?? period.toUnixMs) - period.fromUnixMs,
    }));
  }

  /** True if a quorum follows a leader that was elected after `noteLeader`. */
  get hasNewLeader(): boolean {
    const { status } = this;
    return isServing(status) === true && (status.leader?.ballot ?? 0) > this.#ballotBefore;
  }

  noteLeader(): void {
    this.#ballotBefore = this.status.leader?.ballot ?? this.#ballotBefore;
  }

  /**
   * Returns a function that lists the nodes that have not recovered. A node has recovered if a sample taken after this
   * call shows it working and caught up to the slot that is decided now.
   */
  followRecovery(): () => string[] {
    const sinceUnixMs = this.#port.faults.clock();
    const head = catchUpTargetSlot(this.status);
    return () => {
      const { members, working, leader } = this.status;
      const works = (member: MemberStatus) =>
        leader !== null &&
        (member.observation?.observedAtUnixMs ?? 0) > sinceUnixMs &&
        hasCaughtUp(member, head) &&
        (member.standing !== 'voter' || working.includes(member.memberSlot));
      const wasDown = ({ nodeId }: MemberStatus) => this.downBefore.some((one) => one.nodeId === nodeId);
      return members.filter((member) => !wasDown(member) && !works(member)).map(({ name }) => name);
    };
  }
}
