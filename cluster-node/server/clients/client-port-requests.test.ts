/** The port with the real loop and core behind it. */
import { expect, test, vi } from 'vitest';
import { decodeCommand, type KvOperation } from '../../kv/command.ts';
import { batch, op } from '../../kv/machine-under-test.ts';
import { callOf, LoneNode, put, settle, TIMEOUT_MS } from './port-under-test.ts';
import { RecoveryGate } from './recovery-gate.ts';

const grant: KvOperation = { kind: 'leaseGrant', request: { ID: 1n, TTL: 10n } };
const renewal: KvOperation = { kind: 'leaseRenew', request: [1n] };
const lastCommand = (node: LoneNode) => decodeCommand(node.values.at(-1) as Uint8Array);

test('a write is acknowledged once it is durable and applied, with its own result', async () => {
  const node = await LoneNode.start();
  node.holdDisk();
  const results: unknown[] = [];
  for (const value of ['first', 'second']) void node.write(put('a', value)).then((result) => results.push(result));
  await settle();
  expect(results).toEqual([]);
  node.releaseDisk();
  await settle();
  expect(results).toMatchObject([2n, 3n].map((revision) => ({ response: { header: { revision } } })));
  expect(node.valueOf('a')).toBe('second');
});

test("the log entry of a write names the node that proposed it, its user and that node's oldest unanswered write", async () => {
  const node = await LoneNode.start();
  await node.write(put('a'));
  await Promise.all([node.write(put('b')), node.port.propose(put('c'), TIMEOUT_MS, { isPatient: true, user: 'ann' })]);
  const request = { origin: 1, boot: 7, sequence: 3 };
  expect(lastCommand(node)).toMatchObject({ request, acknowledgedBelow: 2, user: 'ann' });
});

test('a write whose operation depends on the current state builds it once, from the state that it is applied to', async () => {
  const node = await LoneNode.start();
  node.holdDisk();
  const narrow = vi.fn(() => put('copy', node.valueOf('a') ?? 'nothing'));
  const writes = [
    node.write(put('a', 'undecided')),
    node.port.propose(put('all'), TIMEOUT_MS, { isPatient: true, narrow }),
  ];
  await settle();
  node.releaseDisk();
  await Promise.all(writes);
  expect([node.valueOf('copy'), node.valueOf('all')]).toEqual(['undecided', null]);
  expect(narrow).toHaveBeenCalledOnce();
});

test('a linearizable read waits until the node has applied the slot that the leader names', async () => {
  const submit = vi.fn();
  const node = await LoneNode.start();
  vi.spyOn(node.loop, 'submit').mockImplementation(submit);
  const answered = vi.fn();
  void node.port.readBarrier(TIMEOUT_MS).then(answered);
  node.pending.readReady(1, 7);
  node.port.onApplied(6);
  await settle();
  expect(answered).not.toHaveBeenCalled();
  node.port.onApplied(7);
  await settle();
  expect(answered).toHaveBeenCalled();
});

test('a write that is still undecided at its timeout fails with an unknown outcome', async () => {
  const node = await LoneNode.start();
  node.holdDisk();
  const write = node.write(put('a'));
  node.nowMs += TIMEOUT_MS;
  node.port.tick(node.nowMs);
  await expect(write).rejects.toMatchObject({ reason: 'timeout', mayHaveHappened: true });
});

test.for<[string, object]>([
  ['whose log differs', { gate: { isShut: true } }],
  ['that was removed', { membership: { slots: [2], members: [] } }],
  ['whose former majority is back', { links: { isOvertaken: true, expectAt: () => {} } }],
  ['that stops', {}],
])('a node %s refuses writes, lease renewals and reads', async ([, parts]) => {
  const node = await LoneNode.start(parts);
  node.port.isStopping = Object.keys(parts).length === 0;
  const { appliedUpTo } = node.machine;
  for (const call of [() => node.write(put('a')), () => node.write(renewal), () => node.port.readBarrier(TIMEOUT_MS)])
    await expect(call()).rejects.toMatchObject({ reason: 'stopping', mayHaveHappened: false });
  await settle();
  expect(node.machine.appliedUpTo).toBe(appliedUpTo);
});

test("a client call waits until the node's check of its log against its peers allows it to serve", async () => {
  const admission = Promise.resolve();
  const { port } = await LoneNode.start({ gate: { admission: () => admission } });
  expect(port.admission()).toBe(admission);
});

test('a node with a disk backlog refuses writes, but accepts lease renewals', async () => {
  const node = await LoneNode.start({ logDisk: { isBacklogged: true } });
  await expect(node.write(put('a'))).rejects.toMatchObject({ reason: 'slowDisk', mayHaveHappened: false });
  await expect(node.write(renewal)).resolves.toMatchObject({ kind: 'leaseRenew' });
});

