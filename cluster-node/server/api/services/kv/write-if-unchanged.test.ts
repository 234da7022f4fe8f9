import { expect, test, vi } from 'vitest';
import { decodeCommand, type KvOperation } from '../../../../kv/command.ts';
import { etcdErrors } from '../../../../kv/errors.ts';
import { bytes, op, span, times, txnOf } from '../../../../kv/machine-under-test.ts';
import { writeIfUnchangedCall } from '../../../../shared/contract/clients/console-writes.ts';
import { UNDO_GROUP_SIZE } from '../../../../shared/contract/clients/key-changes.ts';
import { DeleteRangeRequest, type RequestOp, TxnRequest } from '../../../../shared/contract/etcd/rpc.ts';
import { callOf, LoneNode, put, settle } from '../../../clients/port-under-test.ts';
import { NodeUnavailableError } from '../../backend/backend.ts';
import { MalformedRequestError } from '../../transport/grpc/errors.ts';
import { writeIfUnchangedMethod } from './write-if-unchanged.ts';

const MAX_REQUEST_BYTES = 4 * 1024 * 1024;
const restore = (key: string) => op.put(key, { value: bytes('undone') });
const remove = (key: string): KvOperation => ({ kind: 'deleteRange', request: DeleteRangeRequest.create(span(key)) });
const compact = (revision: bigint): KvOperation => ({ kind: 'compact', request: { revision, physical: false } });

/** The keys a and b were written in the revisions 2 and 3. */
async function started(parts: Parameters<typeof LoneNode.start>[0] = {}) {
  const node = await LoneNode.start(parts);
  for (const key of ['a', 'b']) await node.write(put(key, 'first'));
  const [, method] = writeIfUnchangedMethod(node.port, { maxRequestBytes: MAX_REQUEST_BYTES, maxTxnOps: 128 });
  const undo = async (since: bigint, success: RequestOp[], call = callOf()) => {
    const request = Buffer.concat([Buffer.alloc(8), TxnRequest.encode(txnOf({ success })).finish()]);
    request.writeBigInt64BE(since);
    const answer = (await method(request, call)) as Buffer;
    return writeIfUnchangedCall.answer.parse(JSON.parse(answer.toString()));
  };
  return { node, undo };
}

test.for([
  { since: 3n, written: 2, a: 'undone', b: null },
  { since: 2n, written: 1, a: 'undone', b: 'first' },
  { since: 1n, written: 0, a: 'first', b: 'first' },
])('undoing key changes writes the $written keys unchanged since revision $since', async ({ since, written, a, b }) => {
  const { node, undo } = await started();
  expect(await undo(since, [restore('a'), op.delete(span('b'))])).toEqual({ written, revision: written ? 4 : 3 });
  expect([node.valueOf('a'), node.valueOf('b')]).toEqual([a, b]);
});

test.for([
  { change: 'a put', key: 'a', writes: [put('a', 'later')], left: 'later' },
  { change: 'a deletion', key: 'a', writes: [remove('a')], left: null },
  { change: 'a put and a deletion', key: 'new', writes: [put('new'), remove('new')], left: null },
])('an undo of earlier key changes does not overwrite $change that is undecided', async ({ key, writes, left }) => {
  const { node, undo } = await started();
  node.holdDisk();
  const earlier = writes.map((write) => node.write(write));
  const undone = undo(3n, [restore(key), restore('b')]);
  await settle();
  node.releaseDisk();
  await Promise.all(earlier);
  expect(await undone).toMatchObject({ written: 1 });
  expect([node.valueOf(key), node.valueOf('b')]).toEqual([left, 'undone']);
});

test("a client's write that arrives after an undo of key changes is applied after the undo", async () => {
  const { node, undo } = await started();
  node.holdDisk();
  const all: Promise<unknown>[] = [node.write(put('other')), undo(3n, [restore('a')])];
  await settle();
  all.push(node.write(put('a', 'later')));
  await settle();
  node.releaseDisk();
  expect((await Promise.all(all))[1]).toEqual({ written: 1, revision: 5 });
  expect(node.valueOf('a')).toBe('later');
});

