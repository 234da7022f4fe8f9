import { expect, it } from 'vitest';
import { establishedLeader, HIGH, LoneCore, requestId } from '../programs/simulator/under-test/lone-core.ts';

const reserve = (node: LoneCore, sequence: number) => node.give({ kind: 'reserve', request: requestId(sequence) });
const fill = (node: LoneCore, sequence: number) =>
  node.give({ kind: 'fill', request: requestId(sequence), value: Buffer.from(`r${sequence}`) });

it('a write that reserves a log slot at the leader is given it once all earlier slots are applied, and no later proposal overtakes it', () => {
  const node = establishedLeader();
  node.propose(1);
  const waiting = [
    reserve(node, 2),
    node.propose(3),
    reserve(node, 4),
    node.sync(),
    node.accepted(2, 3),
    fill(node, 2),
  ];
  expect(waiting.flatMap((step) => [...step.of('slotReserved'), ...step.written])).toEqual([]);
  expect(node.give({ kind: 'applied', upTo: 3 }).of('slotReserved')).toMatchObject([
    { request: requestId(2), slot: 4 },
  ]);
  expect(fill(node, 4).all).toEqual([]);
  expect(fill(node, 2).written).toEqual(['r2', 'p3']);
  node.sync();
  node.accepted(2, 5);
  expect(node.give({ kind: 'applied', upTo: 5 }).of('slotReserved')).toMatchObject([
    { request: requestId(4), slot: 6 },
  ]);
});

it('a follower refuses to reserve a log slot for a write, which only a leader can do', () => {
  expect(reserve(new LoneCore(), 1).of('refuse')).toMatchObject([{ reason: 'noLeader' }]);
});

it('a deposed leader never forwards the value built for a reserved log slot to the next leader, whose state may differ', () => {
  const node = establishedLeader();
  reserve(node, 1);
  expect(fill(node, 1).written).toEqual(['r1']);
  reserve(node, 2);
  const deposed = node.accept(HIGH, []);
  expect(deposed.of('lost')).toMatchObject([{ request: requestId(1) }]);
  expect(deposed.of('refuse')).toMatchObject([{ request: requestId(2) }]);
  const later = node.run(2000, [2], { believedLeader: 2, leaderBallot: HIGH });
  expect([...deposed.sent('forward'), ...later.sent('forward')]).toEqual([]);
});

it('a re-elected leader drops the value for a log slot that was reserved during its earlier leadership', () => {
  const node = establishedLeader();
  reserve(node, 1);
  node.prepare(HIGH);
  expect(reserve(node.establish(), 2).of('slotReserved')).toHaveLength(1);
  expect(fill(node, 1).written).toEqual([]);
});
