/**
 * After a promotion, keeps the former source frozen. Anybody with root's rights can thaw etcd, so the source is judged by
 * its revision: each new one is a write that this cluster lacks.
 *
 * A frozen etcd still renews leases, so a client that has stayed there may believe that it holds a lock. Its lease must
 * therefore not expire here for as long as it lasts there.
 */
import { isDeepStrictEqual } from 'node:util';
import { type FormerSource, formerSourceAt, uncountedSourceAt } from '../../shared/contract/clients/former-source.ts';
import { AFTER_PROMOTION, freezeMemberId, parseFreezeAlarm } from '../../shared/contract/clients/standby.ts';
import { hasCopiedKeys, hasKeysOfHistory, oldestCopiedKeys } from './compare.ts';
import type { StandbyDeps } from './source.ts';
import type { StandbyEditor } from './state-editor.ts';

const MAX_QUESTIONS = 256;
/** etcd logs a warning for each change that it refuses. */
const TRY_CHANGE_EVERY_MS = 3000;

export class SourceGuard {
  readonly #deps: StandbyDeps;
  /** The leases that are due here: whether the source has ended them. false: its answer is awaited. */
  readonly #hasEnded = new Map<bigint, boolean>();
  #openQuestions = 0;
  /** `refusesClients`: the source is a frozen Synod cluster or a wiped etcd, which renew nothing. */
  #source: 'silent' | 'answers' | 'refusesClients' = 'answers';
  #silentSinceMs = 0;
  #refusedAtMs = -Infinity;
  /** The source has answered ever since it was found wiped, so nobody has restored it meanwhile. */
  #isStillWiped = false;

  constructor(deps: StandbyDeps) {
    this.#deps = deps;
  }

  /** Call it every second or so. */
  async keepFrozen(editor: StandbyEditor): Promise<void> {
    const { node, clock, notes } = this.#deps;
    for (const id of this.#hasEnded.keys()) if (node.machine.leases.get(id) === undefined) this.#hasEnded.delete(id);
    // A cluster that is itself replaced must leave its successor alone, which may be its former source.
    if (node.machine.admin.freeze === 'replaced') return editor.change({ set: { stage: 'released' } });
    if (node.machine.admin.freeze === 'frozen') return;
    const watched = await this.#watch(editor.state).catch((error: unknown) => {
      this.#isStillWiped = false;
      if (this.#source === 'answers') [this.#source, this.#silentSinceMs] = ['silent', clock.nowMs()];
      throw error;
    });
    if (watched === 'standby') return editor.change({ set: { stage: 'released' } });
    const isSourceFrozen = watched === 'frozen';
    // Unlike the count, this survives a recovery.
    const stop = editor.state.stop ?? (notes.current()?.found.lackedWrites ? 'differs' : null);
    if (isSourceFrozen !== editor.state.isSourceFrozen || stop !== editor.state.stop)
      await editor.change({ set: { isSourceFrozen, stop } });
    if (watched instanceof Error) throw watched;
  }

  /** Rejects if the source does not respond. Returns an error if the source was found thawed, and could not be frozen. */
  async #watch(state: StandbyEditor['state']): Promise<'standby' | 'wiped' | 'frozen' | Error> {
    const { source, node, notes } = this.#deps;
    const facts = await source.synodFacts();
    // A promotion after a disaster may have missed revocations, which are never undone.
    node.revoke(facts?.revoked ?? []);
    if (facts?.isStandby) return 'standby';
    const isEtcd = facts === null;
    const before = notes.current();
    const [alarms, revision] = await Promise.all([source.corruptAlarms(), source.revision()]);
    const known = before?.found ?? uncountedSourceAt(revision, { mayLackMore: state.isLossy || state.stop !== null });
    const note = (found: FormerSource) => isDeepStrictEqual(found, before?.found) || notes.update(before, found);
    const mayBeWiped = isEtcd && (known.isWiped || revision < known.foundAt) && !alarms.some(parseFreezeAlarm);
    this.#isStillWiped = mayBeWiped && !(await this.#wasRestored(known, revision));
    if (this.#isStillWiped) {
      note({ ...known, isWiped: true });
      this.#source = 'refusesClients';
      return 'wiped';
    }
    const freeze = freezeMemberId({ standby: node.freezeId, attempt: AFTER_PROMOTION });
    const isListed = alarms.includes(freeze);
    note(formerSourceAt(known, revision, { wasFrozen: isListed && state.isSourceFrozen }));
    const isIgnored = isEtcd && alarms.length > 0 && (await this.#ignoresAlarms(revision !== known.foundAt));
    this.#source = 'answers';
    if (isIgnored || !isListed) {
      const failure = await this.#freeze(freeze, isIgnored ? alarms : []).catch((error: Error) => error);
      // The alarm of the promotion itself may still hold.
      if (failure && !isIgnored && alarms.some(parseFreezeAlarm)) throw failure;
      if (failure) return failure;
    }
    if (!isEtcd) this.#source = 'refusesClients';
    return 'frozen';
  }

