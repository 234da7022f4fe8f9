/** Runs a node's `LeaderSitePolicy` in real time. Without a preferred site it does nothing. */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { LeaderSiteCall, LeaderSiteReport } from '../../shared/contract/cluster/leader-site.ts';
import type { NodeConfig } from '../../shared/contract/cluster/node-config.ts';
import type { NodeHealth } from '../../shared/contract/cluster/peer.ts';
import { UNMEASURED_HEALTH } from '../../paxos/health-comparison.ts';
import type { NodeEventLog } from '../events/event-log.ts';
import type { LeaderHandover } from './handover.ts';
import { LeaderSitePolicy, type LeaderSitePolicyDeps } from './leader-site.ts';

export interface LeaderPlacementDeps extends Pick<LeaderSitePolicyDeps, 'self' | 'status' | 'send'> {
  readonly config: NodeConfig;
  readonly handover: LeaderHandover;
  readonly eventLog: Pick<NodeEventLog, 'record'>;
  readonly nameOf: (member: MemberSlot) => string;
  readonly hasFault: () => boolean;
  readonly isStrained: () => boolean;
}

export class LeaderPlacement {
  /** This node's own figures. */
  health: NodeHealth = UNMEASURED_HEALTH;
  readonly #site: LeaderSitePolicy | undefined;
  readonly #heartbeatMs: number;
  #tickedAtMs = 0;

  constructor(deps: LeaderPlacementDeps) {
    const { leaderSite: site, isInLeaderSite: isInSite = false, heartbeatMs, electionTimeoutMs } = deps.config;
    this.#heartbeatMs = heartbeatMs;
    if (site === undefined) return;
    this.#site = new LeaderSitePolicy({
      ...deps,
      site,
      isInSite,
      electionTimeoutMs,
      condition: () => ({ health: this.health, hasFault: deps.hasFault(), isStrained: deps.isStrained() }),
      handOver: (target) => {
        const text = `is transferring leadership to ${deps.nameOf(target)}: the cluster prefers site ${site}`;
        deps.eventLog.record({ kind: 'handingOver', memberSlot: target, text });
        void deps.handover.to(target, 2 * electionTimeoutMs);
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
