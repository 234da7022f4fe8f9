import { describe, expect, it } from 'vitest';
import { encodeBarrier } from '../shared/contract/cluster/barrier.ts';
import {
  entry,
  establishedLeader,
  HIGH,
  LoneCore,
  LOW,
  range,
  requestId,
  voters,
} from '../programs/simulator/under-test/lone-core.ts';

const LEADING = { believedLeader: 2, leaderBallot: LOW };
const value = Buffer.from('x');
const BARRIER_BYTES = encodeBarrier({ generationKey: 0, ballot: LOW }).length;

function follower(options = {}) {
  const node = new LoneCore({}, options);
  node.run(10, [2], LEADING);
  return node;
}

describe.for([
  ['propose', 'forward', 'forwardRefused'],
  ['read', 'readIndexRequest', 'readIndexReply'],
] as const)("a client's request to %s, on its way to the leader,", ([kind, sent, refusal]) => {
  it('is refused when too many wait, or after four election timeouts without a leader', () => {
    const node = new LoneCore({}, { maxUndecidedSlots: 2 });
    node.run(10);
    const effects = [1, 2, 3].flatMap((sequence) => node.give({ kind, request: requestId(sequence), value }).all);
    expect(effects).toEqual([{ kind: 'refuse', request: requestId(3), reason: 'busy' }]);
    node.give({ kind: 'abandon', request: requestId(2) });
    expect(node.run(1990).of('refuse')).toEqual([]);
    expect(node.run(10).of('refuse')).toMatchObject([{ request: requestId(1), reason: 'noLeader' }]);
    expect(node.run(100, [2], LEADING).sent(sent)).toEqual([]);
  });

  it('is relayed between nodes at most twice, and never back to its sender', () => {
    const relay = (node: LoneCore, from: number, hops: number) =>
      node.hear(from, { kind: sent, request: requestId(1, 3), value, hops }).all;
    expect(relay(follower(), 3, 1)).toMatchObject([{ to: 2, message: { kind: sent, hops: 2 } }]);
    expect([...relay(follower(), 3, 2), ...relay(follower(), 2, 0), ...relay(new LoneCore(), 3, 0)]).toMatchObject(
      [3, 2, 3].map((to) => ({ to, message: { kind: refusal } })),
    );
  });

  it('tries one peer after another as a relay', () => {
    const node = new LoneCore({}, { configuration: voters(5) });
    node.run(10, [3, 4, 5], LEADING);
    const effects = [node.give({ kind, request: requestId(1), value }), node.run(500, [3, 4, 5], LEADING)];
    expect(effects.flatMap((one) => one.sent(sent))).toMatchObject([{ to: 4 }, { to: 5 }]);
  });
});

