/**
 * A node's runtime in virtual time. Like the real one (server/loop), it gives the core its inputs, syncs one batch of
 * records at a time, and holds messages back until their records are durable. Disk, network and machine come from the
 * subclass: node.ts for a drill, and test/simulation/node.ts for the search for bugs.
 */
import type { Random } from '../../shared/basics/random.ts';
import type { Ballot, MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { ConfigurationChange } from '../../shared/contract/cluster/configuration.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import type { PaxosCore } from '../../paxos/core.ts';
import type { PaxosCoreStatus, PaxosCoreEffect, PaxosCoreInput } from '../../paxos/interface.ts';
import { DeferredMessages } from '../../server/loop/held-messages.ts';
import { SimulatedBacklog } from './backlog.ts';
import type { VirtualTimeScheduler } from './scheduler.ts';
import type { SimulatedSlowdown } from './strain.ts';

const TICK_MS = 10;
const TICKS_PER_HEALTH = 20;
const FIRST_NODE_STREAM = 100;
/** Applying a batch takes about this long. */
export const SIMULATED_APPLY_MS = 0.5;

export abstract class SimulatedRuntime {
  readonly member: MemberSlot;
  abstract readonly strain: SimulatedSlowdown;
  protected readonly random: Random;
  protected readonly backlog: SimulatedBacklog;
  protected readonly held = new DeferredMessages();
  /** Counts the starts. */
  protected life = 0;
  protected ticks = 0;
  protected syncFails = false;
  readonly #time: VirtualTimeScheduler;
  #core: PaxosCore | null = null;
  #durable = 0;
  /** Records that the fsync in progress covers; 0 when there is none. */
  #syncing = 0;
  #syncBeganMs = 0;
  #syncNumber = 0;

  constructor(time: VirtualTimeScheduler, member: MemberSlot) {
    this.#time = time;
    this.member = member;
    this.random = time.stream(FIRST_NODE_STREAM + member);
    this.backlog = new SimulatedBacklog(time, this.random, (input) => this.give(input));
  }

  protected abstract send(to: MemberSlot, message: PeerMessage): void;
  protected abstract carryOut(effect: Exclude<PaxosCoreEffect, { kind: 'send' }>): void;
  /** How many records the next fsync covers, and how much longer than usual it takes. */
  protected abstract nextBatch(): { readonly count: number; readonly extraMs: number };
  /** Makes that many records durable. Returns the sequence of the last. */
  protected abstract sync(count: number): number;

  get isUp(): boolean {
    return this.#core !== null;
  }

  get leaderBallot(): Ballot {
    return this.#core?.leaderBallot ?? 0;
  }

  get extraPatienceMs(): number {
    return this.#core?.extraPatienceMs ?? 0;
  }

  status(): PaxosCoreStatus | null {
    return this.#core?.status(this.localMs) ?? null;
  }

  crash(): void {
    this.#core = null;
    this.#durable = this.#syncing = 0;
    this.syncFails = false;
    this.held.clear();
    this.backlog.clear();
  }

  /** Pauses the process; inputs that arrive meanwhile are processed afterwards. */
  pause(ms: number): void {
    this.backlog.pause(ms);
  }

  /** The failure kills the process, since the disk's contents are no longer known. */
  failNextSync(): void {
    this.syncFails = true;
  }

  /** Ends the faults of process and disk. */
  calm(): void {
    this.syncFails = false;
    this.strain.calm();
    this.backlog.calm();
    if (this.#syncing > 0) this.#endSyncAfter(this.random.gap(this.strain.diskMs));
  }

  receive(from: MemberSlot, message: PeerMessage): void {
    this.give({ kind: 'message', from, message });
    if (message.kind === 'heartbeat' && this.#core?.wantsTickWith(from, this.localMs)) this.give({ kind: 'tick' });
  }

  hintLink(member: MemberSlot, up: boolean): void {
    this.give({ kind: 'link', member, up });
  }

  transfer(target: MemberSlot): void {
    this.give({ kind: 'transfer', target });
  }

  reconfigure(change: ConfigurationChange): void {
    this.give({ kind: 'reconfigure', change });
  }

  /** The node's own clock. */
  protected get localMs(): number {
    return this.#time.nowMs;
  }

  protected run(core: PaxosCore): void {
    this.#core = core;
    this.#tickWhileAlive(++this.life);
  }

  protected give(input: PaxosCoreInput): void {
    if (this.#core === null || this.backlog.keeps(input)) return;
    this.step(this.#core, input);
    this.#startSync();
  }

  protected step(core: PaxosCore, input: PaxosCoreInput): void {
    for (const effect of core.step(input, this.localMs)) this.obey(effect);
  }

  protected obey(effect: PaxosCoreEffect): void {
    if (effect.kind !== 'send') this.carryOut(effect);
    else if (effect.afterDurable > this.#durable) this.held.hold(effect);
    else this.send(effect.to, effect.message);
  }

  protected tick(): void {
    if (this.localMs + TICK_MS / 2 >= (this.#core?.restsUntilMs ?? 0)) this.give({ kind: 'tick' });
    if (this.ticks++ % TICKS_PER_HEALTH === 0) this.reportHealth();
  }

  protected reportHealth(): void {
    const pendingMs = this.#syncing > 0 ? this.#time.nowMs - this.#syncBeganMs : 0;
    this.give({ kind: 'health', health: this.strain.health(pendingMs) });
  }

  protected endSync(): void {
    if (this.syncFails) return this.crash();
    if (this.strain.fullForMs > 0) return this.#endSyncAfter(this.strain.fullForMs);
    this.#durable = this.sync(this.#syncing);
    this.#syncing = 0;
    for (const { to, message } of this.held.release(this.#durable)) this.send(to, message);
    this.give({ kind: 'durable', upTo: this.#durable });
    this.#startSync();
  }

  #tickWhileAlive(life: number): void {
    if (life !== this.life || !this.isUp) return;
    this.tick();
    this.#time.after(TICK_MS, () => this.#tickWhileAlive(life));
  }

  #startSync(): void {
    if (!this.isUp || this.#syncing > 0) return;
    const { count, extraMs } = this.nextBatch();
    if (count === 0) return;
    this.#syncing = count;
    this.#syncBeganMs = this.#time.nowMs;
    this.#endSyncAfter(this.random.gap(this.strain.diskMs) + extraMs);
  }

  #endSyncAfter(ms: number): void {
    const { life } = this;
    const number = ++this.#syncNumber;
    this.#time.after(ms, () => {
      if (life === this.life && this.isUp && number === this.#syncNumber) this.endSync();
    });
  }
}
