import { expect, it } from 'vitest';
import { findTargetNodes } from './targets.ts';

const nodes = [1, 2, 3, 4, 5].map((slot) => ({
  nodeId: `n-${slot}`,
  name: `node-${slot}`,
  memberSlot: slot,
  standing: 'voter' as const,
  labels: slot < 5 ? { rack: `r${Math.ceil(slot / 2)}` } : undefined,
}));

function find(text: string, down: readonly number[]) {
  const found = findTargetNodes(text, {
    nodes,
    leader: 2,
    runs: ({ memberSlot }) => !down.includes(memberSlot),
    pick: (choices) => choices[0]!,
  });
  return typeof found === 'string' ? found : found.map(({ memberSlot }) => memberSlot);
}

it.each<[string, number[], unknown]>([
  ['leader, node-2, n-5', [], [2, 5]],
  ['follower,follower', [1], [3, 4]],
  ['LEADER, Follower, NODE-5', [], [2, 1, 5]],
  ['minority', [], [1, 3]],
  ['majority', [], [2, 1, 3]],
  ['all', [4], [1, 2, 3, 5]],
  ['leader', [2], 'no leader is known'],
  ['majority', [1, 3, 4], 'too few nodes are running for a majority of 3'],
  ['Rack=R2, leader', [4], [3, 4, 2]],
  ['rack=r9', [], 'no node has the label "rack=r9"; labels are rack=r1, rack=r2'],
  ['lader', [], expect.stringContaining('there is no node "lader"')],
])('the fault target "%s" resolves to the right nodes or an error while %j are down', (text, down, expected) => {
  expect(find(text, down)).toEqual(expected);
});
