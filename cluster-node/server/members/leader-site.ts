/**
 * Brings leadership to the preferred site with ordinary hand-overs. The core knows nothing of sites, so no election waits
 * for one. Only a leader outside the site hands over, and only if no voter that it hears objects. Every node keeps its own
 * reasons, so a node that restarts forgets nothing for the cluster. Has no clock and does no I/O.
 */
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import { votersOf } from '../../shared/contract/cluster/configuration.ts';
import type {
  LeaderSiteCall,
  SiteAnnouncement,
  LeaderSiteObstacle,
  LeaderSiteReport,
} from '../../shared/contract/cluster/leader-site.ts';
import type { NodeHealth } from '../../shared/contract/cluster/peer.ts';
import { leaderHandoverReason } from '../../paxos/health-comparison.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import { LeaderSiteBackoff } from './site-backoff.ts';

/** In election timeouts: how long an announcement is valid, and how long a hand-over may take. */
const NOTE_LASTS = 3;
const HAND_OVER_LASTS = 5;

export interface LeaderSitePolicyDeps {
  readonly self: MemberSlot;
  readonly site: string;
  readonly isInSite: boolean;
  readonly electionTimeoutMs: number;
  readonly status: () => PaxosCoreStatus;
  /** `hasFault`: a fault is injected. `isStrained`: the node is short of memory, or stopping. */
  readonly condition: () => { readonly health: NodeHealth; readonly hasFault: boolean; readonly isStrained: boolean };
  readonly send: (to: MemberSlot, call: LeaderSiteCall) => void;
  readonly handOver: (target: MemberSlot) => void;
}

export class LeaderSitePolicy {
  readonly #deps: LeaderSitePolicyDeps;
  readonly #patience: LeaderSiteBackoff;
  /** The last announcement of each member, and this node's own. */
  readonly #notes = new Map<MemberSlot, { readonly note: SiteAnnouncement; readonly atMs: number }>();
  /** The leader that an operator chose. The choice holds at least until `untilMs`, and after that until another node leads. */
  #chosen: { readonly member: MemberSlot; readonly untilMs: number } | null = null;
  #heldUntilMs = 0;
  #handingOverUntilMs = 0;
  #round: { readonly atMs: number; readonly decidedUpTo: Slot } = { atMs: Number.NEGATIVE_INFINITY, decidedUpTo: 0 };
  #obstacle: LeaderSiteObstacle | undefined;

  constructor(deps: LeaderSitePolicyDeps) {
    this.#deps = deps;
    this.#patience = new LeaderSiteBackoff(deps.electionTimeoutMs);
  }

