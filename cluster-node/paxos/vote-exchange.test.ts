import { expect, it } from 'vitest';
import { DistantCluster, ONE_WAY_MS } from '../programs/simulator/under-test/distant-cluster.ts';
import { nextBallot } from '../shared/contract/cluster/ballot.ts';

const [LEADER, INVITEE, NO_VOTER] = [1, 2, 9];

it.for([
  { vote: "the leader's vote", from: LEADER, isLater: false, decides: true },
  { vote: 'a vote under a later ballot', from: LEADER, isLater: true, decides: false },
  { vote: 'the vote of a node that is no voter', from: NO_VOTER, isLater: false, decides: false },
])('a follower that counts votes decides a slot on its own vote and $vote: $decides', ({ from, isLater, decides }) => {
  const cluster = new DistantCluster({ voters: 3, watched: [INVITEE] });
  cluster.hanging.add(LEADER);
  const text = cluster.write(LEADER);
  cluster.run(ONE_WAY_MS);
  const { promised, acceptedUpTo } = cluster.status(INVITEE);
  const ballot = isLater ? nextBallot(promised, LEADER) : promised;
  const message = { kind: 'accepted', ballot, durableUpTo: acceptedUpTo, receivedUpTo: acceptedUpTo } as const;
  cluster.give(INVITEE, { kind: 'message', from, message });
  expect(cluster.delivered(INVITEE).includes(text)).toBe(decides);
});
