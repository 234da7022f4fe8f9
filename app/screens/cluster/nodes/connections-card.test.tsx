import { expect, test } from 'vitest';
import type { NodeView } from '../../../../electron/contract/model/model.ts';
import { peerLinkOf } from './connections-card.tsx';

const node = (memberSlot: number, peer: { memberSlot: number; heardMsAgo: number }) =>
  ({
    memberSlot,
    hears: peer.heardMsAgo < 1000 ? [peer.memberSlot] : [],
    sample: { peers: [{ ...peer, roundTripMs: null }] },
  }) as unknown as NodeView;

test("the table of a node's peer connections marks a link that is cut from node-1 to node-2 in that direction only", () => {
  const [first, second] = [node(1, { memberSlot: 2, heardMsAgo: 20 }), node(2, { memberSlot: 1, heardMsAgo: 9000 })];
  expect(peerLinkOf(first, second, true).text).toMatch(/^✕/);
  expect(peerLinkOf(second, first, true).text).toBe('connected');
});
