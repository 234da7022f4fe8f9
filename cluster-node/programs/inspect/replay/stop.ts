/**
 * Finds the restore target among the log entries, and keeps the state at that point. The machine also executes the
 * later entries, so that the checksum at the end of the segment verifies the kept state.
 */
import type { Slot } from '../../../shared/contract/cluster/ballot.ts';
import { isConfigurationValue } from '../../../shared/contract/cluster/configuration.ts';
import type { ArchivedSegment } from '../../../shared/contract/services/segments.ts';
import type { RestoreTarget } from '../../../shared/contract/services/replay.ts';
import { type KvCommand, decodeCommand, encodeCommand, commandTimeOf } from '../../../kv/command.ts';
import type { LeaseExpiry } from '../../../kv/lease-request.ts';
import { KeyValueMachine } from '../../../kv/machine.ts';
import type { MachineSnapshot } from '../../../kv/snapshot-view.ts';

export interface ReplayState {
  readonly view: MachineSnapshot;
  readonly revision: number;
  readonly keys: number;
  readonly revisionAtUnixMs: number | null;
}

export class ReplayStopCondition {
  /** No later entry can change the state that is kept, except a correction of wrong timestamps. */
  isFound = false;
  /** The revisions after this one have no time, so it is unknown whether they are before the target. */
  unsureAfter: number | null = null;
  readonly #machine: KeyValueMachine;
  readonly #target: RestoreTarget;
  #kept: ReplayState | null = null;
  /** If the target lies inside the entry that follows the kept state, the part of that entry up to the target. */
  #part: Uint8Array | null = null;

  constructor(machine: KeyValueMachine, target: RestoreTarget) {
    this.#machine = machine;
    this.#target = target;
    this.isFound = target.kind === 'revision' && machine.revision === target.revision;
    if (this.isFound) this.#kept = stateOf(machine);
  }

  apply(slot: Slot, value: Uint8Array, { revision, untilUnixMs }: ArchivedSegment): void {
    const target = this.#target;
    const { lastUnixMs } = this.#machine.stamps;
    const isNear = !this.isFound && value.length > 0 && !isConfigurationValue(value);
    if (isNear && target.kind === 'time') this.#towardsTime(slot, value, { atUnixMs: target.atUnixMs, untilUnixMs });
    else if (isNear && target.kind === 'revision' && target.revision <= revision)
      this.#towardsRevision(slot, value, target.revision);
    else this.#machine.apply(slot, value);
    // A correction has set wrong timestamps back to before the target, so continue the search.
    if (target.kind === 'time' && lastUnixMs > target.atUnixMs && this.#machine.stamps.lastUnixMs <= target.atUnixMs)
      this.#goOn();
  }

  /** Call it once, after the last entry. */
  async state(): Promise<ReplayState> {
    const kept = this.#kept ?? stateOf(this.#machine);
    if (this.#part === null) return kept;
    const machine = await KeyValueMachine.restore(kept.view.chunks());
    machine.apply(machine.appliedUpTo + 1, this.#part);
    return stateOf(machine);
  }

  #towardsRevision(slot: Slot, value: Uint8Array, revision: number): void {
    const machine = this.#machine;
    const part = partUpTo(machine, decodeCommand(value), revision);
    const before = part === null ? null : stateOf(machine);
    machine.apply(slot, value);
    this.isFound = machine.revision >= revision;
    if (machine.revision > revision) {
      [this.#kept, this.#part] = [before, part];
      return;
    }
    before?.view.close();
    if (this.isFound) this.#kept = stateOf(machine);
  }

  /**
   * Applies one entry towards a target time. Nodes stamp commands by their own clocks, so a command that creates no
   * revision may be dated later than the next revision.
   */
  #towardsTime(slot: Slot, value: Uint8Array, { atUnixMs, untilUnixMs }: { atUnixMs: number; untilUnixMs: number }) {
    const machine = this.#machine;
    const stampedAt = commandTimeOf(value);
    const { revision } = machine;
    if (stampedAt !== null && stampedAt > atUnixMs) this.#kept ??= stateOf(machine);
    else if (stampedAt !== null) this.unsureAfter = null;
    machine.apply(slot, value);
    if (machine.revision === revision) return;
    if (this.#kept === null) {
      if (stampedAt === null && untilUnixMs > atUnixMs) this.unsureAfter ??= revision;
    } else if (stampedAt === null || machine.stamps.lastUnixMs > atUnixMs) this.isFound = true;
    else this.#goOn();
  }

  #goOn(): void {
    this.#kept?.view.close();
    this.#kept = null;
    this.isFound = false;
  }
}

function stateOf(machine: KeyValueMachine): ReplayState {
  const { revision, keyCount: keys, stamps } = machine;
  return { view: machine.snapshot(), revision, keys, revisionAtUnixMs: stamps.of(revision)?.atUnixMs ?? null };
}

/**
 * An expiry creates one revision for each lease that has keys. Returns the expiry cut off at `revision`, or null if it
 * ends earlier.
 */
function partUpTo(
  machine: KeyValueMachine,
  { operation, ...envelope }: KvCommand,
  revision: number,
): Uint8Array | null {
  if (operation.kind !== 'leaseEnd' || machine.revision + operation.request.length <= revision) return null;
  const { leases } = machine;
  const ended = new Set<bigint>();
  const request: LeaseExpiry[] = [];
  for (const end of operation.request) {
    request.push(end);
    if (leases.get(end.id)?.renewedAt === end.renewedAt && leases.keysOf(end.id).length > 0) ended.add(end.id);
    if (machine.revision + ended.size === revision) return encodeCommand(envelope, { ...operation, request });
  }
  return null;
}
