/** Writes one page of an undo. Keys that have changed since it was planned are not written; the next page leaves them out. */
import { RangeRequest, type RequestOp } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import {
  type InspectionAnswer,
  MAX_LISTED_KEY_VALUE_BYTES,
} from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import { groupUndoWrites } from '../../../../cluster-node/shared/contract/clients/key-changes.ts';
import type { WriteIfUnchangedResult } from '../../../../cluster-node/shared/contract/clients/console-writes.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { deleteOp, putOp, modRevisionCompare } from './guarded-change.ts';

type Page = InspectionAnswer<'Undo'>;
type Write = Page['writes'][number];

const NOTHING: WriteIfUnchangedResult = { written: 0, revision: 0 };

export async function writeUndoPage(
  client: EtcdClient,
  page: Page,
  isAtomic: boolean,
): Promise<WriteIfUnchangedResult> {
  const { writes, revision } = page;
  if (writes.length === 0) return NOTHING;
  if (!isAtomic) return writeCompared(client, writes);
  if (revision === undefined)
    throw new EtcdCallError('refused', 'it cannot check keys atomically', { refusal: 'unknownMethod' });
  return client.writeUnchanged(revision, writes.map(operationOf)).catch(planAgain);
}

/**
 * If the history was compacted after the page was planned, reports that nothing was written. Planning the page again
 * then fails if the earlier values are gone.
 */
function planAgain(error: unknown): WriteIfUnchangedResult {
  if (error instanceof EtcdCallError && error.refusal === 'compacted') return NOTHING;
  throw error;
}

/** For clusters with 0.4.0 nodes. If one key has changed, no key in its group is written. */
async function writeCompared(client: EtcdClient, writes: readonly Write[]): Promise<WriteIfUnchangedResult> {
  const groups = groupUndoWrites(writes);
  const success = groups.map((group) =>
    nested(
      group.map(operationOf),
      group.map((one) => modRevisionCompare(keyOf(one), one.modRevision)),
    ),
  );
  const { header, responses } = await client.txn({ compare: [], success, failure: [] });
  const isWritten = responses.map(({ response }) => response?.$case === 'responseTxn' && response.value.succeeded);
  return { written: groups.filter((_, at) => isWritten[at]).flat().length, revision: Number(header?.revision) };
}

/**
 * Removes writes to keys with a live lease, which 0.4.0 nodes include in their plans. Such a node would plan them again
 * forever, so if the page's first write is removed, the next page starts after that key.
 */
export async function withoutLeasedKeys(client: EtcdClient, page: Page): Promise<Page> {
  const [first] = page.writes;
  if (first === undefined) return page;
  const reads = page.writes.map(
    (one): RequestOp => ({
      request: { $case: 'requestRange', value: RangeRequest.create({ key: keyOf(one), keysOnly: true }) },
    }),
  );
  const success = groupUndoWrites(reads).map((group) => nested(group));
  const { responses } = await client.txn({ compare: [], success, failure: [] });
  const isLeased = responses
    .flatMap(({ response }) => (response?.$case === 'responseTxn' ? response.value.responses : []))
    .map(({ response }) => response?.$case === 'responseRange' && response.value.kvs.some(({ lease }) => lease !== 0n));
  const writes = page.writes.filter(({ lease }, at) => lease === null && !isLeased[at]);
  if (writes[0] === first) return { ...page, writes };
  const liveLease = { count: 1, keys: [first.key.slice(0, MAX_LISTED_KEY_VALUE_BYTES)] };
  return { ...page, writes, next: `${first.key}\0`, tallies: { ...page.tallies, liveLease } };
}

const keyOf = ({ key }: Write) => Buffer.from(key, 'latin1');

function nested(success: RequestOp[], compare: ReturnType<typeof modRevisionCompare>[] = []): RequestOp {
  return { request: { $case: 'requestTxn', value: { compare, success, failure: [] } } };
}

function operationOf(write: Write): RequestOp {
  const key = keyOf(write);
  return write.value === null ? deleteOp(key) : putOp({ key, value: Buffer.from(write.value, 'base64') });
}
