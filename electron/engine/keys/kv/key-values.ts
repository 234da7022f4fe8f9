/** Reads and changes keys through the clusters' client API. Changes are recorded in the audit log. */
import { createHash } from 'node:crypto';
import { formatLeaseId } from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import { pluralize } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { KeyRestoreRequest } from '../../../contract/keys/key-history.ts';
import { keyText } from '../../../contract/basics/key-text.ts';
import type {
  KeyDeleteRequest,
  KeyList,
  KeyListRequest,
  KeyPutRequest,
  KeyReadResult,
  KeyReadRequest,
} from '../../../contract/keys/kv.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import { askNodes } from './ask-nodes.ts';
import { compareAndSwap, type CompareAndSwapRequest } from './guarded-change.ts';
import { keyTextToBytes } from './key-forms.ts';
import { listKeys } from './list-keys.ts';
import { answeringNodeFields, type KvDeps } from './nodes-to-ask.ts';

type Reading = Pick<KeyListRequest, 'clusterId' | 'asKnownBy' | 'revision'>;

export async function listKeyValues(deps: KvDeps, request: KeyListRequest): Promise<KeyList> {
  const { prefix, delimiter, from, limit } = request;
  const { value, member } = await askNodes(await deps.nodesFor(request), (client) =>
    listKeys(client, {
      prefix: keyTextToBytes(prefix),
      delimiter: delimiter === null ? null : Buffer.from(delimiter),
      from: from === null ? null : keyTextToBytes(from),
      limit,
      ...howToRead(request),
    }),
  );
  const { entries, keys, next } = value;
  const revision = Number(value.revision);
  return { ...answeringNodeFields(member), revision, entries: [...entries], keys, next: next && keyText(next) };
}

export async function getKey(deps: KvDeps, request: KeyReadRequest): Promise<KeyReadResult> {
  const { value: response, member } = await askNodes(await deps.nodesFor(request), (client) =>
    client.range({ key: keyTextToBytes(request.key), ...howToRead(request) }),
  );
  const [pair] = response.kvs;
  const found = pair && {
    value: Buffer.from(pair.value.subarray(0, request.valueBytesUpTo)).toString('base64'),
    valueBytes: pair.value.length,
    createRevision: Number(pair.createRevision),
    modRevision: Number(pair.modRevision),
    version: Number(pair.version),
    lease: pair.lease === 0n ? null : formatLeaseId(pair.lease),
  };
  const revision = request.revision ?? Number(response.header?.revision);
  return { ...answeringNodeFields(member), revision, found: found ?? null };
}

export function putKey(deps: KvDeps, order: KeyPutRequest): Promise<{ revision: number }> {
  return changeKey(deps, { ...order, kind: 'keyPut' }, Buffer.from(order.value, 'base64'));
}

export async function restoreKey(deps: KvDeps, order: KeyRestoreRequest): Promise<{ revision: number }> {
  const { key, revision } = order;
  const { value: response } = await askNodes(await deps.nodesFor(order), (client) =>
    client.range({ key: keyTextToBytes(key), revision: BigInt(revision) }),
  );
  const [pair] = response.kvs;
  if (pair !== undefined)
    return changeKey(
      deps,
      { ...order, kind: 'keyRestore', title: `Restore ${key} as of revision ${pair.modRevision}` },
      pair.value,
    );
  throw new FailureError({
    kind: 'notFound',
    message: `There was no key ${key} at revision ${revision}. Nothing was changed.`,
    nextStep: 'Choose one of its versions.',
  });
}

export async function deleteKey(deps: KvDeps, order: KeyDeleteRequest): Promise<{ revision: number }> {
  if (order.confirmKey === order.key) return changeKey(deps, { ...order, kind: 'keyDelete' }, null);
  throw new FailureError({
    kind: 'notConfirmed',
    message: `To delete ${order.key}, confirm by typing the whole key. Nothing was changed.`,
    nextStep: 'Type the key as it is shown.',
  });
}

async function changeKey(
  deps: KvDeps,
  order: Omit<KeyPutRequest, 'value'> & {
    readonly kind: 'keyPut' | 'keyDelete' | 'keyRestore';
    readonly title?: string;
  },
  value: Uint8Array | null,
): Promise<{ revision: number }> {
  const { kind, key, seenRevision, why } = order;
  const nodes = await deps.nodesFor(order);
  const change: CompareAndSwapRequest = { key: keyTextToBytes(key), seenRevision, value };
  const title = order.title ?? `${value === null ? 'Delete' : seenRevision === 0 ? 'Create' : 'Write'} ${key}`;
  const about = { operationId: newId('a'), kind, title, cluster: nodes.cluster, why, plan: null };
  let revision = 0;
  await deps.audit.of(about, async () => {
    revision = await compareAndSwap(nodes, change);
    const before = seenRevision === 0 ? 'the key did not exist' : `it was at revision ${seenRevision}`;
    return `${value === null ? 'Deleted' : describe(value)} at revision ${revision}; previously, ${before}.`;
  });
  return { revision };
}

function howToRead({ asKnownBy, revision }: Pick<Reading, 'asKnownBy' | 'revision'>) {
  return { serializable: asKnownBy !== null, revision: BigInt(revision ?? 0) };
}

/** For the audit log. A value may be a secret, so only its size and digest are recorded. */
function describe(value: Uint8Array): string {
  const digest = createHash('sha256').update(value).digest('hex').slice(0, 16);
  return `Wrote ${pluralize(value.length, 'byte')} (SHA-256 ${digest}…)`;
}
