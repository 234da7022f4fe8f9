/**
 * After a promotion, keeps the former source frozen. A frozen etcd still renews leases, so a client that has stayed there
 * may believe that it holds a lock. Its lease must therefore not expire here for as long as it lasts there.
 */
import { AFTER_PROMOTION, freezeMemberId } from '../../shared/contract/clients/standby.ts';
import type { StandbyDeps } from './source.ts';
import type { StandbyEditor } from './state-editor.ts';

const MAX_QUESTIONS = 256;

export class SourceGuard {
  readonly #deps: StandbyDeps;
  /** The leases that are due here: whether the source has ended them. false: its answer is awaited. */
  readonly #hasEnded = new Map<bigint, boolean>();
  #openQuestions = 0;
  /** `refusesClients`: the source is a frozen Synod cluster, which renews nothing. */
  #source: 'silent' | 'answers' | 'refusesClients' = 'answers';
  #silentSinceMs = 0;

  constructor(deps: StandbyDeps) {
    this.#deps = deps;
  }

  /** Call it every second or so. */
  async keepFrozen(editor: StandbyEditor): Promise<void> {
    const { source, node, clock } = this.#deps;
    for (const id of this.#hasEnded.keys()) if (node.machine.leases.get(id) === undefined) this.#hasEnded.delete(id);
    // A cluster that is itself replaced must leave its successor alone, which may be its former source.
    if (node.machine.admin.freeze === 'replaced') return editor.change({ set: { stage: 'released' } });
    if (node.machine.admin.freeze === 'frozen') return;
    try {
      const facts = await source.synodFacts();
      if (facts?.isStandby) return await editor.change({ set: { stage: 'released' } });
      const freeze = freezeMemberId({ standby: node.freezeId, attempt: AFTER_PROMOTION });
      if (!(await source.corruptAlarms()).includes(freeze)) await source.setCorruptAlarm(freeze, true);
      this.#source = facts === null ? 'answers' : 'refusesClients';
    } catch (error) {
      if (this.#source === 'answers') [this.#source, this.#silentSinceMs] = ['silent', clock.nowMs()];
      throw error;
    }
    if (!editor.state.isSourceFrozen) await editor.change({ set: { isSourceFrozen: true } });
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
