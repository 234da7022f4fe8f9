/**
 * Gives a lagging member a current snapshot, if writing one costs less than the log that the member would execute.
 *
 * The leader names its decided slot to the voters that are up to date. They learn of later decisions over the same
 * connection, so they have not passed that slot. All take a snapshot there, which is shared once a majority has the same
 * hash (snapshots.ts). If anything fails, the member gets the older snapshot and the log.
 */
import type { Socket } from 'node:net';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import type { MemberCall } from '../../shared/contract/calls/member-call.ts';
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import { isMajority } from '../../shared/contract/cluster/configuration.ts';
import { supportsFeature, type PeerRelease } from '../../shared/contract/cluster/peer-release.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import type { KnownPeerDisks } from '../members/known-disks.ts';
import type { NodeMembership } from '../members/membership.ts';
import type { StartupLogPosition } from '../peer/snapshot-frames.ts';
import { CHECKSUM_SLOTS_KEPT } from './checksums.ts';
import { SNAPSHOT_FETCH_OVERHEAD_BYTES, logCatchUpCostBytes } from './snapshot-offers.ts';
import type { SnapshotManager } from './snapshots.ts';
import type { StateManager } from './state-manager.ts';

/** Receivers of all releases give up after 10 s of silence. */
const MAX_WAIT_MS = 8000;
/** A larger snapshot would not be ready in that time. */
const MAX_REQUESTED_SNAPSHOT_BYTES = 768 * 1024 * 1024;
/** The other voters get twice the leader's time for writing, and this much more. */
const COMPARISON_MS = 1000;
/** A follower waits this long for the leader to name a slot. */
const LEADER_ANSWER_MS = 500;
const POLL_MS = 10;
/**
 * A request after this long a silence begins another catch-up. Each catch-up gets one snapshot at most: a member on a
 * slow link is far behind again after every transfer, and would never finish.
 */
const CATCH_UP_GAP_MS = 10_000;
/** A voter further behind would reach the slot too late. */
const MAX_VOTER_LAG_SLOTS = 8192;

export interface CatchUpSnapshotsDeps {
  readonly snapshots: Pick<SnapshotManager, 'shared' | 'isAtRest' | 'isWriting' | 'grownBytes' | 'hurry' | 'serve'>;
  readonly state: Pick<StateManager, 'machine' | 'takeSnapshotAt'>;
  readonly storage: Pick<NodeStorage, 'firstSlot' | 'bytesBetween'>;
  readonly membership: Pick<NodeMembership, 'voters' | 'nameOf'>;
  readonly disks: Pick<KnownPeerDisks, 'hasLostRecords'>;
  readonly links: {
    releaseOf(member: MemberSlot): PeerRelease | null;
    isConnected(member: MemberSlot): boolean;
    sendCall(to: MemberSlot, call: MemberCall): void;
  };
  readonly status: () => Pick<PaxosCoreStatus, 'role' | 'believedLeader' | 'decidedUpTo' | 'peers' | 'quorumConnected'>;
  /** Whether a quorum has confirmed this node's log. */
  readonly isConfirmed: () => boolean;
  readonly nowMs: () => number;
  readonly sleep: (ms: number) => Promise<unknown>;
}

export class CatchUpSnapshots {
  readonly #deps: CatchUpSnapshotsDeps;
  readonly #activeAtMs = new Map<MemberSlot, number>();
  #preparing: Promise<void> | null = null;

  constructor(deps: CatchUpSnapshotsDeps) {
    this.#deps = deps;
  }

  /** The member needs everything from this slot on; 0: it has asked for a snapshot. */
  onLagging(member: MemberSlot, fromSlot: Slot): void {
    const nowMs = this.#deps.nowMs();
    const isFirst = nowMs - (this.#activeAtMs.get(member) ?? Number.NEGATIVE_INFINITY) > CATCH_UP_GAP_MS;
    this.#activeAtMs.set(member, nowMs);
    if (!isFirst || this.#preparing !== null || !this.#isWorthwhile(fromSlot)) return;
    this.#preparing = this.#prepare(member, fromSlot).finally(() => {
      this.#preparing = null;
    });
  }

  /** Answers a member's connection for a snapshot. */
  async serve(member: MemberSlot, socket: Socket): Promise<void> {
    const { snapshots, membership, state, nowMs } = this.#deps;
    let isTransfer = false;
    await snapshots.serve(membership.nameOf(member), socket, {
      shouldFetch: (position) => this.shouldFetch(member, position),
      prepare: () => {
        isTransfer = true;
        return this.prepareFor(member);
      },
    });
    if (!isTransfer) return;
    this.#activeAtMs.set(member, nowMs());
    // Tell the leader, so that it does not treat the member's next request as the start of a new catch-up.
    this.#reportToLeader(member, state.machine.appliedUpTo + 1);
  }

  /** Resolves when the snapshot that the member should get is shared. */
  async prepareFor(member: MemberSlot): Promise<void> {
    this.onLagging(member, 0);
    await this.#preparing;
  }

