import { expect, test } from 'vitest';
import { PutRequest } from '../../shared/contract/etcd/rpc.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { RevisionStamper } from './stamper.ts';

const NOON = Date.UTC(2026, 0, 1, 12);
const HOUR = 3_600_000;
const put: KvOperation = { kind: 'put', request: PutRequest.create({ key: Buffer.from('a') }) };

/** The leader of three, whose clocks are wrong by these amounts. null: that member was never heard. */
function leaderWith(wrongByMs: (number | null)[], isWanted = true) {
  const node = { nowMs: 0, wrongByMs, told: [] as number[] };
  const machine = new KeyValueMachine();
  const members = [1, 2, 3].map((memberSlot) => ({
    memberSlot,
    role: 'voter' as const,
    nodeId: 'n',
    name: 'n',
    address: 'a',
    peerPort: 1,
    clientPort: 2,
  }));
  const propose = (operation: KvOperation, stamp = stamper.stamp('ann')) => {
    const sequence = machine.appliedUpTo + 1;
    const envelope = { request: { origin: 1, boot: 1, sequence }, acknowledgedBelow: sequence, stamp };
    return Promise.resolve(machine.apply(sequence, encodeCommand(envelope, operation))!.result);
  };
  const stamper: RevisionStamper = new RevisionStamper(
    {
      machine,
      members,
      self: members[0]!,
      propose: (operation) => propose(operation),
      isConnected: () => true,
    },
    {
      isWanted,
      nowMs: () => node.nowMs,
      nowUnixMs: () => NOON + node.nowMs + node.wrongByMs[0]!,
      leads: () => true,
      tell: (to) => void node.told.push(to),
    },
  );
  const pass = async (ms: number) => {
    for (const endMs = node.nowMs + ms; node.nowMs < endMs;) {
      node.nowMs += 5000;
      for (const [at, byMs] of node.wrongByMs.entries())
        if (at > 0 && byMs !== null) stamper.hear(at + 1, NOON + node.nowMs + byMs);
      stamper.tick(node.nowMs);
      for (let round = 0; round < 4; round++) await Promise.resolve();
    }
  };
  const errorMs = () => stamper.stamp()!.atUnixMs - NOON - node.nowMs;
  return { node, machine, stamper, propose, pass, errorMs };
}

test.for<[string, (number | null)[], number]>([
  ['its own is ahead', [HOUR, 0, 0], 0],
  ['its own is behind', [-HOUR, 0, 0], 0],
  ['another is ahead', [0, HOUR, 0], 0],
  ['another is behind', [0, -HOUR, 0], 0],
  ['its own is ahead, and it knows only one other', [HOUR, 0, null], 0],
  ['the others were read a little late', [0, -200, -300], 0],
  ['a majority is ahead', [0, HOUR, 2 * HOUR], HOUR],
])('a revision is dated by the time that a majority of clocks has reached: %s', async ([, clocks, expectedMs]) => {
  const { pass, errorMs } = leaderWith(clocks);
  await pass(5000);
  expect(errorMs()).toBe(expectedMs);
});

test("a node's clock counts as unchecked until the node has compared it with a peer's clock", async () => {
  const { stamper, pass } = leaderWith([HOUR, 0, null]);
  expect(stamper.isUnchecked).toBe(true);
  await pass(5000);
  expect([stamper.isUnchecked, leaderWith([0, null, null], false).stamper.isUnchecked]).toEqual([false, false]);
});

test("one late reading of the peers' clocks, or their absence, does not shift the timestamps of revisions", async () => {
  const { node, pass, errorMs } = leaderWith([HOUR, 0, 0]);
  await pass(5000);
  node.wrongByMs = [HOUR, null, null];
  await pass(60_000);
  expect(errorMs()).toBe(0);
  node.wrongByMs = [HOUR, -9000, -9000];
  await pass(5000);
  expect(errorMs()).toBe(0);
});

test('the leader gives a time to a revision that was written without a timestamp', async () => {
  const { machine, pass } = leaderWith([0, 0, 0]);
  machine.apply(1, encodeCommand({ request: { origin: 1, boot: 1, sequence: 1 }, acknowledgedBelow: 1 }, put));
  await pass(10_000);
  expect([machine.appliedUpTo, machine.revisionAt(NOON + 10_000)]).toEqual([2, { kind: 'known', revision: 2 }]);
});

test('with revision timestamps disabled, a node dates no write but still sends its time to its peers', async () => {
  const { node, stamper, pass } = leaderWith([0, 0, 0], false);
  await pass(5000);
  expect([stamper.stamp(), node.told]).toEqual([undefined, [2, 3]]);
});

test('revision timestamps that lie in the future are set back ten minutes after a majority of wrong clocks was corrected', async () => {
  const { node, machine, propose, pass } = leaderWith([HOUR, HOUR, HOUR]);
  await pass(5000);
  await propose(put);
  node.wrongByMs = [0, 0, 0];
  await pass(590_000);
  expect(machine.stamps.of(2)?.atUnixMs).toBe(NOON + HOUR + 5000);
  await pass(30_000);
  expect(machine.stamps.of(2)?.atUnixMs).toBeLessThanOrEqual(NOON + node.nowMs);
});

test('no revision timestamp is set back because of a clock that no majority agrees with', async () => {
  const { node, machine, propose, pass } = leaderWith([0, 0, null]);
  await pass(5000);
  await propose(put);
  node.wrongByMs = [-HOUR, 0, null];
  await pass(900_000);
  expect(machine.stamps.of(2)?.atUnixMs).toBe(NOON + 5000);
});