test.for<[string, object, KvOperation, boolean]>([
  ['a put without memory', { memory: { isShort: true } }, put('a'), true],
  ['a put in a transaction without memory', { memory: { isShort: true } }, batch([op.put('a')]), true],
  ['a grant without memory', { memory: { isShort: true } }, grant, true],
  ['a renewal without memory', { memory: { isShort: true } }, renewal, false],
  ['a deletion without memory', { memory: { isShort: true } }, batch([op.delete({ key: Uint8Array.of(1) })]), false],
  ["a put on a leader's full disk", { logDisk: { isFull: true } }, put('a'), true],
])('a full disk or memory refuses only writes that need space: %s', async ([, parts, operation, isRefused]) => {
  const node = await LoneNode.start(parts);
  const [outcome] = await Promise.allSettled([node.write(operation)]);
  const refused = { reason: { reason: 'noSpace', mayHaveHappened: false } };
  expect(outcome).toMatchObject(isRefused ? refused : { status: 'fulfilled' });
});

/** Ticks four times a second. */
async function pass(node: LoneNode, ms: number): Promise<void> {
  for (const endMs = node.nowMs + ms; node.nowMs < endMs; node.nowMs += 250) {
    node.port.tick(node.nowMs);
    await settle();
  }
}

test('the leader expires each lease when its TTL has passed, and not before', async () => {
  const node = await LoneNode.start();
  for (let round = 0; round < 2; round++) {
    await node.write(grant);
    const { appliedUpTo } = node.machine;
    await pass(node, 10_000);
    expect(node.machine.appliedUpTo).toBe(appliedUpTo);
    expect(node.port.leaseSecondsLeft(1n)).toBe(0);
    await pass(node, 750);
    expect(node.port.leaseSecondsLeft(1n)).toBeNull();
  }
});

test('lease time does not advance while the node has no leader', async () => {
  const node = await LoneNode.start();
  await node.write(grant);
  const ballot = vi.spyOn(node.loop, 'leaderBallot', 'get').mockReturnValue(0);
  await pass(node, 20_000);
  ballot.mockRestore();
  await pass(node, 9000);
  expect(node.machine.leases.size).toBe(1);
});

test('after a restore, leases do not count down while the cluster from before the restore may still be renewing them', async () => {
  const node = await LoneNode.start({ config: { generation: { number: 2, takenBackTo: 5 }, seed: { slot: 9 } } });
  // The lease stands for one in the seed.
  vi.spyOn(RecoveryGate.prototype, 'refuses').mockReturnValueOnce(false);
  await node.write(grant);
  await pass(node, 20_000);
  expect(node.port).toMatchObject({ generation: 2, takenBackTo: 5 });
  expect(node.port.leaseSecondsLeft(1n)).toBe(10);
});

test('a follower ends no lease, because it may not have applied the last renewals', async () => {
  const node = await LoneNode.start();
  await node.write(grant);
  vi.spyOn(node.loop, 'status').mockReturnValue({ ...node.loop.status(), role: 'follower' });
  await pass(node, 20_000);
  expect(node.machine.leases.size).toBe(1);
});

test('the minimum lease TTL is longer than a leader failover', async () => {
  const { port } = await LoneNode.start({ config: { electionTimeoutMs: 3000 } });
  expect(port).toMatchObject({ minLeaseSeconds: 5, generation: 1, takenBackTo: 0 });
});

test("a node that has not yet compared its clock with a peer's waits for a leader before it timestamps a write, within the write's deadline", async () => {
  const node = await LoneNode.start();
  vi.spyOn(node.port.stamper, 'isUnchecked', 'get').mockReturnValue(true);
  const proposal = vi.spyOn(node.pending, 'proposal');
  await node.write(put('a', 'stamped'));
  expect(node.valueOf('a')).toBe('stamped');
  expect(proposal.mock.calls[0]?.[1]).toBeLessThan(TIMEOUT_MS);
  expect(proposal.mock.calls[0]?.[1]).toBeGreaterThan(0);
  node.port.isStopping = true;
  await expect(node.write(put('a'))).rejects.toMatchObject({ reason: 'stopping', mayHaveHappened: false });
});

test.for([
  { kind: 'plain', narrow: undefined },
  { kind: 'checked', narrow: () => put('a') },
])('a $kind write whose client has disconnected is refused and never applied', async ({ narrow }) => {
  const node = await LoneNode.start();
  const call = callOf(undefined, 'cancelled').counted;
  const write = node.port.propose(put('a'), TIMEOUT_MS, { isPatient: true, call, ...(narrow && { narrow }) });
  await expect(write).rejects.toMatchObject({ mayHaveHappened: false });
  await node.write(put('b'));
  expect(node.valueOf('a')).toBeNull();
});
