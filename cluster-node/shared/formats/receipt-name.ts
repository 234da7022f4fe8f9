/**
 * Nodes cannot decrypt an archived segment, so its sender leaves a receipt by which other hosts can verify it. A receipt is
 * an empty file whose name says everything, so one listing reads them all. A restore needs none.
 */
import type { Link } from '../contract/services/pieces.ts';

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

/** Turns the path of the segments' folder, or a path in it, into its counterpart among the receipts. */
export const amongReceipts = (path: string) => path.replace(/\/|$/, '-receipts$&');

export function receiptName({ name, sentBy, keyId, bytes, crc, link }: Receipt): string {
  const checksums = link === undefined ? '' : `.l${link.before ?? ''}-${link.after}`;
  return `${amongReceipts(name)}${checksums}.m${sentBy}.k${keyId}.b${bytes}.c${crc}`;
}

/** null: the path is not that of a receipt. */
export function readReceiptName(path: string): Receipt | null {
  const [, folder, file, before, after, sentBy, keyId, bytes, crc] = NAME.exec(path) ?? [];
  if (keyId === undefined) return null;
  const link = after === undefined ? undefined : { before: before ? Number(before) : undefined, after: Number(after) };
  return { name: `${folder}${file}`, sentBy: Number(sentBy), keyId, bytes: Number(bytes), crc: Number(crc), link };
}

/** Gives each segment the link in its receipts. A segment that was sent twice may have a complete link and another. */
export function withLinks<T extends { readonly name: string }>(
  pieces: readonly T[],
  receipts: readonly Receipt[],
): (T & { readonly link?: Link })[] {
  const links = new Map<string, Link>();
  for (const { name, link } of receipts) if (link && links.get(name)?.before === undefined) links.set(name, link);
  return pieces.map((piece) => {
    const link = links.get(piece.name);
    return link ? { ...piece, link } : piece;
  });
}
