/**
 * Nodes cannot decrypt an archived segment, so its sender leaves a receipt by which other hosts can verify it. A receipt is
 * an empty file whose name says everything, so one listing reads them all. A restore needs none.
 */
import type { SegmentChecksums } from '../contract/services/segments.ts';

export interface SegmentReceipt {
  /** The segment's path at the destination. */
  readonly name: string;
  readonly sentBy: number;
  readonly keyId: string;
  readonly bytes: number;
  readonly crc: number;
  /** Missing: not recorded. */
  readonly link?: SegmentChecksums | undefined;
}

const NAME = /^(.+)-receipts(\/.+?)(?:\.l(\d*)-(\d+))?\.m(\d+)\.k(\w+)\.b(\d+)\.c(\d+)$/;

/** Turns the path of the segments' folder, or a path in it, into its counterpart among the receipts. */
export const toReceiptPath = (path: string) => path.replace(/\/|$/, '-receipts$&');

export function segmentReceiptName({ name, sentBy, keyId, bytes, crc, link }: SegmentReceipt): string {
  const checksums = link === undefined ? '' : `.l${link.before ?? ''}-${link.after}`;
  return `${toReceiptPath(name)}${checksums}.m${sentBy}.k${keyId}.b${bytes}.c${crc}`;
}

/** null: the path is not that of a receipt. */
export function parseSegmentReceiptName(path: string): SegmentReceipt | null {
  const [, folder, file, before, after, sentBy, keyId, bytes, crc] = NAME.exec(path) ?? [];
  if (keyId === undefined) return null;
  const link = after === undefined ? undefined : { before: before ? Number(before) : undefined, after: Number(after) };
  return { name: `${folder}${file}`, sentBy: Number(sentBy), keyId, bytes: Number(bytes), crc: Number(crc), link };
}

/**
 * Adds each segment's `link` from its receipts. A segment that was sent twice may have two links; the complete link is
 * preferred.
 */
export function withSegmentChecksums<T extends { readonly name: string }>(
  segments: readonly T[],
  receipts: readonly SegmentReceipt[],
): (T & { readonly link?: SegmentChecksums })[] {
  const links = new Map<string, SegmentChecksums>();
  for (const { name, link } of receipts) if (link && links.get(name)?.before === undefined) links.set(name, link);
  return segments.map((segment) => {
    const link = links.get(segment.name);
    return link ? { ...segment, link } : segment;
  });
}
