/** Writes one page of an undo. Keys that have changed since it was planned are not written; the next page leaves them out. */
import type { RequestOp } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { InspectionAnswer } from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import type { WriteIfUnchangedResult } from '../../../../cluster-node/shared/contract/clients/console-writes.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { deleteOp, putOp } from './guarded-change.ts';

type Page = InspectionAnswer<'Undo'>;
type Write = Page['writes'][number];

const NOTHING: WriteIfUnchangedResult = { written: 0, revision: 0 };

export async function writeUndoPage(client: EtcdClient, { writes, revision }: Page): Promise<WriteIfUnchangedResult> {
  if (writes.length === 0) return NOTHING;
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

function operationOf(write: Write): RequestOp {
  const key = Buffer.from(write.key, 'latin1');
  return write.value === null ? deleteOp(key) : putOp({ key, value: Buffer.from(write.value, 'base64') });
}
