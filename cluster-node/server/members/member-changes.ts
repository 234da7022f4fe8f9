/**
 * Takes a client's change of the members to the leader, whichever node the client has asked. The leader judges it by the same rules as the
 * console's changes (paxos/reconfiguration.ts). A leader that is to be removed hands over first.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { ConfigurationChange } from '../../shared/contract/cluster/configuration.ts';
import type { MemberChangeCall, MemberChangeOutcome } from '../../shared/contract/calls/member-call.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import type { ClientCall } from '../api/backend/backend.ts';
import type { Reconfigurer } from './reconfiguring.ts';

const DECIDED_WITHIN_MS = 5000;
const ASK_AGAIN_MS = 50;

export interface MemberChangeForwarderDeps {
  readonly self: MemberSlot;
  readonly status: () => Pick<PaxosCoreStatus, 'role' | 'believedLeader'>;
  readonly reconfiguring: Reconfigurer;
  readonly stepDown: () => Promise<void>;
  readonly links: {
    isConnected(member: MemberSlot): boolean;
    sendCall(to: MemberSlot, call: MemberChangeCall): void;
  };
}

export class MemberChangeForwarder {
  readonly #deps: MemberChangeForwarderDeps;
  readonly #waiting = new Map<number, (outcome: MemberChangeOutcome) => void>();

  constructor(deps: MemberChangeForwarderDeps) {
    this.#deps = deps;
  }

  /** Asks again only after `notLeader`, which means that nothing was proposed, and only while the client waits. */
  async request(change: ConfigurationChange, timeoutMs: number, call?: ClientCall): Promise<MemberChangeOutcome> {
    const endMs = Math.min(performance.now() + timeoutMs, call?.deadlineMs ?? Infinity);
    while (performance.now() < endMs) {
      if (call?.departure) break;
      const outcome = await this.#askLeader(change, endMs - performance.now());
      if (outcome.kind !== 'notLeader') return outcome;
      await sleep(ASK_AGAIN_MS);
    }
    return { kind: 'notLeader' };
  }

  onCall(from: MemberSlot, call: MemberChangeCall): void {
    const { id } = call;
    if ('outcome' in call) this.#waiting.get(id)?.(call.outcome);
    else void this.#lead(call.change).then((outcome) => this.#deps.links.sendCall(from, { id, outcome }));
  }

  async #askLeader(change: ConfigurationChange, timeoutMs: number): Promise<MemberChangeOutcome> {
    const { self, status, links } = this.#deps;
    const leader = status().believedLeader;
    if (leader === self) return this.#lead(change);
    if (!links.isConnected(leader)) return { kind: 'notLeader' };
    const id = randomInt(2 ** 47);
    const { promise, resolve } = Promise.withResolvers<MemberChangeOutcome>();
    const timer = setTimeout(() => resolve({ kind: 'unknown' }), timeoutMs);
    this.#waiting.set(id, resolve);
    links.sendCall(leader, { id, change });
    const outcome = await promise;
    clearTimeout(timer);
    this.#waiting.delete(id);
    return outcome;
  }

  async #lead(change: ConfigurationChange): Promise<MemberChangeOutcome> {
    const { self, status, stepDown, reconfiguring } = this.#deps;
    if (change.kind === 'remove' && change.memberSlot === self) await stepDown();
    if (status().role !== 'leader') return { kind: 'notLeader' };
    const { outcome, refusal, reason, configuration } = await reconfiguring.change(change, DECIDED_WITHIN_MS);
    if (outcome === 'changed') return { kind: 'changed', members: configuration.members };
    return outcome === 'unknown' ? { kind: 'unknown' } : { kind: 'refused', refusal: refusal ?? 'unknown', reason };
  }
}
