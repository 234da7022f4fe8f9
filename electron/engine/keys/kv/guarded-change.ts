/**
 * Changes a key only if it has not changed since the operator saw it: a transaction compares its revision first. So the
 * request can be repeated if no answer came. The second answer then shows whether the first request was executed.
 */
import {
  type Compare,
  Compare_CompareResult as Comparison,
  PutRequest,
  RangeRequest,
  type RequestOp,
  Compare_CompareTarget as Target,
} from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { keyText } from '../../../contract/basics/key-text.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type NodeResponse, askNodes, type NodesToAsk } from './ask-nodes.ts';

export interface CompareAndSwapRequest {
  readonly key: Uint8Array;
  /** Revision of the value that the operator saw. 0: the key did not exist. */
  readonly seenRevision: number;
  /** null: delete the key. */
  readonly value: Uint8Array | null;
}

interface Found {
  readonly value: Uint8Array;
  readonly modRevision: bigint;
}

type Reply =
  | { readonly isDone: true; readonly revision: bigint }
  | { readonly isDone: false; readonly revision: bigint; readonly found: Found | null };

/**
 * Returns the revision of the change. Throws FailureError `changedSince`, `changeUnknown`, and the errors of
 * `askNodes`.
 */
export async function compareAndSwap(nodes: NodesToAsk, change: CompareAndSwapRequest): Promise<number> {
  const answered = await askNodes({ ...nodes, mayChange: true }, (client) => ask(client, change));
  const { value: reply, isRepeated } = answered;
  if (reply.isDone) return Number(reply.revision);
  if (isRepeated && isAsWanted(reply.found, change)) return Number(reply.found?.modRevision ?? reply.revision);
  throw changedSince(answered, { change, found: reply.found });
}

async function ask(client: EtcdClient, { key, seenRevision, value }: CompareAndSwapRequest): Promise<Reply> {
  const response = await client.txn({
    compare: [modRevisionCompare(key, seenRevision)],
    success: [value === null ? deleteOp(key) : putKeepingLease(key, value, seenRevision > 0)],
    failure: [{ request: { $case: 'requestRange', value: RangeRequest.create({ key }) } }],
  });
  const revision = response.header?.revision ?? 0n;
  if (response.succeeded) return { isDone: true, revision };
  const [read] = response.responses;
  const found = read?.response?.$case === 'responseRange' ? read.response.value.kvs[0] : undefined;
  return { isDone: false, revision, found: found ?? null };
}

/** `modRevision` 0: the key does not exist. */
export function modRevisionCompare(key: Uint8Array, modRevision: number): Compare {
  const seen = { $case: 'modRevision', value: BigInt(modRevision) } as const;
  return { key, result: Comparison.EQUAL, target: Target.MOD, targetUnion: seen, rangeEnd: new Uint8Array(0) };
}

/** The key keeps its lease. */
export function putKeepingLease(key: Uint8Array, value: Uint8Array, isThere: boolean): RequestOp {
  return putOp({ key, value, ignoreLease: isThere });
}

export function putOp(request: Partial<PutRequest>): RequestOp {
  return { request: { $case: 'requestPut', value: PutRequest.create(request) } };
}

export function deleteOp(key: Uint8Array): RequestOp {
  return {
    request: { $case: 'requestDeleteRange', value: { key, rangeEnd: new Uint8Array(0), prevKv: false } },
  };
}

function isAsWanted(found: Found | null, { value }: CompareAndSwapRequest): boolean {
  return value === null ? found === null : found !== null && Buffer.compare(found.value, value) === 0;
}

function changedSince(
  { isRepeated }: NodeResponse<Reply>,
  { change, found }: { change: CompareAndSwapRequest; found: Found | null },
): FailureError {
  const key = keyText(change.key);
  const now = found === null ? 'it is deleted' : `it was written at revision ${found.modRevision}`;
  if (isRepeated)
    return new FailureError({
      kind: 'changeUnknown',
      message: `The first attempt got no response, and ${key} is now in neither the old nor the requested state: ${now}. It is unknown whether this change was applied in between.`,
      nextStep: 'Check the earlier versions of the key.',
    });
  if (change.seenRevision === 0)
    return new FailureError({
      kind: 'changedSince',
      message: `The key ${key} already exists: ${now}. Nothing was changed.`,
      nextStep: 'Check its value. To overwrite it, specify the revision that you saw.',
    });
  return new FailureError({
    kind: 'changedSince',
    message: `${key} has changed since you saw it at revision ${change.seenRevision}: now ${now}. Nothing was changed.`,
    nextStep: 'Check the current value, then try again.',
  });
}
