/** Runs a node's `LeaderSite` in real time. Without a preferred site it does nothing. */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { LeaderSiteCall, LeaderSiteReport } from '../../shared/contract/cluster/leader-site.ts';
import type { NodeConfig } from '../../shared/contract/cluster/node-config.ts';
import type { NodeHealth } from '../../shared/contract/cluster/peer.ts';
import { UNMEASURED_HEALTH } from '../../paxos/health-comparison.ts';
import type { EventLog } from '../events/event-log.ts';
import type { Handover } from './handover.ts';
import { LeaderSite, type LeaderSiteParts } from './leader-site.ts';

export interface LeaderPlacementParts extends Pick<LeaderSiteParts, 'self' | 'status' | 'send'> {
  readonly config: NodeConfig;
  readonly handover: Handover;
  readonly eventLog: Pick<EventLog, 'record'>;
  readonly nameOf: (member: MemberSlot) => string;
  readonly hasFault: () => boolean;
  readonly isStrained: () => boolean;
}

export class LeaderPlacement {
  /** This node's own figures. */
  health: NodeHealth = UNMEASURED_HEALTH;
  readonly #site: LeaderSite | undefined;
  readonly #heartbeatMs: number;
  #tickedAtMs = 0;

  constructor(parts: LeaderPlacementParts) {
    const { leaderSite: site, isInLeaderSite: isInSite = false, heartbeatMs, electionTimeoutMs } = parts.config;
    this.#heartbeatMs = heartbeatMs;
    if (site === undefined) return;
    this.#site = new LeaderSite({
      ...parts,
      site,
      isInSite,
      electionTimeoutMs,
      condition: () => ({ health: this.health, hasFault: parts.hasFault(), isStrained: parts.isStrained() }),
      handOver: (target) => {
        const text = `is transferring leadership to ${parts.nameOf(target)}: the cluster prefers site ${site}`;
        parts.eventLog.record({ kind: 'handingOver', memberSlot: target, text });
        void parts.handover.to(target, 2 * electionTimeoutMs);
      },
    });
  }

  tick(nowMs: number): void {
    if (nowMs - this.#tickedAtMs < this.#heartbeatMs) return;
    this.#tickedAtMs = nowMs;
    this.#site?.tick(nowMs);
  }

  onCall(from: MemberSlot, call: LeaderSiteCall): void {
    this.#site?.onCall(from, call, performance.now());
  }

  choose(member: MemberSlot): void {
    this.#site?.choose(member, performance.now());
  }

  hold(ms: number): void {
    this.#site?.hold(ms, performance.now());
  }

  isInSite(member: MemberSlot): boolean {
    return this.#site?.isInSite(member) ?? false;
  }

  report(): LeaderSiteReport | undefined {
    return this.#site?.report();
  }
}