  /** Whether a starting member should fetch a snapshot instead of rebuilding its own state. */
  shouldFetch(member: MemberSlot, { decidedUpTo, foundUpTo }: StartupLogPosition): boolean {
    if (!this.#isLeading()) return false;
    // Installing a snapshot adds records to the log. At the member's next start, they could hide the lost ones.
    if (this.#deps.disks.hasLostRecords(member, foundUpTo)) return false;
    const fromSlot = decidedUpTo + 1;
    this.onLagging(member, fromSlot);
    // Logs are compared by the checksums of the last CHECKSUM_SLOTS_KEPT slots. Within that range the member must keep
    // its state, because the comparison may show that it holds the only copy of acknowledged writes.
    if (this.#deps.state.machine.appliedUpTo - decidedUpTo <= CHECKSUM_SLOTS_KEPT) return false;
    return (this.#preparing !== null && this.#isWorthwhile(fromSlot)) || this.#sharedCost() < this.#logCost(fromSlot);
  }

  async #prepare(member: MemberSlot, fromSlot: Slot): Promise<void> {
    const { snapshots, state, links, membership, status, nowMs } = this.#deps;
    const deadlineMs = nowMs() + MAX_WAIT_MS;
    const isReported = this.#reportToLeader(member, fromSlot);
    // A snapshot that is being written may be recent enough.
    await this.#finishWriting(deadlineMs);
    if (isReported) return this.#followLeader(fromSlot, deadlineMs);
    if (!this.#isLeading() || !snapshots.isAtRest || !this.#isWorthwhile(fromSlot)) return;
    const writers = this.#upToDateVoters().filter((voter) => voter !== member);
    if (!isMajority(writers.length + 1, membership.voters.length)) return;
    const slot = status().decidedUpTo;
    const startedMs = nowMs();
    for (const writer of writers) links.sendCall(writer, { snapshotAt: slot });
    state.takeSnapshotAt(slot);
    await this.#until(() => state.machine.appliedUpTo >= slot, deadlineMs);
    await this.#finishWriting(deadlineMs);
    const comparedByMs = startedMs + 2 * (nowMs() - startedMs) + COMPARISON_MS;
    await this.#until(() => (snapshots.shared?.slot ?? 0) >= slot, Math.min(deadlineMs, comparedByMs));
  }

  /** Returns false if this node leads, or knows no leader that takes requests. */
  #reportToLeader(member: MemberSlot, fromSlot: Slot): boolean {
    const { role, believedLeader } = this.#deps.status();
    if (role === 'leader' || believedLeader === 0 || !this.#takesRequests(believedLeader)) return false;
    this.#deps.links.sendCall(believedLeader, { lagging: member, fromSlot });
    return true;
  }

  async #followLeader(fromSlot: Slot, deadlineMs: number): Promise<void> {
    const { snapshots, nowMs } = this.#deps;
    const within = (ms: number) => Math.min(deadlineMs, nowMs() + ms);
    const startedMs = nowMs();
    await this.#until(() => snapshots.isWriting || !this.#isWorthwhile(fromSlot), within(LEADER_ANSWER_MS));
    await this.#finishWriting(deadlineMs);
    await this.#until(() => snapshots.isAtRest, within(nowMs() - startedMs + COMPARISON_MS));
  }

  #takesRequests(member: MemberSlot): boolean {
    return supportsFeature(this.#deps.links.releaseOf(member), 'requestedSnapshots');
  }

  /** Calls `hurry` repeatedly, because a scheduled snapshot may follow the current one and would be paced again. */
  async #finishWriting(deadlineMs: number): Promise<void> {
    const { snapshots, nowMs, sleep } = this.#deps;
    while (snapshots.isWriting && nowMs() < deadlineMs) {
      snapshots.hurry();
      await sleep(POLL_MS);
    }
  }

  async #until(isDone: () => boolean, deadlineMs: number): Promise<void> {
    while (!isDone() && this.#deps.nowMs() < deadlineMs) await this.#deps.sleep(POLL_MS);
  }

  #isLeading(): boolean {
    const { role, quorumConnected } = this.#deps.status();
    return role === 'leader' && quorumConnected && this.#deps.isConfirmed();
  }

  #upToDateVoters(): MemberSlot[] {
    const { membership, links, status } = this.#deps;
    const { decidedUpTo, peers } = status();
    return peers
      .filter((peer) => !peer.isDiskFull && decidedUpTo - peer.decidedUpTo <= MAX_VOTER_LAG_SLOTS)
      .map(({ member }) => member)
      .filter((member) => membership.voters.includes(member) && links.isConnected(member))
      .filter((member) => this.#takesRequests(member));
  }

  /** Writing a snapshot takes about as long as fetching it. */
  #isWorthwhile(fromSlot: Slot): boolean {
    const { snapshots, state } = this.#deps;
    const bytes = (snapshots.shared?.fileBytes ?? 0) + snapshots.grownBytes(state.machine);
    return (
      bytes <= MAX_REQUESTED_SNAPSHOT_BYTES &&
      2 * (bytes + SNAPSHOT_FETCH_OVERHEAD_BYTES) < Math.min(this.#logCost(fromSlot), this.#sharedCost())
    );
  }

  /** The cost of the shared snapshot and the log after it. */
  #sharedCost(): number {
    const { shared } = this.#deps.snapshots;
    if (shared === null) return Number.POSITIVE_INFINITY;
    return SNAPSHOT_FETCH_OVERHEAD_BYTES + shared.fileBytes + this.#logCost(shared.slot + 1);
  }

  #logCost(fromSlot: Slot): number {
    const { storage, state } = this.#deps;
    const { appliedUpTo } = state.machine;
    if (fromSlot < storage.firstSlot) return Number.POSITIVE_INFINITY;
    // The newest entries may not have reached this node's disk yet, and then the log reports no size.
    let [toSlot, logBytes] = [appliedUpTo, 0];
    for (let step = 1; logBytes === 0 && toSlot > fromSlot; toSlot -= step, step *= 2)
      logBytes = storage.bytesBetween(fromSlot, toSlot);
    return logCatchUpCostBytes(appliedUpTo + 1 - fromSlot, logBytes);
  }
}
