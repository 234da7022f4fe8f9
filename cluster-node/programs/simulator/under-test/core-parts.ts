/** The real parts that the core's classes share, for testing one class alone. Time is `out.nowMs`. */
import type { MemberSlot } from '../../../shared/contract/cluster/ballot.ts';
import type { Heartbeat } from '../../../shared/contract/cluster/peer.ts';
import { AdaptiveElectionTimeout } from '../../../paxos/delays.ts';
import type { PaxosCoreOptions } from '../../../paxos/interface.ts';
import { PaxosCoreMembership } from '../../../paxos/membership.ts';
import { EffectOutbox } from '../../../paxos/outbox.ts';
import { type PeerState, PeerTracker } from '../../../paxos/peers.ts';
import { ReplicaLog } from '../../../paxos/replica-log.ts';
import { PAXOS_RULES as rules } from '../../../paxos/rules.ts';
import { heartbeat, OPTIONS } from './lone-core.ts';

export function coreParts(given: Partial<PaxosCoreOptions> = {}) {
  const options = { ...OPTIONS, ...given };
  const out = new EffectOutbox(rules, 0);
  out.begin(1000);
  const membership = new PaxosCoreMembership(options.self, options.configuration, rules);
  const delays = new AdaptiveElectionTimeout(options.electionTimeoutMs);
  const peers = new PeerTracker({ membership, rules, delays, heartbeatMs: options.heartbeatMs });
  /** The member's heartbeat arrives now. */
  const hear = (member: MemberSlot, view: Partial<Heartbeat> = {}): PeerState => {
    const peer = peers.meet(member, out.nowMs);
    peers.onHeartbeat(peer, heartbeat(view), out.nowMs);
    return peer;
  };
  /** The member's reply to a heartbeat of this node arrives now. */
  const reply = (member: MemberSlot, sequence = peers.sequence): void => {
    const message = { kind: 'heartbeatReply', sequence, promised: 0, decidedUpTo: 0, confirms: false } as const;
    peers.onReply(peers.meet(member, out.nowMs), message, out.nowMs);
  };
  const connect = (member: MemberSlot, view: Partial<Heartbeat> = {}): PeerState => {
    reply(member);
    return hear(member, view);
  };
  return { options, rules, out, membership, delays, peers, log: new ReplicaLog(null), hear, reply, connect };
}
