/**
 * Writes keys only if they have not changed since a revision. Unlike etcd's compares, the check sees a key that was
 * created and deleted again. The leader runs the check on the state that the entry is applied to, and logs a plain
 * transaction.
 */
import { checkKvOperation, isLargeOperation } from '../../../../kv/check.ts';
import type { KvOperation } from '../../../../kv/command.ts';
import { type EtcdError, etcdErrors } from '../../../../kv/errors.ts';
import { revisionError } from '../../../../kv/range.ts';
import {
  writeIfUnchangedCall,
  type WriteIfUnchangedResult,
} from '../../../../shared/contract/clients/console-writes.ts';
import { UNDO_GROUP_SIZE, groupUndoWrites } from '../../../../shared/contract/clients/key-changes.ts';
import { type RequestOp, TxnRequest } from '../../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { UnaryMethod } from '../../identity/identified-call.ts';
import type { RequestLimits } from '../../limits/server-limits.ts';
import { rethrowAsGrpcError, throwEtcdError } from '../../transport/grpc/errors.ts';
import { decodeRequest } from '../basics/unary-method.ts';

interface Write {
  readonly key: Uint8Array;
  readonly op: RequestOp;
}

export function writeIfUnchangedMethod(
  backend: ClientApiBackend,
  { maxRequestBytes }: RequestLimits,
): [string, UnaryMethod] {
  const method: UnaryMethod = async (bytes, { caller, timeoutMs, counted }) => {
    counted.isWrite = true;
    if (bytes.length > maxRequestBytes) throwEtcdError(etcdErrors.requestTooLarge);
    const { since, writes } = decodeRequest({ decode }, bytes);
    const all = transactionOf(writes);
    const flaw = writes.length > UNDO_GROUP_SIZE ** 2 ? etcdErrors.tooManyOps : checkKvOperation(all);
    if (flaw) throwEtcdError(flaw);
    const size = isLargeOperation(all, bytes.length) ? ({ isLarge: true } as const) : null;
    await backend.readBarrier(timeoutMs, caller).catch(rethrowAsGrpcError);
    if (backend.status().believedLeader !== backend.self.memberSlot) throwEtcdError(etcdErrors.notLeader);

    const checked = { error: null as EtcdError | null, written: 0 };
    const narrow = (): KvOperation => {
      const { keys } = backend.machine;
      // Compaction drops deletions, so for a compacted revision, a deleted key would appear unchanged.
      checked.error = revisionError(keys, since);
      const unchanged = checked.error ? [] : writes.filter(({ key }) => keys.changedAt(key) <= since);
      checked.written = unchanged.length;
      return { ...transactionOf(unchanged), ...size };
    };
    const by = { user: caller.user(), author: caller.author(), isPatient: caller.isPatient, call: counted };
    const result = await backend.propose(all, timeoutMs, { ...by, narrow }).catch(rethrowAsGrpcError);
    if (result.kind === 'error') throwEtcdError(result.error);
    if (checked.error) throwEtcdError(checked.error);
    const answer: WriteIfUnchangedResult = {
      written: checked.written,
      revision: Number(result.response.header?.revision),
    };
    return Buffer.from(JSON.stringify(answer));
  };
  return [writeIfUnchangedCall.path, method];
}

function decode(bytes: Uint8Array): { since: bigint; writes: Write[] } {
  const copy = Buffer.from(bytes);
  const since = copy.readBigInt64BE();
  if (since < 1n) throw new RangeError('revisions begin at 1');
  const writes = TxnRequest.decode(copy.subarray(writeIfUnchangedCall.revisionBytes)).success.map((op) => {
    const { request } = op;
    if (request?.$case === 'requestPut') return { key: request.value.key, op };
    if (request?.$case === 'requestDeleteRange' && request.value.rangeEnd.length === 0)
      return { key: request.value.key, op };
    throw new RangeError('only single keys can be written');
  });
  return { since, writes };
}

function transactionOf(writes: readonly Write[]): KvOperation {
  const groups = groupUndoWrites(writes.map(({ op }) => op)).map(
    (success): RequestOp => ({ request: { $case: 'requestTxn', value: { compare: [], success, failure: [] } } }),
  );
  return { kind: 'txn', request: { compare: [], success: groups, failure: [] } };
}
