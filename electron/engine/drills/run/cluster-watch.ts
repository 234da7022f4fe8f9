/** What a drill sees of the cluster while it runs: its leaders, its health, and whether its faults have an effect. */
import type { DrillOutcome } from '../../../contract/drills.ts';
import type { FaultView } from '../../../contract/model.ts';
import type { ActionPort } from '../../actions/action-kind.ts';
import { headNow } from '../../actions/follow.ts';
import { isServing, type MemberPicture, type Picture } from '../../picture/picture.ts';
import { holdingFaults } from '../../picture/situation.ts';

export class ClusterWatch {
  readonly startedAtUnixMs: number;
  /** Nodes that did not run before the drill. Healing does not wait for them. */
  readonly downBefore: readonly MemberPicture[];
  readonly #port: ActionPort;
  readonly #clusterId: string;
  /** Each with its nodes as they were before it was injected. */
  readonly #unproven = new Map<FaultView, readonly MemberPicture[]>();
  #ballotBefore = 0;

  constructor(port: ActionPort, clusterId: string) {
    this.#port = port;
    this.#clusterId = clusterId;
    this.startedAtUnixMs = port.faults.clock();
    this.downBefore = this.picture.members.filter(({ alive }) => alive !== true);
    this.noteLeader();
  }

  get picture(): Picture {
    return this.#port.nodes.picture(this.#clusterId);
  }

  get heldFaults(): FaultView[] {
    return holdingFaults(this.#port.faults.ledger.list(this.#clusterId));
  }

  get leaderChanges(): number {
    return this.#port.nodes.leaders.countAfter(this.#clusterId, this.startedAtUnixMs);
  }

  /** When each fault was held, also those that somebody else injected. */
  get spans(): DrillOutcome['faults'] {
    const { ledger, clock } = this.#port.faults;
    const period = { clusterId: this.#clusterId, fromUnixMs: this.startedAtUnixMs, toUnixMs: clock() };
    return ledger.recorded(period).map(({ title, fromUnixMs, toUnixMs }) => ({
      title,
      fromMs: Math.max(0, fromUnixMs - period.fromUnixMs),
      toMs: (toUnixMs ?? period.toUnixMs) - period.fromUnixMs,
    }));
  }

  /** Titles of the faults that were not seen to have an effect. */
  get unproven(): string[] {
    // A short fault may be over before its process has exited. Then the node's next process is the proof.
    const hasRestarted = (before: MemberPicture) =>
      this.picture.members.some(
        ({ nodeId, sample }) => nodeId === before.nodeId && sample && sample.pid !== before.sample?.pid,
      );
    return [...this.#unproven]
      .filter(([{ disables }, holders]) => !(disables === 'process' && holders.some(hasRestarted)))
      .map(([{ title }]) => title);
  }

  /** True if a quorum follows a leader that was elected after `noteLeader`. */
  get hasNewLeader(): boolean {
    const { picture } = this;
    return isServing(picture) === true && (picture.leader?.ballot ?? 0) > this.#ballotBefore;
  }

  noteLeader(): void {
    this.#ballotBefore = this.picture.leader?.ballot ?? this.#ballotBefore;
  }

  /** The returned function names the nodes that were not seen to work, with all that is decided now, since this call. */
  followRecovery(): () => string[] {
    const sinceUnixMs = this.#port.faults.clock();
    const head = headNow(this.picture);
    return () => {
      const { members, working, leader } = this.picture;
      const works = ({ observation, sample, standing, memberSlot }: MemberPicture) =>
        leader !== null &&
        (observation?.observedAtUnixMs ?? 0) > sinceUnixMs &&
        (sample?.decidedUpTo ?? -1) >= head &&
        (standing !== 'voter' || working.includes(memberSlot));
      const wasDown = ({ nodeId }: MemberPicture) => this.downBefore.some((one) => one.nodeId === nodeId);
      return members.filter((member) => !wasDown(member) && !works(member)).map(({ name }) => name);
    };
  }

  /** The fault that was injected last has had no effect yet. A disk fault, for example, waits for a write. */
  doubtLastFault(before: Picture): void {
    const [fault] = this.#port.faults.ledger.list(this.#clusterId);
    if (fault)
      this.#unproven.set(
        fault,
        before.members.filter(({ nodeId }) => fault.nodes.some((node) => node.nodeId === nodeId)),
      );
  }

  /** Asks the holders of unproven faults again. Never rejects. */
  async seekProofs(): Promise<void> {
    const ask = async (fault: FaultView, { hostId, nodeId }: MemberPicture) => {
      const { faults } = await this.#port.faults.agents.call(hostId, 'listFaults', { nodeId });
      const active = faults.find(({ faultId }) => faultId === fault.faultId);
      if (active && (active.hasBitten || active.droppedMessages > 0)) this.#unproven.delete(fault);
    };
    const open = [...this.#unproven].filter(([{ faultId }]) =>
      this.heldFaults.some((held) => held.faultId === faultId),
    );
    await Promise.allSettled(open.flatMap(([fault, holders]) => holders.map((member) => ask(fault, member))));
  }
}
