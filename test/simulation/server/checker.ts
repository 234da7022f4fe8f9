/** Compares what clients are told with what the nodes apply. */
import type { Slot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import type { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import type { SimulatedClientOperation } from '../../../cluster-node/programs/simulator/world.ts';
import { assertLinearizableHistory } from '../../../electron/simulator/history.ts';
import { writeIn } from './writes.ts';

export class ClientChecker {
  /** The highest slot that some node has applied. */
  appliedUpTo: Slot = 0;
  /** The highest revision that some client has seen. */
  visibleRevision = 1;
  /** The puts and reads of the keys that no undo writes. */
  readonly history: SimulatedClientOperation[] = [];
  readonly #time: VirtualTimeScheduler;
  /** The revision that each write made, by the number of its call. */
  readonly #revisions = new Map<number, number>();
  readonly #refused = new Set<number>();
  /** Until when the holder of each lease may count on it. */
  readonly #heldUntilMs = new Map<bigint, number>();

  constructor(time: VirtualTimeScheduler) {
    this.#time = time;
  }

  /** `apply` executes this slot on the machine. Only the first node to get there is checked. */
  around<T>(machine: KeyValueMachine, { slot, value }: { slot: Slot; value: Uint8Array }, apply: () => T): T {
    if (slot <= this.appliedUpTo) return apply();
    this.appliedUpTo = slot;
    const write = writeIn(value);
    const changedAt = write === null ? 0 : machine.keys.changedAt(write.key);
    const { revision } = machine;
    const progress = apply();
    for (const [id, untilMs] of this.#heldUntilMs) {
      const leftMs = untilMs - this.#time.nowMs;
      if (leftMs <= 0) this.#heldUntilMs.delete(id);
      else if (machine.leases.get(id) === undefined)
        throw new Violation('a lease lasts its time', `lease ${id} ended in slot ${slot} with ${leftMs} ms left`);
    }
    if (write === null || machine.revision === revision) return progress;
    const { call, since = changedAt } = write;
    if (changedAt > since)
      throw new Violation('an undo keeps later writes', `slot ${slot}: changed at ${changedAt}, after ${since}`);
    if (this.#revisions.has(call.sequence)) throw new Violation('a request is applied once', `call ${call.sequence}`);
    this.#revisions.set(call.sequence, machine.revision);
    return progress;
  }

  /** A client was told that its write made this revision. */
  onWritten(call: number, revision: number): void {
    if (this.#revisions.get(call) !== revision)
      throw new Violation('an acknowledged write is applied', `call ${call}, revision ${revision}`);
    this.visibleRevision = Math.max(this.visibleRevision, revision);
  }

  /** A client was told that its write has no effect. */
  onRefused(call: number): void {
    this.#refused.add(call);
  }

  onRead(revision: number, visibleAtCall: number): void {
    if (revision < visibleAtCall)
      throw new Violation(
        'linearizable reads',
        `a read saw revision ${revision}, although ${visibleAtCall} was visible`,
      );
    this.visibleRevision = Math.max(this.visibleRevision, revision);
  }

  /** A renewal was acknowledged by a node whose machine has the lease's last renewal in this slot. */
  onRenewed(id: bigint, { renewedAt, appliedAtCall }: { renewedAt: Slot; appliedAtCall: Slot }): void {
    if (renewedAt <= appliedAtCall)
      throw new Violation('a renewal counts from after its call', `lease ${id}: slot ${renewedAt} of ${appliedAtCall}`);
  }

  onHeld(id: bigint, untilMs: number): void {
    this.#heldUntilMs.set(id, Math.max(untilMs, this.#heldUntilMs.get(id) ?? 0));
  }

  atEnd(): void {
    for (const call of this.#refused)
      if (this.#revisions.has(call)) throw new Violation('refused is never applied', `call ${call}`);
    assertLinearizableHistory(this.history);
  }
}
