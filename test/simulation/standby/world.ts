/**
 * The real leader and state machine of a standby, between a model of etcd and a model of their own log. A call or a
 * proposal that fails may still take effect, much later.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { encodeCommand, type KvOperation } from '../../../cluster-node/kv/command.ts';
import type { KvOperationResult } from '../../../cluster-node/kv/execute.ts';
import { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { prepareSeedMachine } from '../../../cluster-node/server/startup/seed-content.ts';
import { FormerSourceNotes } from '../../../cluster-node/services/standby/former-source-notes.ts';
import type { SourceAccess, StandbyNodeAccess } from '../../../cluster-node/services/standby/source.ts';
import { StandbyLeader } from '../../../cluster-node/services/standby/standby-leader.ts';
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import { WatchResponse } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { StandbyControl } from './controls.ts';
import { ModelEtcd } from './model-etcd.ts';

const TIMEOUT_MS = 3000;
const LATEST_MS = 12_000;
const WATCH_POLL_MS = 40;

export interface Term {
  readonly leader: StandbyLeader;
  readonly end: AbortController;
  readonly beganAtMs: number;
}

export class StandbyWorld {
  readonly time: VirtualTimeScheduler;
  readonly etcd = new ModelEtcd(() => this.time.nowMs);
  readonly machine = prepareSeedMachine(new KeyValueMachine(), { revisionBump: 0, purpose: 'standby' });
  /** Shared by all leaders, like the machine. Replace it to lose the notes of all nodes. */
  notes = new FormerSourceNotes({ admin: () => this.machine.admin, stored: null, onChange: () => undefined });
  readonly seen: Record<string, number> = {};
  /** null: the standby has no leader. */
  term: Term | null = null;
  /** The sites cannot reach each other. */
  isCut = false;
  readonly #random: Random;
  readonly #control: StandbyControl;
  readonly #delayMs: number;
  #lastDecisionAtMs = 0;

  constructor(seed: number, control: StandbyControl) {
    this.time = new VirtualTimeScheduler(seed);
    this.#random = this.time.stream(0);
    this.#control = control;
    this.#delayMs = this.#random.pick([1, 10, 40]);
  }

  count(what: string): void {
    this.seen[what] = (this.seen[what] ?? 0) + 1;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.time.after(ms, resolve));
  }

  /** Calls `check` after each event and all that follows from it at once. */
  async runUntil(endMs: number, check: () => void): Promise<void> {
    while (this.time.nowMs < endMs) {
      const before = this.time.events;
      this.time.runUntil(endMs, () => this.time.events > before);
      await nextTurn();
      check();
    }
  }

  decide(operation: KvOperation): KvOperationResult | undefined {
    const slot = this.machine.appliedUpTo + 1;
    const envelope = { request: { origin: 1, boot: 1, sequence: slot }, acknowledgedBelow: slot };
    const decided = this.#control.decides?.(operation, this) ?? operation;
    return this.machine.apply(slot, encodeCommand(envelope, decided))?.result;
  }

  /** A former leader that is not ended goes on as if it led. */
  elect(): void {
    const end = new AbortController();
    const { signal } = end;
    const source = this.#sourceFor(signal);
    const nowMs = () => this.time.nowMs;
    const deps = {
      source: { ...source, ...this.#control.source?.(source, this) },
      node: this.#nodeFor(signal),
      notes: this.notes,
      clock: { nowMs, nowUnixMs: () => nowMs() + 1e12, sleep: (ms: number) => this.sleep(ms) },
      signal,
    };
    this.term = { leader: new StandbyLeader(deps, () => undefined), end, beganAtMs: nowMs() };
  }

  /** Runs `act` at the other end of a way that may fail at any moment. */
  async #send<Result>(act: () => Result, { isOpen, delayMs }: { isOpen: () => boolean; delayMs: number }) {
    const wasOpen = isOpen();
    await this.sleep(delayMs);
    if (isOpen()) {
      const result = act();
      await this.sleep(this.#random.gap(this.#delayMs));
      if (isOpen()) return result;
    } else if (wasOpen) this.time.after(this.#random.between(0, LATEST_MS), act);
    await this.sleep(TIMEOUT_MS);
    throw new Error('no response');
  }

  #nodeFor(signal: AbortSignal): StandbyNodeAccess {
    const isOpen = () => !signal.aborted && this.term !== null;
    // Proposals keep their order.
    const delayMs = () => {
      const atMs = this.time.nowMs + this.#random.gap(this.#delayMs);
      this.#lastDecisionAtMs = Math.max(this.#lastDecisionAtMs + 0.001, atMs);
      return this.#lastDecisionAtMs - this.time.nowMs;
    };
    return {
      machine: this.machine,
      freezeId: 7,
      propose: async (operation) => {
        const result = await this.#send(() => this.decide(operation), { isOpen, delayMs: delayMs() });
        if (result?.kind !== 'standby') throw new Error(`the result is of a ${result?.kind}`);
        return result.response.outcome;
      },
      catchUp: () => this.#send(() => undefined, { isOpen, delayMs: delayMs() }),
      addSigner: () => Promise.resolve(),
      limit: () => undefined,
      revoke: () => undefined,
    };
  }

  #sourceFor(signal: AbortSignal): SourceAccess {
    const { etcd, time } = this;
    const isOpen = () => !signal.aborted && !this.isCut && etcd.isUp;
    const call = <Result>(act: () => Result) => this.#send(act, { isOpen, delayMs: this.#random.gap(this.#delayMs) });
    const isSplit = () => this.#random.chance(0.5);
    const sleep = (ms: number) => this.sleep(ms);
    return {
      id: '1',
      revision: () => call(() => etcd.revision),
      async *watch(fromRevision) {
        for (let next = fromRevision; ; await sleep(WATCH_POLL_MS)) {
          if (next > etcd.revision && isOpen()) continue;
          const [revisions, compacted] = await call(() => [etcd.history.slice(next), etcd.compactedUpTo] as const);
          if (next < compacted) return yield WatchResponse.create({ compactRevision: BigInt(compacted) });
          next += revisions.length;
          const events = revisions.flatMap((one) => one.events);
          while (events.length > 1 && isSplit())
            yield { ...WatchResponse.create({ fragment: true }), events: events.splice(0, 1) };
          yield { ...WatchResponse.create(), events };
        }
      },
      stamps: async () => null,
      range: ({ key = Buffer.of(), rangeEnd, revision, countOnly }) =>
        call(() => {
          const at = Number(revision ?? etcd.revision);
          if (at < etcd.compactedUpTo || at > etcd.revision) return null;
          return countOnly ? [] : etcd.keysAt(at).filter((one) => rangeEnd ?? Buffer.compare(one.key, key) === 0);
        }),
      leaseIds: () => call(() => [...etcd.leases.keys()]),
      lease: (id) =>
        call(() => {
          const lease = etcd.leases.get(id);
          return lease ? { ttl: lease.ttl, leftSeconds: Math.trunc((lease.endsAtMs - time.nowMs) / 1000) } : null;
        }),
      changedUsers: (known) => call(() => (isDeepStrictEqual(known, etcd.auth) ? null : etcd.auth)),
      corruptAlarms: () => call(() => [...etcd.alarms]),
      setCorruptAlarm: (id, isActive) => call(() => etcd.setAlarm(id, isActive)),
      acceptsChanges: () => call(() => !etcd.refusesChanges),
      synodFacts: () => call(() => null),
    };
  }
}
