/** The cluster of the tests beside the core: it keeps every effect, and a test may cut its links and edit its disks. */
import type { MemberSlot, Slot } from '../../../shared/contract/cluster/ballot.ts';
import { decodeBarrier } from '../../../shared/contract/cluster/barrier.ts';
import type { Configuration, ConfigurationChange } from '../../../shared/contract/cluster/configuration.ts';
import type { PaxosEntry, PeerMessage } from '../../../shared/contract/cluster/peer.ts';
import type {
  PaxosCoreEvent,
  PaxosCoreOptions,
  PaxosCoreStatus,
  PaxosCoreEffect,
  PaxosCoreInput,
  RecoveredPaxosState,
} from '../../../paxos/interface.ts';
import { PAXOS_RULES, type PaxosRules } from '../../../paxos/rules.ts';
import { readMemoryDiskEntries, MemoryDisk } from '../memory-disk.ts';
import { type Parcel, SteppedCluster, TICK_MS } from './stepped-cluster.ts';

const ENTRIES_PER_READ = 8;

class OpenDisk extends MemoryDisk {
  override decidedUpTo: Slot = 0;
  override readonly entries: (PaxosEntry | undefined)[] = [];
  /** Entries up to here were replaced by a snapshot. */
  snapshotSlot: Slot = 0;
  /** Configurations by the last slot before them. */
  readonly configurations: (Configuration | undefined)[] = [];
}

export class DiskCluster extends SteppedCluster {
  readonly effects: { member: MemberSlot; effect: PaxosCoreEffect }[] = [];
  /** Links that lose everything, as "from-to". */
  readonly cut = new Set<string>();
  /** Members whose disks take writes and never answer. */
  readonly hanging = new Set<MemberSlot>();
  readonly #disks = new Map<MemberSlot, OpenDisk>();

  constructor(
    members: readonly MemberSlot[],
    options: Partial<PaxosCoreOptions> = {},
    rules: PaxosRules = PAXOS_RULES,
  ) {
    super(members, options, rules);
    for (const self of members) this.start(self);
  }

  disk(member: MemberSlot): OpenDisk {
    return this.#disks.get(member) as OpenDisk;
  }

  /** Throws if the member is not running. */
  status(member: MemberSlot): PaxosCoreStatus {
    const process = this.processes.get(member);
    if (process === undefined) throw new Error(`member ${member} does not run`);
    return process.core.status(this.nowMs);
  }

