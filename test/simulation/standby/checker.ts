/** Judges a simulated standby by the model of its source, never by what the standby reports. */
import { isDeepStrictEqual } from 'node:util';
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import type { KeyValue } from '../../../cluster-node/shared/contract/etcd/kv.ts';
import { RangeRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { StandbyWorld } from './world.ts';

export type StandbyInvariant =
  | 'same contents'
  | 'true lag'
  | 'stops for a reason'
  | 'nothing lost'
  | 'one side writes'
  | 'one holder'
  | 'revisions go on'
  | 'lacked writes are counted'
  | 'settles';

const ALL_KEYS = RangeRequest.create({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });

export function demand(invariant: StandbyInvariant, isKept: boolean, detail: string): void {
  if (!isKept) throw new Violation(invariant, detail);
}

const textOf = (pairs: readonly KeyValue[]) =>
  pairs
    .map(({ key, value, version, createRevision, modRevision, lease }) =>
      [Buffer.from(key), Buffer.from(value), version, createRevision, modRevision, lease].join(' '),
    )
    .join();

export class StandbyChecker {
  /** null: the standby serves no clients. */
  opened: { readonly atMs: number; readonly isLossy: boolean } | null = null;
  /** An operator has accepted a loss. */
  mayLose = false;
  /** Something besides the standby has thawed the source after the promotion. */
  wasThawed = false;
  readonly #world: StandbyWorld;
  #checkedRevision = 0;
  #copiedUpTo = 0;

  constructor(world: StandbyWorld) {
    this.#world = world;
  }

  /** Call it after every event. */
  check(): void {
    const { machine, etcd, time } = this.#world;
    if (this.opened === null && machine.admin.isClosed) this.#copiedUpTo = machine.revision;
    if (this.opened === null && !machine.admin.isClosed) {
      this.opened = { atMs: time.nowMs, isLossy: machine.admin.standby?.isLossy === true && this.mayLose };
      this.#world.count(this.opened.isLossy ? 'promotion with a loss' : 'planned promotion');
      if (this.opened.isLossy) demand('revisions go on', machine.revision > etcd.revision, `at ${machine.revision}`);
      else this.#checkHandOver();
    }
    if (this.opened === null) this.#checkFollowing();
    else if (!this.opened.isLossy && !this.wasThawed) this.#checkFrozen();
  }

  /** Call it long after the last fault. */
  checkSettled(): void {
    const { machine, etcd } = this.#world;
    const isWritable = etcd.acceptsWrites;
    demand('settles', isWritable === (this.opened === null), isWritable ? 'both sides write' : 'neither side writes');
    if (this.opened !== null) return this.#checkCount();
    const hasStopped = machine.admin.standby?.stop !== null;
    if (hasStopped) this.#world.count('stop');
    demand('settles', hasStopped || machine.revision === etcd.revision, 'the standby is behind, and has not stopped');
  }

  #checkCount(): void {
    const { etcd, notes } = this.#world;
    const lacked = etcd.revision - this.#copiedUpTo;
    if (lacked > 0) this.#world.count(this.wasThawed ? 'writes after a thaw' : 'writes lost in a disaster');
    const { lackedWrites, copiedUpTo, foundAt, mayLackMore } = notes.current()?.found ?? {};
    const said = [lackedWrites, copiedUpTo, foundAt, mayLackMore];
    const isTrue = isDeepStrictEqual(said, [lacked, this.#copiedUpTo, etcd.revision, false]);
    demand(
      'lacked writes are counted',
      isTrue,
      `it lacks ${lacked} after ${this.#copiedUpTo}, and says ${said.join()}`,
    );
  }

  #checkFrozen(): void {
    demand('one side writes', this.#world.etcd.refusesChanges, 'the source is not frozen');
  }

  #checkFollowing(): void {
    const { machine, etcd, term } = this.#world;
    const { revision } = machine;
    const { syncedAtUnixMs = null, stop = null } = term?.leader.findings ?? {};
    const lackedAtMs = etcd.history[revision + 1]?.atMs ?? Infinity;
    demand('true lag', (syncedAtUnixMs ?? 0) - 1e12 <= lackedAtMs + 0.01, `it lacks revision ${revision + 1}`);
    if (revision !== this.#checkedRevision) {
      this.#checkedRevision = revision;
      const own = machine.range(ALL_KEYS);
      const text = own.kind === 'range' ? textOf(own.response.kvs) : 'an error';
      demand('same contents', text === textOf(etcd.keysAt(revision)), `revision ${revision} has ${text}`);
    }
    demand('stops for a reason', stop === null || (stop === 'compacted' && etcd.compactedUpTo > 0), `${stop}`);
  }

  #checkHandOver(): void {
    const { machine, etcd } = this.#world;
    this.#checkFrozen();
    this.#checkFollowing();
    demand('nothing lost', machine.revision === etcd.revision, `it opens at revision ${machine.revision}`);
    for (const [id, { ttl }] of etcd.leases) demand('nothing lost', machine.leases.get(id)?.ttl === ttl, `lease ${id}`);
    demand('nothing lost', isDeepStrictEqual(machine.admin.auth.content().users, etcd.auth.users), 'the users differ');
  }
}
