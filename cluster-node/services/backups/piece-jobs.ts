/** What jobs do with the pieces of log in a store. */
import { crc32 } from 'node:zlib';
import { parseGenerationId } from '../../shared/contract/cluster/generation.ts';
import { type BackupNote, type NamedBackup, NOTE_ENDING, noteIn } from '../../shared/contract/services/backups.ts';
import { beginsHistory, contradictionsIn } from '../../shared/contract/services/histories.ts';
import {
  isUnverified,
  type NamedPiece,
  pieceFolderOf,
  pieceNameStart,
  readPieceName,
} from '../../shared/contract/services/pieces.ts';
import { type Receipt, receiptName, withLinks } from '../../shared/formats/receipt-name.ts';
import { finishedNameOf } from './folder-store.ts';
import { listReceipts } from './receipts.ts';
import { newestFirst } from './retention.ts';
import { type Bytes, MOST_NOTE_BYTES, type Store, textOf } from './store.ts';

/** Pieces and backups are dated by different clocks. */
export const SKEW_MS = 600_000;
const REMOVED_AT_ONCE = 16;
/** A store that deletes nothing collects thousands of expired backups, and must not use up the job's time. */
const READ_NOTES_MS = 10_000;
/** What is left then goes after the next backup. */
export const PRUNE_PIECES_MS = 120_000;

interface PieceOrder {
  readonly name: string;
  /** Missing: it gets no receipt. */
  readonly sender?: Pick<Receipt, 'sentBy' | 'keyId' | 'link'> | undefined;
}

/** Writes a piece and reads it back. It compares a CRC-32, because SHA-256 would be half of the job's work. */
export async function putPiece(store: Store, { name, sender }: PieceOrder, bytes: Bytes): Promise<void> {
  const [sent, read] = [new Tally(), new Tally()];
  async function* tallied() {
    for await (const chunk of bytes) yield sent.add(chunk);
    if (sender === undefined) return;
    // Before the piece appears, so that a crash leaves no piece without its receipt.
    const receipt = { name, ...sender, bytes: sent.bytes, crc: sent.crc };
    const names = new Set([receipt, { ...receipt, link: undefined }].map(receiptName));
    for (const one of names) await store.write(one, []);
  }
  await store.write(name, tallied());
  for await (const chunk of store.read(name)) read.add(chunk);
  if (read.bytes === sent.bytes && read.crc === sent.crc) return;
  if (await matchesReceipt(store, name, read)) return;
  // A store that refuses to delete it must not hide the cause.
  await store.remove(name).catch(() => undefined);
  throw new Error(`${store.location} returned an archived segment that differs from the data written`);
}

/** Nodes that stop together may each write the same segment under one name, and encryption makes their bytes differ. */
async function matchesReceipt(store: Store, name: string, { bytes, crc }: Tally): Promise<boolean> {
  const piece = readPieceName(name);
  if (piece === null) return false;
  const { clusterId } = parseGenerationId(piece.generationId);
  const receipts = await listReceipts(store, clusterId, piece.untilUnixMs);
  return receipts.some((one) => one.name === name && one.bytes === bytes && one.crc === crc);
}

export class Tally {
  bytes = 0;
  crc = 0;

  add(chunk: Uint8Array): Uint8Array {
    // zlib may answer an empty buffer with its initial value.
    if (chunk.length > 0) this.crc = crc32(chunk, this.crc);
    this.bytes += chunk.length;
    return chunk;
  }
}

export async function noteOf(store: Store, name: string): Promise<BackupNote | null> {
  return noteIn((await textOf(store.read(name + NOTE_ENDING), MOST_NOTE_BYTES)) ?? '');
}

/** Also for an unfinished file. */
export function pieceIn(name: string): NamedPiece | null {
  return readPieceName(finishedNameOf(name));
}

/**
 * The backups on both sides of a fork stay as long as an older backup does. The new history's segments need its first
 * backup. Without a log, the last backup before the fork is all that is left of the discarded history.
 */
export async function exceptAtForks(
  store: Store,
  { expired, backups }: { expired: ReadonlySet<string>; backups: readonly NamedBackup[] },
): Promise<Set<string>> {
  const sorted = newestFirst(backups, Infinity);
  const untilMs = performance.now() + READ_NOTES_MS;
  const mayBeginHistory = async (backup: NamedBackup | undefined) => {
    if (backup === undefined) return false;
    if (performance.now() > untilMs) return true;
    return noteOf(store, backup.name).then(
      (note) => note !== null && beginsHistory(note),
      () => true,
    );
  };
  const rest = new Set(expired);
  const oldestKept = sorted.findLastIndex(({ name }) => !expired.has(name));
  for (const [at, backup] of sorted.entries()) {
    if (at > oldestKept || !expired.has(backup.name)) continue;
    if ((await mayBeginHistory(backup)) || (await mayBeginHistory(sorted[at - 1]))) rest.delete(backup.name);
  }
  return rest;
}

/** Deletes the pieces that lie wholly before the oldest backup that is kept. Returns why that has failed, or null. */
export async function prunePieces(store: Store, oldest: NamedBackup): Promise<string | null> {
  const { clusterId, createdAtUnixMs } = oldest;
  const untilMs = performance.now() + PRUNE_PIECES_MS;
  try {
    const names = await store.namesIn(pieceFolderOf(clusterId), { before: pieceNameStart(clusterId, createdAtUnixMs) });
    const note = names.length === 0 ? null : await noteOf(store, oldest.name).catch(() => null);
    // The slots decide, because the backup's clock may have been ahead.
    const isExpired = ({ generationId, lastSlot, untilUnixMs }: NamedPiece) =>
      generationId === note?.generationId ? lastSlot <= (note.slot ?? 0) : untilUnixMs < createdAtUnixMs - SKEW_MS;
    const expired = names.filter((name) => {
      const piece = pieceIn(name);
      return piece !== null && isExpired(piece);
    });
    await removeUntil(store, expired, untilMs);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/**
 * Only the segments after the `previous` backup are still verified. A receipt that shows a doubtful join stays as long as its
 * segment, because the restorable periods depend on it. Returns why the deletion has failed, or null.
 */
export async function pruneReceipts(
  store: Store,
  { oldest, previous }: Record<'oldest' | 'previous', NamedBackup>,
): Promise<string | null> {
  const untilMs = performance.now() + PRUNE_PIECES_MS;
  try {
    const receipts = await listReceipts(store, previous.clusterId);
    const pieces = withLinks(
      receipts.flatMap(({ name }) => readPieceName(name) ?? []),
      receipts,
    );
    const contradicting = contradictionsIn(pieces).flatMap(({ ended, next }) => [ended, next]);
    const doubtful = new Set([...pieces.filter(isUnverified), ...contradicting].map(({ name }) => name));
    const isExpired = ({ name }: Receipt) =>
      (readPieceName(name)?.untilUnixMs ?? Infinity) <
      (doubtful.has(name) ? oldest : previous).createdAtUnixMs - SKEW_MS;
    await removeUntil(store, receipts.filter(isExpired).map(receiptName), untilMs);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

async function removeUntil(store: Store, names: readonly string[], untilMs: number): Promise<void> {
  for (let at = 0; at < names.length && performance.now() < untilMs; at += REMOVED_AT_ONCE)
    await Promise.all(names.slice(at, at + REMOVED_AT_ONCE).map((name) => store.remove(name)));
}
