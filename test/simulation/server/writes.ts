/** The values that simulated clients write. Each names its call, so that the checkers recognize it in the log. */
import type { RequestId } from '../../../cluster-node/shared/contract/cluster/peer.ts';
import type { PutRequest, RequestOp } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { decodeCommand } from '../../../cluster-node/kv/command.ts';

export interface Write {
  /** The node that was called, and a number that is unique in the seed. */
  readonly call: RequestId;
  /** An undo's key must not have changed after this revision. */
  readonly since?: number;
}

const COMMAND_FORMAT = 1;

export const encodeWrite = (write: Write): Uint8Array => Buffer.from(JSON.stringify(write));
export const decodeWrite = (value: Uint8Array) => JSON.parse(Buffer.from(value).toString()) as Write;

/** null: the entry writes no key. */
export function writeIn(entry: Uint8Array): (Write & { readonly key: Uint8Array }) | null {
  if (entry[0] !== COMMAND_FORMAT) return null;
  const { kind, request } = decodeCommand(entry).operation;
  const put = kind === 'put' ? request : kind === 'txn' ? firstPut(request.success) : undefined;
  return put === undefined ? null : { ...decodeWrite(put.value), key: put.key };
}

function firstPut([first]: readonly RequestOp[]): PutRequest | undefined {
  if (first?.request?.$case === 'requestTxn') return firstPut(first.request.value.success);
  return first?.request?.$case === 'requestPut' ? first.request.value : undefined;
}
