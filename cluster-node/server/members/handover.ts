/** Hands leadership to another member and waits for the outcome. Only one hand-over runs at a time, as in the core. */
import type { AdminResult } from '../../shared/contract/calls/admin.ts';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { votersOf } from '../../shared/contract/cluster/configuration.ts';
import type { PaxosCoreEvent, PaxosCoreStatus, PaxosCoreInput } from '../../paxos/interface.ts';

type Outcome = AdminResult<'transferLeadership'>;

export interface LeaderHandoverDeps {
  readonly self: MemberSlot;
  readonly status: () => PaxosCoreStatus;
  readonly submit: (input: PaxosCoreInput) => void;
  /** Calls back at every protocol event until the returned function is called. */
  readonly onEvent: (listener: (event: PaxosCoreEvent) => void) => () => void;
  readonly nameOf: (member: MemberSlot) => string;
}

export class LeaderHandover {
  readonly #deps: LeaderHandoverDeps;
  #inFlight: { readonly target: MemberSlot; readonly outcome: Promise<Outcome> } | null = null;

  constructor(deps: LeaderHandoverDeps) {
    this.#deps = deps;
  }

  /** Outcome of the current hand-over; null when there is none. */
  get underWay(): Promise<Outcome> | null {
    return this.#inFlight?.outcome ?? null;
  }

  /**
   * Resolves once another member leads, the attempt has failed, or the time is over (`unknown`: it may still happen).
   * During a hand-over a second hand-over is refused as `failed`, and the first continues.
   */
  async to(target: MemberSlot, timeoutMs: number): Promise<Outcome> {
    const { self, status, nameOf } = this.#deps;
    const { role, believedLeader, transferTarget } = status();
    if (role !== 'leader') {
      const reason = believedLeader === 0 ? 'this node knows of no leader' : `${nameOf(believedLeader)} is the leader`;
      return { outcome: 'notLeader', believedLeader, reason };
    }
    if (target === self)
      return { outcome: 'transferred', believedLeader: self, reason: `${nameOf(self)} is already the leader` };
    const busyWith = this.#inFlight?.target ?? transferTarget;
    if (busyWith !== 0)
      return {
        outcome: 'failed',
        believedLeader,
        reason: `a leadership transfer to ${nameOf(busyWith)} is in progress`,
      };
    const outcome = this.#follow(target, timeoutMs);
    this.#inFlight = { target, outcome };
    try {
      return await outcome;
    } finally {
      this.#inFlight = null;
    }
  }

  #follow(target: MemberSlot, timeoutMs: number): Promise<Outcome> {
    const { self, status, nameOf, onEvent, submit } = this.#deps;
    return new Promise((resolve) => {
      const finish = (outcome: Outcome['outcome'], reason: string) => {
        clearTimeout(timer);
        stopListening();
        resolve({ outcome, believedLeader: status().believedLeader, reason });
      };
      const timer = setTimeout(
        () => finish('unknown', `the outcome was still unknown after ${timeoutMs} ms; check which node is the leader`),
        timeoutMs,
      );
      const stopListening = onEvent((event) => {
        if (event.kind === 'transferFailed' && event.target === target) finish('failed', event.reason);
        if (event.kind !== 'leaderChanged' || event.leader === 0) return;
        if (event.leader === target) finish('transferred', `${nameOf(target)} is the leader`);
        else if (event.leader === self)
          finish('failed', `${nameOf(target)} did not take over; ${nameOf(self)} is the leader again`);
        else finish('failed', `${nameOf(event.leader)} became the leader instead`);
      });
      submit({ kind: 'transfer', target });
    });
  }
}

/**
 * The voter that could take over fastest: recently heard from, with free disk space, and with the most decided slots.
 * Among equals, a preferred voter. A voter in maintenance comes last. undefined: there is none.
 */
export function bestLeaderSuccessor(
  { peers, configuration }: PaxosCoreStatus,
  heardWithinMs: number,
  {
    isPreferred = () => false,
    inMaintenance,
  }: { isPreferred?: (member: MemberSlot) => boolean; inMaintenance?: MemberSlot } = {},
): MemberSlot | undefined {
  const voters = votersOf(configuration);
  const candidates = peers.filter(
    ({ member, heardMsAgo, isDiskFull }) =>
      voters.includes(member) && !isDiskFull && heardMsAgo !== null && heardMsAgo <= heardWithinMs,
  );
  candidates.sort(
    (left, right) =>
      right.decidedUpTo - left.decidedUpTo || Number(isPreferred(right.member)) - Number(isPreferred(left.member)),
  );
  return (candidates.find(({ member }) => member !== inMaintenance) ?? candidates[0])?.member;
}
