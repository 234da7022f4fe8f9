/**
 * The replicated state of this node, and what follows from each applied slot: a new configuration, a snapshot that is
 * due, a comparison with the other members. Installing a peer's snapshot replaces the whole machine.
 */

import type { ApplyProgress, KeyValueMachine } from '../../kv/machine.ts';
import { reportInvariantViolation } from '../../shared/basics/invariant.ts';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { Configuration } from '../../shared/contract/cluster/configuration.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import { configurationAfter, type NodeMembership } from '../members/membership.ts';
import type { DivergenceMonitor } from './replica-check.ts';
import type { ReplicatedState, SnapshotManager } from './snapshots.ts';

export interface StateManagerDeps {
  readonly membership: NodeMembership;
  readonly snapshots: Pick<SnapshotManager, 'take' | 'renew'>;
  /** Whether the database is close to its quota. */
  readonly isMemoryTight?: () => boolean;
  /** Compares this node's state with that of the other members. */
  readonly check: Pick<DivergenceMonitor, 'onApplied' | 'onInstalled' | 'onSnapshotDue' | 'onSnapshot'>;
  readonly alarms: AlarmRegistry;
  /** Another configuration may be in force, from this slot on. */
  readonly onConfiguration: (configuration: Configuration, fromSlot: Slot) => void;
}

export class StateManager {
  #machine: KeyValueMachine;
  #renewedFor = 0;
  readonly #deps: StateManagerDeps;
  /** States built from peers' snapshots, by slot. */
  readonly #prepared = new Map<Slot, ReplicatedState>();

  constructor(machine: KeyValueMachine, deps: StateManagerDeps) {
    this.#machine = machine;
    this.#deps = deps;
  }

  get machine(): KeyValueMachine {
    return this.#machine;
  }

  /** Executes one step of the next slot. Call this again with the same entry until the entry is finished. */
  apply(slot: Slot, value: Uint8Array): ApplyProgress {
    const { membership, onConfiguration, alarms, check } = this.#deps;
    const { appliedUpTo } = this.#machine;
    if (slot !== appliedUpTo + 1)
      reportInvariantViolation('each slot is applied once, in order', { slot, appliedUpTo });
    const applied = this.#machine.isSettled ? this.#machine.begin(slot, value) : this.#machine.continueEntry();
    if (applied === 'unfinished') return applied;
    // Clear the alarm that no peer could supply a snapshot: receiving the entries from a peer's log also solves the
    // problem.
    alarms.clear({
      kind: 'fetchFailed',
      text: 'the missing entries were received from a peer, so no snapshot is needed',
    });
    const configuration = configurationAfter(membership.configuration, value);
    if (configuration !== membership.configuration) onConfiguration(configuration, slot + 1);
    check.onApplied(slot, this.#machine.checksum);
    if (this.#machine.isSnapshotDue || this.#machine.isExtraSnapshotDue) this.takeSnapshot();
    this.#renewOnceCompacted();
    return applied;
  }

  /** A downgraded node cannot load a key that one revision has deleted and put again, so a compaction must end that on disk too. */
  #renewOnceCompacted(): void {
    const { recreatedAt, compactedUpTo } = this.#machine.keys;
    if (recreatedAt <= this.#renewedFor || recreatedAt > compactedUpTo) return;
    this.#renewedFor = recreatedAt;
    this.#deps.snapshots.renew();
  }

  /** Must not be called while an entry is partly executed. */
  takeSnapshot(): void {
    const { check, snapshots, membership, isMemoryTight } = this.#deps;
    check.onSnapshotDue();
    snapshots.take(this.#machine, membership.configuration, {
      onTaken: (taken) => check.onSnapshot(taken),
      isMemoryTight,
    });
  }

  /** Keeps a state built from a peer's snapshot until the core calls for it (`install`). */
  prepare(state: ReplicatedState): void {
    this.#prepared.set(state.machine.appliedUpTo, state);
  }

  /** Switches to the state prepared for this slot, unless the machine is further already. */
  install(slot: Slot): void {
    const state = this.#prepared.get(slot);
    // Drop only the states up to this slot. After a delay on a slow disk, a later state may already be waiting.
    for (const passed of this.#prepared.keys()) if (passed <= slot) this.#prepared.delete(passed);
    if (slot <= this.#machine.appliedUpTo) return;
    if (state === undefined) return reportInvariantViolation('a snapshot is loaded before it is installed', { slot });
    this.#machine = state.machine;
    this.#deps.onConfiguration(state.configuration, slot + 1);
    this.#deps.check.onInstalled(slot, state.machine.checksum);
  }
}
