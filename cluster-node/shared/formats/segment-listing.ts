/** A listing of archived segments. Each line is `NAME [BYTES] [unreadable]`, or the path of a receipt. */
import {
  type SegmentChecksums,
  type NamedArchivedSegment,
  parseArchivedSegmentName,
} from '../contract/services/segments.ts';
import { minSegmentBytes } from './segment-format.ts';
import { parseSegmentReceiptName, withSegmentChecksums } from './receipt-name.ts';

/** What age adds to a small file with one recipient: header, nonce and tag. */
const MIN_AGE_BYTES = 200;

export interface ListedSegment extends NamedArchivedSegment {
  /** What the listing shows to be wrong with this copy. Only a replay finds other damage. */
  readonly flaw?: 'truncated' | 'unreadable';
  readonly link?: SegmentChecksums;
}

export function parseSegmentListing(listing: string): ListedSegment[] {
  const lines = listing.split('\n');
  const segments = lines.flatMap((line): ListedSegment | [] => {
    const [, name = '', bytes, unreadable] = /^(\S+)(?: (\d+))?( unreadable)?$/.exec(line) ?? [];
    const segment = parseArchivedSegmentName(name);
    if (segment === null) return [];
    if (bytes !== undefined && isTruncated(segment, Number(bytes))) return { ...segment, flaw: 'truncated' };
    return unreadable ? { ...segment, flaw: 'unreadable' } : segment;
  });
  return withSegmentChecksums(
    segments,
    lines.flatMap((line) => parseSegmentReceiptName(line) ?? []),
  );
}

/** Whether the file is too short for the entries that its name promises. */
function isTruncated(segment: NamedArchivedSegment, fileBytes: number): boolean {
  return fileBytes < minSegmentBytes(segment) + (segment.isEncrypted ? MIN_AGE_BYTES : 0);
}

/** All good copies, and one flawed copy of each segment that has no good one. */
export function bestSegmentCopies<T extends ListedSegment>(segments: readonly T[]): T[] {
  const good = segments.filter(({ flaw }) => flaw === undefined);
  const names = new Set(good.map(({ name }) => name));
  const flawed = new Map(segments.filter(({ name }) => !names.has(name)).map((segment) => [segment.name, segment]));
  return [...good, ...flawed.values()];
}
