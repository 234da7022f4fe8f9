/**
 * One simulated node's state from decided slots: the machine, the configuration, and snapshots of both, as in the
 * product. A snapshot is taken at agreed slots while the node keeps running; then the log is trimmed up to the previous
 * one. A node too far behind for any log fetches a peer's snapshot, which may fail.
 */
import type { MemberSlot, Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import {
  type Configuration,
  decodeConfiguration,
  isConfigurationValue,
} from '../../cluster-node/shared/contract/cluster/configuration.ts';
import type { PaxosEntry, RequestId } from '../../cluster-node/shared/contract/cluster/peer.ts';
import type { PaxosCoreInput, RecoveredPaxosState } from '../../cluster-node/paxos/interface.ts';
import { isSnapshotAheadOfLog } from '../../cluster-node/server/startup/ahead-of-log.ts';
import { SnapshotOfferPolicy } from '../../cluster-node/server/state/snapshot-offers.ts';
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import { RegisterMachine } from './register-machine.ts';
import type { SimulatedDisk } from './simulated-disk.ts';
import { type Snapshot, SnapshotFiles } from './snapshot-files.ts';
import type { SeededWorld } from './world.ts';

const CALM_FETCH_MS = 5;
/** Entries count as so large that a snapshot is quicker than a few of them. */
const ENTRY_BYTES = 2 ** 20;

export interface ReplicaDeps {
  readonly world: SeededWorld;
  readonly member: MemberSlot;
  readonly disk: () => SimulatedDisk;
  /** About how long a disk access takes now. */
  readonly diskMs: () => number;
  /** Runs after about `meanMs`, unless the node dies first. */
  readonly later: (meanMs: number, run: () => void) => void;
  readonly give: (input: PaxosCoreInput) => void;
}

export class Replica {
  machine: RegisterMachine;
  snapshots = new SnapshotFiles();
  #configuration: Configuration;
  #isTaking = false;
  #offers = new SnapshotOfferPolicy();
  /** A fetched snapshot that is on disk and about to be reported to the core. */
  #fetched: Snapshot | null = null;
  /** Slot of the partly fetched snapshot; 0: none. */
  #partlyFetchedSlot: Slot = 0;
  readonly #deps: ReplicaDeps;

  constructor(deps: ReplicaDeps) {
    this.#deps = deps;
    this.machine = new RegisterMachine(deps.world.control);
    this.#configuration = deps.world.firstConfiguration;
  }

  /** The log begins later than the snapshots reach: all of them were lost. */
  get hasGap(): boolean {
    return this.#deps.disk().firstSlot > (this.snapshots.newest?.slot ?? 0) + 1;
  }

  /**
   * Restarts from the disk. Returns the core's recovered state and the configuration after it. Must not be called while
   * there is a gap.
   */
  restart(recovered: RecoveredPaxosState): {
    readonly recovered: RecoveredPaxosState;
    readonly configuration: Configuration;
  } {
    const { world, member, disk } = this.#deps;
    this.#isTaking = false;
    this.#fetched = null;
    this.#offers = new SnapshotOfferPolicy();
    this.machine = new RegisterMachine(world.control);
    this.#configuration = world.firstConfiguration;
    const { newest } = this.snapshots;
    if (newest !== null) this.#restore(newest);
    if (newest !== null && isSnapshotAheadOfLog(newest.slot, recovered)) disk().installSnapshot(newest.slot);
    const decidedUpTo = Math.max(recovered.decidedUpTo, this.machine.appliedUpTo);
    while (this.machine.appliedUpTo < decidedUpTo) {
      const slot = this.machine.appliedUpTo + 1;
      const entry = disk().entry(slot);
      world.checker.onReplay(member, entry, slot);
      this.#carryOut(entry as PaxosEntry);
    }
    const isOpen = ({ slot }: { readonly slot: Slot }) => slot > decidedUpTo;
    const accepted = recovered.accepted.filter(isOpen);
    const faulty = recovered.faulty.filter(isOpen);
    return { recovered: { ...recovered, decidedUpTo, accepted, faulty }, configuration: this.#configuration };
  }

  /** Executes the next decided entry; returns the request that it carried out, if any. */
  apply(entry: PaxosEntry): RequestId | null {
    const { world, member } = this.#deps;
    const request = this.#carryOut(entry);
    world.checker.onApplied(member, entry.slot, this.machine.hash);
    const { snapshotSlots } = world.mix;
    if (snapshotSlots !== null && entry.slot % snapshotSlots === 0) this.#takeSnapshot();
    return request;
  }

  /** Whether a member that lacks this slot is told to fetch the snapshot, although the log has the slot. */
  offersSnapshot(to: MemberSlot, fromSlot: Slot): boolean {
    const { world } = this.#deps;
    const slot = this.snapshots.newest?.slot ?? 0;
    const choice = { to, fromSlot, snapshot: { slot, fileBytes: 0 }, logBytes: (slot - fromSlot) * ENTRY_BYTES };
    const isOffered = world.mix.offersSnapshots && this.#offers.offers(choice);
    if (isOffered) world.count('offeredSnapshot');
    return isOffered;
  }

  /**
   * Fetches a snapshot of this slot or a later one from that peer, or resumes an earlier fetch from any peer. Then
   * reports `snapshotInstalled` or `snapshotFailed`.
   */
  fetch(from: MemberSlot, slot: Slot): void {
    const { world, member, later, diskMs, give } = this.#deps;
    const meanMs = world.isCalm ? Math.min(world.mix.fetchMsMean, CALM_FETCH_MS) : world.mix.fetchMsMean;
    world.tell(() => `${member} asks ${from} for a snapshot of slot ${slot} or later`);
    const begun = this.#partlyFetchedSlot;
    this.#partlyFetchedSlot = this.#get(from, slot)?.slot ?? begun;
    later(meanMs, () => {
      const snapshot = this.#resume(begun) ?? this.#get(from, slot);
      world.tell(() => `${member} got ${snapshot === null ? 'no snapshot' : `the snapshot of slot ${snapshot.slot}`}`);
      if (snapshot === null) {
        world.count('failedFetch');
        return give({ kind: 'snapshotFailed', slot });
      }
      later(diskMs(), () => {
        world.count('fetchedSnapshot');
        this.#keep(snapshot);
        this.#fetched = snapshot;
        const hint = world.hasHints ? { restFrom: from } : {};
        const { configuration, machine } = snapshot;
        give({ kind: 'snapshotInstalled', slot: snapshot.slot, configuration, barrier: machine.barrier, ...hint });
      });
    });
  }

  /** Call this just before the core is told. `decidedUpTo`: this node's decided slot until now. */
  install(decidedUpTo: Slot): void {
    const { world, member } = this.#deps;
    const snapshot = this.#fetched;
    this.#fetched = null;
    if (snapshot === null || snapshot.slot <= decidedUpTo) return;
    this.#restore(snapshot);
    world.checker.onApplied(member, snapshot.slot, this.machine.hash);
  }

  /** Closes a gap before a start with a snapshot from any peer; returns whether that worked. */
  closeGap(): boolean {
    const { world, member, disk } = this.#deps;
    if (!this.snapshots.isDamaged)
      throw new Violation('no gap between snapshot and log', `member ${member}, slot ${disk().firstSlot - 1}`);
    for (const from of world.receivers.keys()) {
      const snapshot = from === member ? null : this.#get(from, disk().firstSlot - 1);
      if (snapshot === null) continue;
      world.count('closedGap');
      this.#keep(snapshot);
      return true;
    }
    return false;
  }

  /** Its disk is gone. */
  forget(): void {
    this.snapshots = new SnapshotFiles();
    this.#partlyFetchedSlot = 0;
  }

  /** Finishes an interrupted fetch if that snapshot is still ahead of this node. */
  #resume(begun: Slot): Snapshot | null {
    const { world } = this.#deps;
    if (begun <= this.machine.appliedUpTo) return null;
    const found = [...world.receivers.keys()]
      .flatMap((peer) => this.#offeredBy(peer))
      .find(({ slot }) => slot === begun);
    if (found !== undefined) world.count('resumedFetch');
    return found ?? null;
  }

  #get(from: MemberSlot, slot: Slot): Snapshot | null {
    const newest = this.#offeredBy(from)[0];
    return newest !== undefined && newest.slot >= slot ? newest : null;
  }

  #offeredBy(peer: MemberSlot): readonly Snapshot[] {
    const { world, member } = this.#deps;
    const isReachable = world.network.reaches(peer, member) && world.network.reaches(member, peer);
    return isReachable && peer !== member ? (world.receivers.get(peer)?.snapshots() ?? []) : [];
  }

  #keep(snapshot: Snapshot): void {
    const { world, member, disk } = this.#deps;
    this.snapshots.add(snapshot);
    disk().installSnapshot(snapshot.slot);
    world.checker.onSnapshot(member, snapshot.slot);
  }

  #takeSnapshot(): void {
    const { world, member, later, diskMs, disk } = this.#deps;
    if (this.#isTaking) return;
    this.#isTaking = true;
    const machine = this.machine.snapshot();
    const snapshot = { slot: machine.appliedUpTo, machine, configuration: this.#configuration };
    later(diskMs(), () => {
      this.#isTaking = false;
      const before = this.snapshots.newest?.slot ?? 0;
      this.snapshots.add(world.control.snapshot(snapshot, world.firstConfiguration));
      world.checker.onSnapshot(member, snapshot.slot);
      world.count('snapshot');
      if (before > 0) disk().trim(world.control.trimsUpTo(before, this.machine.appliedUpTo));
    });
  }

  #restore(snapshot: Snapshot): void {
    this.machine = new RegisterMachine(this.#deps.world.control);
    this.machine.restore(snapshot.machine);
    this.#configuration = snapshot.configuration;
  }

  #carryOut({ slot, value }: PaxosEntry): RequestId | null {
    const request = this.machine.apply(slot, value);
    if (!isConfigurationValue(value)) return request;
    const next = decodeConfiguration(value);
    if (next.configId === this.#configuration.configId + 1) this.#configuration = next;
    return request;
  }
}
