import { expect, it } from 'vitest';
import { firstConfiguration } from '../shared/contract/cluster/configuration.ts';
import { exampleMember } from '../programs/simulator/example-member.ts';
import { PeerResponseSizeLimiter } from './answer-sizes.ts';
import { AdaptiveElectionTimeout } from './delays.ts';
import { PaxosCoreMembership } from './membership.ts';
import { type PeerState, PeerTracker } from './peers.ts';
import { PAXOS_RULES } from './rules.ts';

const HEARTBEAT_MS = 50;

/** The size in KiB of the sixth answer to a member with these heartbeat round trips, if each answer takes `tookMs`. */
function sizeAfter(roundTripsMs: readonly number[], tookMs: number): number {
  const membership = new PaxosCoreMembership(1, firstConfiguration([1, 2].map(exampleMember)), PAXOS_RULES);
  const peers = new PeerTracker({
    membership,
    rules: PAXOS_RULES,
    heartbeatMs: 50,
    delays: new AdaptiveElectionTimeout(300),
  });
  for (const [round, roundTripMs] of roundTripsMs.entries()) {
    const sequence = peers.nextRound(round * HEARTBEAT_MS);
    const reply = {
      kind: 'heartbeatReply',
      sequence,
      promised: 0,
      confirms: false,
      decidedUpTo: 0,
    } as const;
    peers.onReply(peers.get(2) as PeerState, reply, round * HEARTBEAT_MS + roundTripMs);
  }
  const sizes = new PeerResponseSizeLimiter({ maxBatchBytes: 1024, heartbeatMs: HEARTBEAT_MS, peers }, 1);
  return [1, 2, 3, 4, 5, 6].map((slot) => sizes.next(2, slot, slot * tookMs)).at(-1) as number;
}

it.each([
  { link: 'a near, fast link', roundTripsMs: [1, 1, 1], tookMs: 20, size: 1024 },
  { link: 'a distant, fast link', roundTripsMs: [110, 110, 110], tookMs: 130, size: 1024 },
  { link: 'a near link with a queue', roundTripsMs: [1, 110, 110], tookMs: 130, size: 64 },
  { link: 'a distant, slow link', roundTripsMs: [110, 110, 110], tookMs: 190, size: 64 },
])('catch-up responses settle at $size KiB over $link', ({ roundTripsMs, tookMs, size }) => {
  expect(sizeAfter(roundTripsMs, tookMs)).toBe(size);
});

it.each([
  { member: 'is busy', unansweredMs: 0, slots: [1, 2, 3], size: 256 },
  { member: 'sends heartbeats but receives none', unansweredMs: 120, slots: [1, 2, 3], size: 64 },
  { member: 'repeats its request', unansweredMs: 0, slots: [1, 1, 1], size: 64 },
])('catch-up responses are $size KiB for a late member that $member', ({ unansweredMs, slots, size }) => {
  const peer = { latencyMs: 1, repliedAtMs: 0, heartbeatAtMs: unansweredMs } as PeerState;
  const sizes = new PeerResponseSizeLimiter(
    { maxBatchBytes: 1024, heartbeatMs: HEARTBEAT_MS, peers: { get: () => peer } },
    1,
  );
  expect(slots.map((slot, at) => sizes.next(2, slot, at * 150)).at(-1)).toBe(size);
});