  /** Starts a node with an empty disk, or restarts an earlier node. */
  start(member: MemberSlot): void {
    if (this.#disks.has(member)) return this.restart(member);
    this.#disks.set(member, new OpenDisk());
    this.boot(member, null, {});
  }

  /** Starts a node from its disk; `lose` stands for what recovery could not read. */
  restart(member: MemberSlot, lose: (state: RecoveredPaxosState) => RecoveredPaxosState = (state) => state): void {
    const disk = this.disk(member);
    const recovered = lose(disk.recover());
    const configuration = disk.configurations.findLast((one, slot) => one && slot <= recovered.decidedUpTo);
    const barriers = disk.entries.slice(0, recovered.decidedUpTo + 1).map((one) => one && decodeBarrier(one.value));
    this.boot(member, recovered, {
      barrier: barriers.findLast(Boolean) ?? null,
      ...(configuration && { configuration }),
    });
  }

  give(member: MemberSlot, input: PaxosCoreInput): void {
    this.enqueue(member, input);
    this.settle();
  }

  run(ms: number): void {
    for (const end = this.nowMs + ms; this.nowMs < end; this.nowMs += TICK_MS)
      for (const member of this.processes.keys()) this.give(member, { kind: 'tick' });
  }

  cutBoth(a: MemberSlot, b: MemberSlot): void {
    this.cut.add(`${a}-${b}`);
    this.cut.add(`${b}-${a}`);
  }

  /** Cuts a node off from all others. */
  isolate(member: MemberSlot): void {
    for (const other of this.#disks.keys()) if (other !== member) this.cutBoth(member, other);
  }

  leaders(): MemberSlot[] {
    return [...this.processes.keys()].filter((member) => this.status(member).role === 'leader');
  }

  /** The only leader. Throws when there is none or more than one. */
  leader(): MemberSlot {
    const [leader, ...others] = this.leaders();
    if (leader === undefined || others.length > 0) throw new Error(`leaders: ${this.leaders().join(', ')}`);
    return leader;
  }

  /**
   * Has the leader of a blank log decide its barrier and a value that `delivered` leaves out, and returns that leader. It
   * then proposes new values at once, from slot 3 on.
   */
  establish(): MemberSlot {
    const leader = this.leader();
    this.give(leader, { kind: 'propose', request: { origin: leader, boot: 1, sequence: 0 }, value: Uint8Array.of(1) });
    return leader;
  }

  /** What this node executed so far, across restarts; without no-ops, barriers and configurations. */
  delivered(member: MemberSlot): string[] {
    const texts: string[] = [];
    for (const { member: at, effect } of this.effects)
      if (at === member && effect.kind === 'deliver' && isText(effect.entry.value))
        texts.push(String.fromCharCode(...effect.entry.value));
    return texts;
  }

  /** Effects of one kind at one node so far. */
  effectsOf<K extends PaxosCoreEffect['kind']>(member: MemberSlot, kind: K): Extract<PaxosCoreEffect, { kind: K }>[] {
    const found = this.effects.filter(({ member: at, effect }) => at === member && effect.kind === kind);
    return found.map(({ effect }) => effect as Extract<PaxosCoreEffect, { kind: K }>);
  }

  events<K extends PaxosCoreEvent['kind']>(member: MemberSlot, kind: K): Extract<PaxosCoreEvent, { kind: K }>[] {
    const events = this.effectsOf(member, 'event').map(({ event }) => event);
    return events.filter((event): event is Extract<PaxosCoreEvent, { kind: K }> => event.kind === kind);
  }

  messagesOf<K extends PeerMessage['kind']>(member: MemberSlot, kind: K): Extract<PeerMessage, { kind: K }>[] {
    const messages = this.effectsOf(member, 'send').map(({ message }) => message);
    return messages.filter((message): message is Extract<PeerMessage, { kind: K }> => message.kind === kind);
  }

  propose(member: MemberSlot, text: string, sequence: number): void {
    const request = { origin: member, boot: 1, sequence };
    this.give(member, {
      kind: 'propose',
      request,
      value: Uint8Array.from(text, (character) => character.charCodeAt(0)),
    });
  }

  read(member: MemberSlot, sequence: number): void {
    this.give(member, { kind: 'read', request: { origin: member, boot: 1, sequence } });
  }

  /** Asks a node for a change of members; returns why it refused, or null. */
  change(member: MemberSlot, change: ConfigurationChange): string | null {
    const before = this.events(member, 'reconfigureRefused').length;
    this.give(member, { kind: 'reconfigure', change });
    return this.events(member, 'reconfigureRefused')[before]?.reason ?? null;
  }

  protected isDiskHeld(member: MemberSlot): boolean {
    return this.hanging.has(member);
  }

  protected carryOut(member: MemberSlot, effects: readonly PaxosCoreEffect[]): void {
    for (const effect of effects) {
      this.effects.push({ member, effect });
      if (effect.kind === 'deliver') this.enqueue(member, { kind: 'applied', upTo: effect.entry.slot });
      if (effect.kind === 'event' && effect.event.kind === 'configurationChanged')
        this.disk(member).configurations[effect.event.slot] = effect.event.configuration;
      if (effect.kind === 'readLog') this.enqueue(member, this.#readLog(member, effect));
    }
  }

  protected send(parcels: readonly Parcel[]): void {
    for (const { from, to, message } of parcels)
      if (!this.cut.has(`${from}-${to}`)) this.enqueue(to, { kind: 'message', from, message });
  }

  #readLog(member: MemberSlot, { to, fromSlot }: Extract<PaxosCoreEffect, { kind: 'readLog' }>): PaxosCoreInput {
    const disk = this.disk(member);
    const snapshotSlot = fromSlot <= disk.snapshotSlot ? disk.snapshotSlot : 0;
    const range = { fromSlot, upTo: fromSlot + ENTRIES_PER_READ - 1, maxBytes: Number.POSITIVE_INFINITY };
    return {
      kind: 'logRead',
      to,
      fromSlot,
      entries: snapshotSlot > 0 ? [] : readMemoryDiskEntries(disk, range),
      snapshotSlot,
    };
  }
}

function isText(value: Uint8Array): boolean {
  return (value[0] ?? 0) > 2;
}