describe("a client's write on its way to the leader", () => {
  it('is never refused once it may have reached a leader', () => {
    for (const node of [follower(), establishedLeader()]) {
      node.propose(1);
      expect(node.hear(2, { kind: 'forwardRefused', request: requestId(1), reason: 'busy' }).all).toEqual([]);
      expect(node.run(3000).of('refuse')).toEqual([]);
      expect(node.accept(HIGH, []).sent('forward')).toHaveLength(1);
    }
  });

  it('waits for a leader as long as its client asks', () => {
    const node = new LoneCore();
    node.give({ kind: 'propose', request: requestId(1), value, waitMs: 3010 });
    expect([node.run(3000), node.run(10)].map((effects) => effects.of('refuse').length)).toEqual([0, 1]);
  });

  it('is forwarded again after one election timeout, then after two, and soon after a refusal', () => {
    const node = follower();
    node.propose(1);
    const sentIn = (ms: number) => node.run(ms, [2], LEADING).sent('forward').length;
    const refuse = (request: ReturnType<typeof requestId>) =>
      node.hear(2, { kind: 'forwardRefused', request, reason: 'busy' }).all;
    expect([requestId(1, 3), requestId(2), { ...requestId(1), boot: 2 }].flatMap(refuse)).toMatchObject([{ to: 3 }]);
    expect([490, 10, 990, 20].map(sentIn)).toEqual([0, 1, 0, 1]);
    refuse(requestId(1));
    expect([40, 50].map(sentIn)).toEqual([0, 1]);
  });

  it('is proposed once by a leader, which relays it after it is deposed', () => {
    const node = establishedLeader();
    expect(node.propose(1).written).toEqual(['p1']);
    node.sync();
    expect(node.run(1100, [3]).written).toEqual([]);
    node.prepare(HIGH);
    expect(node.run(100, [3], LEADING).sent('forward')).toMatchObject([{ to: 3 }]);
  });

  it.for(['', 'x', 'prefix'])('is found in the log by its bytes, not its checksum alone (prefix %j)', (start) => {
    const node = follower();
    const [first, second] = [entry(1, LOW, `${start}buckeroo`), entry(2, LOW, `${start}plumless`)];
    expect(first.digest).toBe(second.digest);
    node.propose(1, `${start}plumless`);
    node.propose(2, `${start}buckeroo`);
    node.catchUp(2, [first]);
    expect(node.accept(HIGH, []).sent('forward')).toMatchObject([{ request: requestId(1) }]);
    node.catchUp(2, [second]);
    expect(node.status.pendingRequests).toBe(0);
  });

  it.for([
    { syncMs: 1, inFlight: 1 },
    { syncMs: 300, inFlight: 2 },
  ])(
    'that takes 600 ms widens the send window only if disks explain that (sync: $syncMs ms)',
    ({ syncMs, inFlight }) => {
      const node = follower({ maxBatchBytes: 16_384 });
      const health = { syncMs, loopLagMs: 0, isDiskFull: false };
      const large = (sequence: number) => `${sequence}`.repeat(2000);
      for (const sequence of range(1, 5)) node.propose(sequence, large(sequence));
      node.run(600, [2], { ...LEADING, health });
      expect(node.catchUp(2, [entry(1, LOW, large(1))]).sent('forward')).toHaveLength(inFlight);
    },
  );

  it('waits in order for room in the send window, and is not sent once it is abandoned', () => {
    const node = follower({ maxBatchBytes: 64 });
    const large = (sequence: number) => `${sequence}`.repeat(2000);
    expect(range(1, 5).flatMap((sequence) => node.propose(sequence, large(sequence)).sent('forward'))).toHaveLength(1);
    expect(node.run(2500, [2], LEADING).of('refuse')).toEqual([]);
    node.give({ kind: 'abandon', request: requestId(2) });
    expect(node.catchUp(2, [entry(1, LOW, large(1))]).sent('forward')).toMatchObject([{ request: requestId(3) }]);
    expect(node.accept(HIGH, []).sent('forward')).toMatchObject([{ request: requestId(3) }]);
    node.give({ kind: 'abandon', request: requestId(3) });
    expect(node.run(50).sent('forward')).toMatchObject([{ request: requestId(4) }]);
  });

  it.for([{ maxUndecidedSlots: 3 }, { maxUndecidedBytes: 4 + BARRIER_BYTES }])(
    'is refused by a leader that has reached the limit %j',
    (limit) => {
      const node = new LoneCore({ accepted: [entry(1, LOW)] }, limit).lead();
      const forward = (text: string) =>
        node
          .hear(2, { kind: 'forward', request: requestId(1, 2), value: Buffer.from(text), hops: 0 })
          .sent('forwardRefused');
      expect(['v1', 'v2', 'v2', 'v3'].map(forward)).toMatchObject([[], [], [], [{ to: 2, reason: 'busy' }]]);
      node.give({ kind: 'propose', request: requestId(1), value, waitMs: 9000 });
      expect(node.run(2000, [2]).of('refuse')).toMatchObject([{ reason: 'busy' }]);
      for (const upTo of [1, 2, 3]) for (const member of [2, 3]) node.accepted(member, upTo);
      for (const text of ['v2', 'v3']) forward(text);
      expect(node.status.undecidedSlots).toBe(2);
    },
  );

  it("cannot change the cluster's membership", () => {
    const forward = {
      kind: 'forward',
      request: requestId(1, 2),
      value: entry(1, LOW, voters(1, 2)).value,
      hops: 0,
    } as const;
    expect(new LoneCore().lead().hear(2, forward).all).toEqual([]);
  });
});
