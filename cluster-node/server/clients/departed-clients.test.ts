/** A write whose client has gone, through the real pending calls, loop and core. */
import { expect, test } from 'vitest';
import { MeteredCall } from '../../monitoring/metrics/clients/counted-call.ts';
import { GrpcMethodMeter } from '../../monitoring/metrics/clients/method-meter.ts';
import type { KvOperationResult } from '../../kv/execute.ts';
import { establishedLeader, HIGH, LOW, LoneCore, requestId } from '../../programs/simulator/under-test/lone-core.ts';
import type { Ballot } from '../../shared/contract/cluster/ballot.ts';
import { CoreLoop } from '../loop/core-loop.ts';
import { PendingClientCalls } from './pending.ts';

const nothing = () => {};
const round = () => new Promise((resolve) => setImmediate(resolve));
const who = { key: 'app', client: { address: '10.0.0.1', certificate: 'app', user: null } };

function nodeOver(lone = new LoneCore()) {
  /** The values that have left in `forward` and `accept` messages. */
  const sent: string[] = [];
  const failures: string[] = [];
  const nowMs = () => lone.nowMs;
  const pending: PendingClientCalls = new PendingClientCalls({
    nowMs,
    abandon: (sequence) => loop.submit({ kind: 'abandon', request: requestId(sequence) }),
    startRead: nothing,
    onWriteFailed: (reason) => failures.push(reason),
    mayAnswer: () => true,
  });
  const loop = new CoreLoop(lone.core, {
    nowMs,
    log: { append: nothing, flush: nothing, awaitPendingWrite: nothing, readEntries: () => Promise.resolve([]) },
    apply: () => null,
    peers: {
      send: (to, message) => {
        if (message.kind === 'forward') sent.push(String(message.value));
        if (message.kind === 'accept' && to === 2) sent.push(...message.entries.map(({ value }) => String(value)));
      },
      flush: nothing,
    },
    decidesAlone: () => false,
    onApplied: nothing,
    onAppliedUpTo: nothing,
    onReadTaken: nothing,
    onReadReady: nothing,
    onRefused: ({ sequence }, reason) => pending.refused(sequence, reason),
    onLost: nothing,
    onEvent: nothing,
    onLogUnreadable: nothing,
    onEntryDamaged: nothing,
    snapshotSlot: () => 0,
    offersSnapshot: () => false,
    onFetchSnapshot: nothing,
    onInstall: nothing,
    onTicked: nothing,
    onDraining: () => pending.expire(),
  });
  const call = () =>
    new MeteredCall(
      { onEvent: () => {}, nowMs, count: nothing },
      new GrpcMethodMeter('/etcdserverpb.KV/Put', { type: 'unary', isTimed: true }),
      who,
    );
  const write = (text: string, client = call(), how: 'propose' | 'reserve' = 'propose') => {
    const { sequence } = pending.next();
    const outcome = pending.proposal(sequence, 7000, client).catch((error: unknown) => error);
    const [request, value] = [requestId(sequence), Buffer.from(text)];
    if (how === 'reserve') loop.reserve(request, () => value);
    else loop.submit({ kind: 'propose', request, value, waitMs: 7000 });
    return { client, sequence, outcome };
  };
  const hearLeader = (ballot: Ballot) =>
    loop.submit({ kind: 'message', from: 2, message: { kind: 'accept', ballot, entries: [], decidedUpTo: 0 } });
  /** Lets the loop take its inputs, also after a stall. */
  const settle = () => round().then(round).then(round);
  return { lone, pending, sent, failures, call, write, hearLeader, settle };
}

function follower() {
  const lone = new LoneCore();
  lone.run(10, [2], { believedLeader: 2, leaderBallot: LOW });
  return nodeOver(lone);
}

test("a disconnected client's waiting write is dropped, even if a leader appears in the same event loop iteration", async () => {
  const node = nodeOver();
  const [gone] = [node.write('gone'), node.write('kept')];
  await node.settle();
  node.hearLeader(LOW);
  gone.client.closed();
  await node.settle();
  expect(node.sent).toEqual(['kept']);
  expect(await gone.outcome).toMatchObject({ mayHaveHappened: false });
  expect(node.failures).toEqual(['noLeader']);
});

test('a write is not sent to the leader if its client disconnected before it was proposed, or in the same event loop iteration', async () => {
  const node = follower();
  const early = node.call();
  early.closed();
  node.write('early', early);
  node.write('kept');
  node.write('at once').client.closed();
  await node.settle();
  expect(node.sent).toEqual(['kept']);
  expect([node.pending.size, node.failures]).toEqual([1, []]);
});

test("a disconnected client's write is not resent to the next leader, but still gets its result if it is decided", async () => {
  const node = follower();
  const [gone, kept] = [node.write('gone'), node.write('kept')];
  await node.settle();
  gone.client.closed();
  node.hearLeader(HIGH);
  await node.settle();
  expect(node.sent).toEqual(['gone', 'kept', 'kept']);
  // The state machine skips a copy that comes after this node's next write.
  expect(node.pending.next().acknowledgedBelow).toBe(kept.sequence);
  const result = { kind: 'put' } as KvOperationResult;
  node.pending.applied(gone.sequence, result);
  expect([await gone.outcome, node.failures]).toEqual([result, []]);
});

test("a write is not sent to the leader after its client's deadline, which may pass during a stall of the node", async () => {
  const node = nodeOver();
  const client = node.call();
  client.deadlineMs = node.lone.nowMs + 500;
  node.write('late', client);
  node.write('kept');
  await node.settle();
  node.lone.nowMs += 500;
  node.hearLeader(LOW);
  await node.settle();
  expect(node.sent).toEqual(['kept']);
});

test("after a stall, a node notices that a client has disconnected before it sends that client's last request to the leader", async () => {
  const node = follower();
  node.write('before');
  await node.settle();
  node.lone.nowMs += 300;
  const { client } = node.write('gone');
  await round();
  client.closed();
  await node.settle();
  expect(node.sent).toEqual(['before']);
});

test('a log slot reserved for a client that has disconnected is filled with a no-op, so that later writes go on', async () => {
  const node = nodeOver(establishedLeader());
  const gone = node.write('gone', node.call(), 'reserve');
  node.write('kept');
  gone.client.closed();
  await node.settle();
  expect(node.sent).toEqual(['', 'kept']);
  expect(await gone.outcome).toMatchObject({ mayHaveHappened: false });
});
