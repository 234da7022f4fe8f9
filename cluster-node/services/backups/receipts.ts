/**
 * Nodes cannot decrypt an archived segment, so its sender leaves a receipt by which other hosts can verify it. A receipt is
 * an empty file whose name says everything, so one listing reads them all. A restore needs none.
 */
import { hash } from 'node:crypto';
import type { Link } from '../../shared/contract/services/backup-jobs.ts';
import { pieceFolderOf, pieceNameStart } from '../../shared/contract/services/pieces.ts';
import type { Store } from './store.ts';

export interface Receipt {
  /** The segment's path at the destination. */
  readonly name: string;
  readonly sentBy: number;
  readonly keyId: string;
  readonly bytes: number;
  readonly crc: number;
  /** 0.5.0 takes a receipt with a link for that of another segment, so the sender also leaves one without. */
  readonly link?: Link | undefined;
}

const NAME = /^(.+)-receipts(\/.+?)(?:\.l(\d*)-(\d+))?\.m(\d+)\.k(\w+)\.b(\d+)\.c(\d+)$/;

/** The order of the public keys does not matter. */
export function keyIdOf(recipients: readonly string[] = []): string {
  return recipients.length === 0 ? 'none' : hash('sha256', [...new Set(recipients)].sort().join()).slice(0, 12);
}

const amongReceipts = (path: string) => path.replace(/\/|$/, '-receipts$&');

export function receiptName({ name, sentBy, keyId, bytes, crc, link }: Receipt): string {
  const checksums = link === undefined ? '' : `.l${link.before ?? ''}-${link.after}`;
  return `${amongReceipts(name)}${checksums}.m${sentBy}.k${keyId}.b${bytes}.c${crc}`;
}

/** The receipts of the segments after or before a time. */
export async function listReceipts(
  store: Store,
  clusterId: string,
  { side, unixMs }: { side: 'after' | 'before'; unixMs: number },
): Promise<Receipt[]> {
  const range = { [side]: amongReceipts(pieceNameStart(clusterId, unixMs)) };
  const names = await store.namesIn(amongReceipts(pieceFolderOf(clusterId)), range);
  return names.flatMap((path) => {
    const [, folder, file, before, after, sentBy, keyId, bytes, crc] = NAME.exec(path) ?? [];
    if (keyId === undefined) return [];
    const link =
      after === undefined ? undefined : { before: before ? Number(before) : undefined, after: Number(after) };
    return { name: `${folder}${file}`, sentBy: Number(sentBy), keyId, bytes: Number(bytes), crc: Number(crc), link };
  });
}
