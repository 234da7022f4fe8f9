/** Lists the receipts of archived segments (formats/receipt-name.ts). */
import { hash } from 'node:crypto';
import { archivedSegmentFolderOf, segmentNamePrefix } from '../../shared/contract/services/segments.ts';
import { toReceiptPath, type SegmentReceipt, parseSegmentReceiptName } from '../../shared/formats/receipt-name.ts';
import type { BackupStorage } from './store.ts';

/** The order of the public keys does not matter. */
export function encryptionKeyIdOf(recipients: readonly string[] = []): string {
  return recipients.length === 0 ? 'none' : hash('sha256', [...new Set(recipients)].sort().join()).slice(0, 12);
}

/** The receipts of the segments after a time. */
export async function listSegmentReceipts(
  store: BackupStorage,
  clusterId: string,
  afterUnixMs = 0,
): Promise<SegmentReceipt[]> {
  const after = toReceiptPath(segmentNamePrefix(clusterId, afterUnixMs));
  const names = await store.namesIn(toReceiptPath(archivedSegmentFolderOf(clusterId)), { after });
  return names.flatMap((path) => parseSegmentReceiptName(path) ?? []);
}