  /** Tells an etcd that was restored from a backup from a new one with the same id. */
  async #wasRestored({ copiedUpTo, isWiped }: FormerSource, sourceRevision: number): Promise<boolean> {
    if (await hasCopiedKeys(this.#deps, copiedUpTo)) return true;
    if (this.#isStillWiped) return false;
    if (await hasKeysOfHistory(this.#deps, copiedUpTo)) return true;
    // All keys of the backup may be gone here, so that it ends before the oldest key that is left. A new etcd has
    // compacted nothing yet, or has passed that key's revision without having the key.
    const { source, node } = this.#deps;
    const hasCompacted = async (revision: bigint) =>
      (await source.range({ key: Uint8Array.of(0), countOnly: true, revision })) === null;
    if (isWiped || !(await hasCompacted(1n))) return false;
    const [oldest] = oldestCopiedKeys(node.machine, copiedUpTo);
    // A read of a future revision fails like that of a compacted one.
    if (oldest === undefined || sourceRevision < oldest.createRevision) return true;
    return !(await hasCompacted(oldest.createRevision - 1n));
  }

  /** etcd 3.4 and 3.5 stop refusing changes whenever NOSPACE is raised or cleared, although CORRUPT stays listed. */
  async #ignoresAlarms(hasMoved: boolean): Promise<boolean> {
    const { source, clock } = this.#deps;
    if (!hasMoved && clock.nowMs() - this.#refusedAtMs < TRY_CHANGE_EVERY_MS) return false;
    const accepts = await source.acceptsChanges();
    this.#refusedAtMs = accepts ? -Infinity : clock.nowMs();
    return accepts;
  }

  /** Only the first CORRUPT alarm takes effect in etcd, so those that it ignores must go, and come back after the freeze. */
  async #freeze(freeze: bigint, ignored: readonly bigint[]): Promise<void> {
    const { source, notes } = this.#deps;
    await Promise.all(ignored.map((id) => source.setCorruptAlarm(id, false)));
    await source.setCorruptAlarm(freeze, true);
    await Promise.all(ignored.map((id) => source.setCorruptAlarm(id, true)));
    // Count the writes that came in before the alarm.
    const before = notes.current();
    const revision = await source.revision();
    if (before !== null && revision > before.found.foundAt)
      notes.update(before, formerSourceAt(before.found, revision, { wasFrozen: false }));
  }

  /** Whether a lease whose time is up here must stay. Ask again shortly. */
  holdsLease(id: bigint): boolean {
    const { node, clock } = this.#deps;
    const { leases, admin } = node.machine;
    const lease = leases.get(id);
    if (lease === undefined || this.#source === 'refusesClients' || this.#hasEnded.get(id)) return false;
    if (this.#source === 'silent') {
      // A source that is down renews nothing, so its last renewal runs out within the time to live.
      const hasMoved = lease.renewedAt > (admin.standby?.openedAt ?? 0);
      return !hasMoved && clock.nowMs() - this.#silentSinceMs < lease.ttl * 1000;
    }
    if (!this.#hasEnded.has(id) && this.#openQuestions < MAX_QUESTIONS) void this.#ask(id);
    return true;
  }

  async #ask(id: bigint): Promise<void> {
    this.#hasEnded.set(id, false);
    this.#openQuestions++;
    const hasEnded = await this.#deps.source.lease(id).then(
      (lease) => (lease?.leftSeconds ?? -1) < 0,
      () => false,
    );
    this.#openQuestions--;
    if (hasEnded) this.#hasEnded.set(id, true);
    else this.#hasEnded.delete(id);
  }
}
