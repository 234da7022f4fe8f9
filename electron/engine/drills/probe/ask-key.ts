/** The probe's calls to the store, answered in the checker's terms. All throw EtcdCallError. */
import type { KeyValue } from '../../../../cluster-node/shared/contract/etcd/kv.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import type { KeyState, KeyValueInput, KeyValueOutput } from '../checker/key-value.ts';

export type KeyOperationInput = Exclude<KeyValueInput, { kind: 'delete' }>;

/** Each write also creates a key that nothing overwrites. So the end shows exactly which writes were lost or late. */
export const receiptKeyOf = (value: string): string => `receipts/${value}`;

export async function runKeyOperation(
  client: EtcdClient,
  prefix: string,
  input: KeyOperationInput,
): Promise<KeyValueOutput> {
  const key = prefix + input.key;
  if (input.kind === 'get') return { kind: 'get', found: keyStateOf(await client.get(key)) };
  const guard = input.kind === 'cas' ? { key, modRevision: input.expected?.modRevision ?? 0 } : null;
  const { revision, found } = await putIfRevision(client, guard, [
    { key, value: input.value },
    { key: prefix + receiptKeyOf(input.value), value: '' },
  ]);
  if (revision === null) return { kind: 'notSwapped', found };
  return { kind: input.kind === 'put' ? 'put' : 'swapped', revision };
}

/** Writes in one transaction, if the guard's key has that revision. Otherwise `revision` is null and `found` is that key. */
export async function putIfRevision(
  client: EtcdClient,
  guard: { key: string; modRevision: number } | null,
  puts: readonly { key: string; value: string; lease?: bigint }[],
): Promise<{ revision: number | null; found: KeyState | null }> {
  const guards = guard === null ? [] : [guard];
  const { header, succeeded, responses } = await client.txn(
    pb.TxnRequest.fromPartial({
      compare: guards.map(({ key, modRevision }) => ({
        key: Buffer.from(key),
        result: pb.Compare_CompareResult.EQUAL,
        target: pb.Compare_CompareTarget.MOD,
        targetUnion: { $case: 'modRevision' as const, value: BigInt(modRevision) },
      })),
      success: puts.map(({ key, value, lease = 0n }) => ({
        request: { $case: 'requestPut' as const, value: { key: Buffer.from(key), value: Buffer.from(value), lease } },
      })),
      failure: guards.map(({ key }) => ({
        request: { $case: 'requestRange' as const, value: { key: Buffer.from(key) } },
      })),
    }),
  );
  if (succeeded && header) return { revision: Number(header.revision), found: null };
  const inner = responses[0]?.response;
  if (inner?.$case !== 'responseRange')
    throw new EtcdCallError('timeout', 'the response to a transaction is incomplete');
  return { revision: null, found: keyStateOf(inner.value.kvs[0] ?? null) };
}

export function keyStateOf(found: KeyValue | null): KeyState | null {
  return found && { value: Buffer.from(found.value).toString(), modRevision: Number(found.modRevision) };
}

/** Any other error, such as an answer that cannot be decoded, leaves the call's outcome unknown. */
export function callErrorOf(error: unknown): EtcdCallError {
  return error instanceof EtcdCallError ? error : new EtcdCallError('timeout', String(error), { cause: error });
}
