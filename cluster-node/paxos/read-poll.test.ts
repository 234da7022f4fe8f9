import { expect, it } from 'vitest';
import { DistantCluster } from '../programs/simulator/under-test/distant-cluster.ts';

const [LEADER, FOLLOWER] = [1, 2];

it('a follower that asks its peers to confirm a linearizable read ignores an answer with the same request number from before its restart', () => {
  const cluster = new DistantCluster({ voters: 3 });
  const sequence = 1;
  cluster.read(FOLLOWER, sequence);
  const { promised, decidedUpTo, configuration } = cluster.status(LEADER);
  const bounds = { configId: configuration.configId, readSlot: decidedUpTo, invitees: [] };
  const answer = { kind: 'readAnswer', promised, chosenUpTo: decidedUpTo, knownUpTo: decidedUpTo, bounds } as const;
  const readsReadyAfterAnswer = (boot: number) => {
    const request = { origin: FOLLOWER, boot, sequence };
    cluster.give(FOLLOWER, { kind: 'message', from: LEADER, message: { ...answer, request } });
    return cluster.effectsOf(FOLLOWER, 'readReady').length;
  };
  expect([readsReadyAfterAnswer(0), readsReadyAfterAnswer(1)]).toEqual([0, 1]);
});