  report(): LeaderSiteReport {
    const { site, isInSite } = this.#deps;
    return { site, isInSite, ...(this.#obstacle && { obstacle: this.#obstacle }) };
  }

  /** Based on the member's last announcement. */
  isInSite(member: MemberSlot): boolean {
    const note = this.#notes.get(member)?.note;
    return note?.site === this.#deps.site && note.isInSite;
  }

  /** Objects to hand-overs for this long. */
  hold(ms: number, nowMs: number): void {
    this.#heldUntilMs = Math.max(this.#heldUntilMs, nowMs + ms);
  }

  /** Call this before a hand-over that an operator has asked for. The member then keeps leadership while it can. */
  choose(member: MemberSlot, nowMs: number): void {
    const status = this.#deps.status();
    if (status.role === 'leader') this.#tell(status, { chosenLeader: member }, nowMs);
  }

  onCall(from: MemberSlot, call: LeaderSiteCall, nowMs: number): void {
    if ('siteNote' in call) this.#notes.set(from, { note: call.siteNote, atMs: nowMs });
    else this.#chosen = { member: call.chosenLeader, untilMs: nowMs + HAND_OVER_LASTS * this.#deps.electionTimeoutMs };
  }

  /** Call this once in each heartbeat interval. */
  tick(nowMs: number): void {
    const { self, site, isInSite, electionTimeoutMs, condition, handOver } = this.#deps;
    const status = this.#deps.status();
    const hears = this.#heardIn(status);
    this.#patience.see(`${status.configuration.configId} ${status.leaderBallot} ${hears.join()}`, nowMs);
    if (status.believedLeader !== 0) this.#onLeader(status.believedLeader, nowMs);
    if (nowMs - this.#round.atMs < electionTimeoutMs) return;

    const { health, hasFault, isStrained } = condition();
    const siteNote: SiteAnnouncement = {
      site,
      isInSite,
      isFit: !isStrained && status.behind === null && status.faultySlots === 0,
      isLeaderChosen: this.#chosen !== null,
      isHeld: hasFault || nowMs < this.#heldUntilMs,
      needsCalmMs: this.#patience.needsCalmMs(nowMs),
      hears,
      health,
    };
    this.#tell(status, { siteNote }, nowMs);
    const isOutside = status.role === 'leader' && status.believedLeader === self && !isInSite;
    const isFree = status.transferTarget === 0 && nowMs >= this.#handingOverUntilMs;
    const next = isOutside && isFree ? this.#successor(status, hears, nowMs) : undefined;
    this.#round = { atMs: nowMs, decidedUpTo: status.decidedUpTo };
    this.#obstacle = typeof next === 'number' ? undefined : next;
    if (typeof next !== 'number') return;
    // Count the site as leading already, so that a failed hand-over, which also delays writes, increases the back-off.
    this.#patience.onLeaderInSite(nowMs);
    this.#handingOverUntilMs = nowMs + HAND_OVER_LASTS * electionTimeoutMs;
    handOver(next);
  }

  #tell({ configuration }: PaxosCoreStatus, call: LeaderSiteCall, nowMs: number): void {
    const { self, send } = this.#deps;
    this.onCall(self, call, nowMs);
    for (const { memberSlot } of configuration.members) if (memberSlot !== self) send(memberSlot, call);
  }

  #heardIn({ peers, configuration }: PaxosCoreStatus): MemberSlot[] {
    const { self, electionTimeoutMs } = this.#deps;
    const isHeard = (voter: MemberSlot) =>
      peers.some(
        ({ member, heardMsAgo }) => member === voter && heardMsAgo !== null && heardMsAgo <= electionTimeoutMs,
      );
    return votersOf(configuration).filter((voter) => voter === self || isHeard(voter));
  }

  #onLeader(leader: MemberSlot, nowMs: number): void {
    if (this.#chosen !== null && this.#chosen.member !== leader && nowMs >= this.#chosen.untilMs) this.#chosen = null;
    if (this.isInSite(leader)) this.#patience.onLeaderInSite(nowMs);
    else if (nowMs >= this.#handingOverUntilMs) {
      const isHeld = [...this.#notes.keys()].some((member) => this.#freshNote(member, nowMs)?.isHeld);
      this.#patience.onLeaderElsewhere(isHeld || this.#chosen?.member === leader, nowMs);
    }
  }

  #freshNote(member: MemberSlot, nowMs: number): SiteAnnouncement | undefined {
    const last = this.#notes.get(member);
    return last && nowMs - last.atMs <= NOTE_LASTS * this.#deps.electionTimeoutMs ? last.note : undefined;
  }

  #successor(status: PaxosCoreStatus, hears: readonly MemberSlot[], nowMs: number): MemberSlot | LeaderSiteObstacle {
    const notes = hears.flatMap((member) => this.#freshNote(member, nowMs) ?? []);
    if (notes.some(({ isLeaderChosen }) => isLeaderChosen)) return { kind: 'chosen' };
    if (notes.some(({ isHeld }) => isHeld)) return { kind: 'held' };
    const candidate = status.peers.find(({ member, decidedUpTo }) => {
      const note = this.#freshNote(member, nowMs);
      if (!hears.includes(member) || !this.isInSite(member) || !note?.isFit) return false;
      const hearsAsMany = hears.every((voter) => note.hears.includes(voter));
      const isHeardByAll = notes.every((other) => other.hears.includes(member));
      // Skip a slow candidate, because the core would make it hand over again.
      const isSlow = notes.some((other) => leaderHandoverReason(note.health, other.health) !== null);
      return hearsAsMany && isHeardByAll && !isSlow && decidedUpTo >= this.#round.decidedUpTo;
    });
    if (candidate === undefined) return { kind: 'noCandidate' };
    const needsCalmMs = Math.max(...notes.map((note) => note.needsCalmMs));
    return needsCalmMs > 0 ? { kind: 'unsteady', needsCalmMs } : candidate.member;
  }
}
