/** A listing of archived segments. Each line is `NAME [BYTES] [unreadable]`, or the path of a receipt, which earlier releases skip. */
import { type Link, type NamedPiece, readPieceName } from '../contract/services/pieces.ts';
import { minPieceBytes } from './piece-format.ts';
import { readReceiptName, withLinks } from './receipt-name.ts';

/** What age adds to a small file with one recipient: header, nonce and tag. */
const MIN_AGE_BYTES = 200;

export interface ListedPiece extends NamedPiece {
  /** What the listing shows to be wrong with this copy. Only a replay finds other damage. */
  readonly flaw?: 'truncated' | 'unreadable';
  readonly link?: Link;
}

export function listedPiecesIn(listing: string): ListedPiece[] {
  const lines = listing.split('\n');
  const pieces = lines.flatMap((line): ListedPiece | [] => {
    const [, name = '', bytes, unreadable] = /^(\S+)(?: (\d+))?( unreadable)?$/.exec(line) ?? [];
    const piece = readPieceName(name);
    if (piece === null) return [];
    if (bytes !== undefined && isTruncated(piece, Number(bytes))) return { ...piece, flaw: 'truncated' };
    return unreadable ? { ...piece, flaw: 'unreadable' } : piece;
  });
  return withLinks(
    pieces,
    lines.flatMap((line) => readReceiptName(line) ?? []),
  );
}

/** Whether the file is too short for the entries that its name promises. */
function isTruncated(piece: NamedPiece, fileBytes: number): boolean {
  return fileBytes < minPieceBytes(piece) + (piece.isEncrypted ? MIN_AGE_BYTES : 0);
}

/** All good copies, and one flawed copy of each segment that has no good one. */
export function bestCopiesOf<T extends ListedPiece>(pieces: readonly T[]): T[] {
  const good = pieces.filter(({ flaw }) => flaw === undefined);
  const names = new Set(good.map(({ name }) => name));
  const flawed = new Map(pieces.filter(({ name }) => !names.has(name)).map((piece) => [piece.name, piece]));
  return [...good, ...flawed.values()];
}