test('an undo of key changes writes nothing if a compaction ahead of it in the log may have dropped a deletion', async () => {
  const { node, undo } = await started();
  for (const write of [remove('a'), put('other')]) await node.write(write);
  node.holdDisk();
  void node.write(compact(5n));
  const refused = undo(3n, [restore('a'), restore('b')]);
  await settle();
  node.releaseDisk();
  await expect(refused).rejects.toThrow(etcdErrors.compacted.message);
  expect([node.valueOf('a'), node.valueOf('b')]).toEqual([null, 'first']);
});

test('an undo of key changes writes nothing for a revision that the store has not reached', async () => {
  const { node, undo } = await started();
  await expect(undo(4n, [restore('a')])).rejects.toThrow(etcdErrors.futureRevision.message);
  expect(node.valueOf('a')).toBe('first');
});

test('an undo of key changes does not report success if the state machine refused its transaction', async () => {
  const { undo } = await started();
  await expect(undo(3n, [op.put('a', { lease: 9n })])).rejects.toThrow(etcdErrors.leaseNotFound.message);
});

test('an undo of key changes names its user in the log entry, so that the state machine checks the permissions', async () => {
  const { node, undo } = await started();
  await undo(3n, [restore('a')], callOf('root'));
  expect(decodeCommand(node.values.at(-1) as Uint8Array).user).toBe('root');
});

test('an undo of key changes writes nothing for a client that has disconnected', async () => {
  const { node, undo } = await started();
  await expect(undo(3n, [restore('a')], callOf(undefined, 'cancelled'))).rejects.toThrow('timed out');
  await node.write(put('other'));
  expect(node.valueOf('a')).toBe('first');
});

test('an undo of key changes writes as many keys as fit into one transaction', async () => {
  const { undo } = await started();
  const writes = times(UNDO_GROUP_SIZE ** 2, (at) => restore(`key-${at}`));
  expect(await undo(3n, writes)).toEqual({ written: writes.length, revision: 4 });
});

test('the log entry of an undo of key changes is flagged as a large request if it writes many bytes', async () => {
  const { node, undo } = await started();
  const refusal = vi.spyOn(node.machine.admin, 'refusal');
  await undo(3n, [restore('b')]);
  await undo(3n, [op.put('a', { value: new Uint8Array(MAX_REQUEST_BYTES / 2) })]);
  expect(refusal.mock.calls.map(([executed]) => executed.isLarge)).toEqual([undefined, true]);
});

test.for<[string, bigint, RequestOp[], string | typeof MalformedRequestError]>([
  ['revision 0', 0n, [restore('a')], MalformedRequestError],
  ['a range, whose other keys would go unchecked', 2n, [op.delete(span('a', 'c'))], MalformedRequestError],
  ['a nested transaction', 2n, [op.txn({ success: [restore('b')] })], MalformedRequestError],
  ['a read', 3n, [op.range(span('a'))], MalformedRequestError],
  ['an empty operation', 3n, [{ request: undefined }], MalformedRequestError],
  ['one key twice', 3n, [restore('a'), restore('a')], etcdErrors.duplicateKey.message],
  ['too many keys', 3n, times(UNDO_GROUP_SIZE ** 2 + 1, (at) => restore(`key-${at}`)), etcdErrors.tooManyOps.message],
  ['too many bytes', 3n, [op.put('a', { value: new Uint8Array(MAX_REQUEST_BYTES) })], 'too large'],
])('an undo of key changes is refused, and nothing is logged, for %s', async ([, since, writes, error]) => {
  const { node, undo } = await started();
  const { appliedUpTo } = node.machine;
  await expect(undo(since, writes)).rejects.toThrow(error);
  expect(node.machine.appliedUpTo).toBe(appliedUpTo);
});

test('only a leader that a quorum has confirmed accepts an undo of key changes', async () => {
  const { node, undo } = await started();
  vi.spyOn(node.port, 'readBarrier').mockRejectedValueOnce(new NodeUnavailableError('noLeader', false));
  await expect(undo(3n, [restore('a')])).rejects.toThrow(etcdErrors.noLeader.message);
  vi.spyOn(node.port, 'status').mockReturnValue({ ...node.port.status(), believedLeader: 2 });
  await expect(undo(3n, [restore('a')])).rejects.toThrow(etcdErrors.notLeader.message);
  expect(node.valueOf('a')).toBe('first');
});
