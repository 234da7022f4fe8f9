import { describe, expect, it } from 'vitest';
import {
  entries,
  establishedLeader,
  heartbeat,
  HIGH,
  LoneCore,
  LOW,
  MID,
  range,
  requestId,
  voters,
} from '../programs/simulator/under-test/lone-core.ts';

const read = (node: LoneCore, sequence = 1) => node.give({ kind: 'read', request: requestId(sequence) });
const answer = (readSlot: number | null, request = requestId(1)) =>
  ({ kind: 'readIndexReply', request, readSlot }) as const;
const LEADING = { believedLeader: 2, leaderBallot: LOW };

describe('a linearizable read at the leader', () => {
  it('waits for a heartbeat round that began after it, which later reads share', () => {
    const node = new LoneCore({ decidedUpTo: 4 }).establish();
    node.reply(2);
    const effects = [1, 2, 3].map((sequence) => read(node, sequence));
    expect(effects.map(({ all }) => all.length)).toEqual([2, 0, 0]);
    expect(node.reply(2).of('readReady')).toMatchObject([{ request: requestId(1), readSlot: 5 }]);
    expect(node.reply(2).of('readReady')).toHaveLength(2);
    expect(node.status.pendingRequests).toBe(0);
  });

  it.for<[string, (node: LoneCore) => unknown]>([
    ['an earlier round', (node) => node.reply(3, { sequence: node.round - 1 })],
    ['a round from before a restart', (node) => node.reply(3, { sequence: node.round + 1 })],
    ['an earlier ballot', (node) => node.reply(3, { promised: LOW })],
    [
      'this round under an earlier ballot, and the reverse',
      (node) => [node.reply(3, { promised: LOW }), node.reply(3, { sequence: 1 })],
    ],
    ['a heartbeat that named another ballot', (node) => node.reply(3, { confirms: false })],
    ['the same member', (node) => node.reply(2)],
    ['a stranger', (node) => node.reply(9)],
  ])('is not confirmed by a reply of %s', ([, reply]) => {
    const node = new LoneCore({ promised: MID }, { configuration: voters(5) }).lead();
    read(node);
    node.reply(2);
    reply(node);
    expect(node.status.pendingRequests).toBe(1);
    expect(node.reply(4).of('readReady')).toHaveLength(1);
  });

  it('waits for every slot that an earlier leader may have acknowledged', () => {
    const node = new LoneCore({ decidedUpTo: 4, accepted: entries(5, 6, LOW) }, { maxBatchBytes: 1 }).lead();
    read(node);
    node.reply(2);
    node.sync();
    expect(node.accepted(2, 5).of('readReady')).toEqual([]);
    node.sync();
    expect(node.accepted(2, 6).of('readReady')).toEqual([]);
    node.sync();
    expect(node.accepted(2, 7).of('readReady')).toMatchObject([{ readSlot: 7 }]);
  });

  it('includes slots that are decided but not yet applied, and needs no heartbeat round if the leader is the only voter', () => {
    const node = establishedLeader({ configuration: voters(1) });
    node.propose(1);
    node.sync();
    expect(read(node, 2).of('readReady')).toMatchObject([{ readSlot: 3 }]);
  });

  it('fails when leadership is lost, and is not confirmed under a later ballot', () => {
    const node = new LoneCore().lead();
    node.hear(3, { kind: 'readIndexRequest', request: requestId(1, 3), hops: 0 });
    expect(node.prepare(HIGH).sent('readIndexReply')).toMatchObject([{ to: 3, readSlot: null }]);
    expect(node.campaign().promise(2).sent('readIndexReply')).toEqual([]);
    expect(node.reply(2).sent('readIndexReply')).toEqual([]);
  });
});

describe('a follower that takes part in linearizable reads', () => {
  it.for([
    [3, MID, true],
    [3, LOW, false],
    [3, HIGH, false],
    [2, MID, false],
  ] as const)(
    'confirms only the leader of its promised ballot: member %i, ballot %i',
    ([believedLeader, leaderBallot, confirms]) => {
      const effects = new LoneCore({ promised: MID }).hear(3, heartbeat({ sequence: 7, believedLeader, leaderBallot }));
      expect(effects.sent('heartbeatReply')).toMatchObject([{ sequence: 7, promised: MID, confirms }]);
    },
  );

  it('accepts a read index only once, and only for the same request and the same run of its process', () => {
    const node = new LoneCore();
    read(node);
    for (const other of [answer(null), answer(3, requestId(2)), answer(3, { ...requestId(1), boot: 2 })])
      expect(node.hear(2, other).all).toEqual([]);
    expect(node.hear(2, answer(3, requestId(1, 3))).all).toMatchObject([{ kind: 'send', to: 3 }]);
    expect(node.hear(2, answer(5)).all).toEqual([{ kind: 'readReady', request: requestId(1), readSlot: 5 }]);
    expect(node.hear(2, answer(5)).all).toEqual([]);
  });

  it('repeats a read index request to a connected leader once per election timeout, however long the answer takes', () => {
    const node = new LoneCore();
    node.run(10, [2], LEADING);
    read(node);
    expect(node.run(3000, [2], LEADING).sent('readIndexRequest')).toHaveLength(6);
    node.hear(2, answer(null));
    expect(node.run(50).sent('readIndexRequest')).toHaveLength(1);
  });

  it('sends only as many read index requests as its send window allows', () => {
    const node = new LoneCore({}, { maxBatchBytes: 64 });
    for (const sequence of range(1, 40)) read(node, sequence);
    expect(node.run(10, [2], LEADING).sent('readIndexRequest')).toHaveLength(32);
    node.hear(2, answer(0));
    node.hear(2, answer(null, requestId(20)));
    expect(
      node
        .run(50)
        .sent('readIndexRequest')
        .map(({ request }) => request.sequence),
    ).toEqual([20, 33]);
    expect(node.accept(HIGH, []).sent('readIndexRequest')).toHaveLength(32);
  });
});
