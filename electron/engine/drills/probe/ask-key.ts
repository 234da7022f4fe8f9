/** One call of a client to the store, answered in the checker's words. */
import * as pb from '../../../../cluster-node/contract/etcd/rpc.ts';
import type { KeyState, KeyValueInput, KeyValueOutput } from '../../checker/key-value.ts';
import type { EtcdClient } from '../../etcd/client.ts';

export interface Answer {
  readonly output: KeyValueOutput;
  /** How often the key was written since it was created; 0: there is none, or the answer does not tell. */
  readonly version: number;
}

/** Throws EtcdCallError. */
export async function askKey(client: EtcdClient, input: KeyValueInput): Promise<Answer> {
  const key = Buffer.from(input.key);
  switch (input.kind) {
    case 'get': {
      const response = await client.range({ key });
      return { output: { kind: 'get', found: stateOf(response) }, version: Number(response.kvs[0]?.version ?? 0) };
    }
    case 'put': {
      const { header } = await client.put(key, input.value);
      return { output: { kind: 'put', revision: revisionOf(header) }, version: 0 };
    }
    case 'delete': {
      const { header, deleted } = await client.deleteRange({ key });
      return { output: { kind: 'delete', deleted: deleted > 0n, revision: revisionOf(header) }, version: 0 };
    }
    case 'cas':
      return { output: await swap(client, input), version: 0 };
  }
}

async function swap(client: EtcdClient, input: Extract<KeyValueInput, { kind: 'cas' }>): Promise<KeyValueOutput> {
  const key = Buffer.from(input.key);
  const { header, succeeded, responses } = await client.txn(
    pb.TxnRequest.fromPartial({
      compare: [
        {
          key,
          result: pb.Compare_CompareResult.EQUAL,
          target: pb.Compare_CompareTarget.MOD,
          targetUnion: { $case: 'modRevision', value: BigInt(input.expected?.modRevision ?? 0) },
        },
      ],
      success: [{ request: { $case: 'requestPut', value: { key, value: Buffer.from(input.value) } } }],
      failure: [{ request: { $case: 'requestRange', value: { key } } }],
    }),
  );
  if (succeeded) return { kind: 'swapped', revision: revisionOf(header) };
  const inner = responses[0]?.response;
  if (inner?.$case !== 'responseRange') throw new Error('a refused swap was answered without what it found');
  return { kind: 'notSwapped', found: stateOf(inner.value) };
}

function stateOf({ kvs: [found] }: pb.RangeResponse): KeyState | null {
  if (found === undefined) return null;
  return { value: Buffer.from(found.value).toString(), modRevision: Number(found.modRevision) };
}

function revisionOf(header: pb.ResponseHeader | undefined): number {
  if (header === undefined) throw new Error('an answer without a header');
  return Number(header.revision);
}
