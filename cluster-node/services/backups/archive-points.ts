/** Reads where the archive ends, and the running checksums by which a node can compare it with its own log. */

import { parseGenerationId } from '../../shared/contract/cluster/generation.ts';
import type { Archived, JobOf } from '../../shared/contract/services/backup-jobs.ts';
import type { BackupNote } from '../../shared/contract/services/backups.ts';
import {
  comparePoints,
  contradictionsIn,
  contradicts,
  generationOfBackup,
  inTheirHistories,
} from '../../shared/contract/services/histories.ts';
import { piecesAfter } from '../../shared/contract/services/periods.ts';
import {
  type NamedPiece,
  pieceFolderOf,
  pieceNameStart,
  readPieceName,
} from '../../shared/contract/services/pieces.ts';
import type { LogPoint } from '../../shared/contract/services/shipping.ts';
import { PieceError, PieceReader } from '../../shared/formats/piece-format.ts';
import { withLinks } from '../../shared/formats/receipt-name.ts';
import { pointOfBackup } from './archive-history.ts';
import { noteOf, pieceIn, SKEW_MS } from './piece-jobs.ts';
import { listReceipts } from './receipts.ts';
import { newestFirst } from './retention.ts';
import { isLasting, notedIn, notesIn, type Store } from './store.ts';

type Order = Omit<JobOf<'findEnds'>, 'kind' | 'store'>;
/** Takes the error of a file that is skipped. */
type OnError = (error: unknown) => void;

/** Nodes of an earlier generation may still send backups too. */
const NOTES_TRIED = 3;
/** More than the last one, because nodes that were resumed from memory may have added segments before they noticed a fork. */
export const MAX_COMPARED_POINTS = 32;
const MAX_SEARCHED_POINTS = 2000;
/** A segment of an earlier release has its checksum only inside, so each of these costs a request. */
const MAX_READ_HEADS = 32;

export function pointOfPiece(piece: NamedPiece, checksum: number | undefined): LogPoint {
  const { lastSlot: slot, revision, untilUnixMs, generationId: historyId } = piece;
  return { slot, revision, untilUnixMs, checksum, historyId };
}

/** Lists only the pieces since that time or since the newest backup. Deletes what interrupted jobs have left among them. */
export async function findArchiveEnds(store: Store, order: Order): Promise<Archived> {
  const { generationId, sinceUnixMs, sharedUpTo } = order;
  const { clusterId } = parseGenerationId(generationId);
  let readError: string | undefined;
  const onError: OnError = (error) => {
    if (!isLasting(error)) readError ??= (error as Error).message;
  };
  const note = await newestNoteOf(store, order, onError);
  const unixMs = Math.max(0, Math.min(sinceUnixMs, note?.createdAtUnixMs ?? Infinity) - SKEW_MS);
  const names = await store.namesIn(pieceFolderOf(clusterId), { after: pieceNameStart(clusterId, unixMs) });
  const named = names
    .flatMap((name) => readPieceName(name) ?? [])
    .sort((a, b) => a.lastSlot - b.lastSlot || a.untilUnixMs - b.untilUnixMs);
  const linked = withLinks(named, await listReceipts(store, clusterId, unixMs));
  const all = inTheirHistories({ backups: note ? [note] : [], pieces: linked }).pieces;
  const pieces = all.filter((one) => one.generationId === (note?.generationId ?? generationId));
  const { slot = Infinity, fork } = note ?? {};
  const last = (note && piecesAfter(note, pieces).at(-1)) ?? pieces.findLast(({ lastSlot }) => lastSlot <= slot);
  for (const name of names.filter((one) => readPieceName(one) === null))
    if ((pieceIn(name)?.untilUnixMs ?? Infinity) < (last?.untilUnixMs ?? 0))
      await store.remove(name).catch(() => undefined);
  const checksums = new Map(all.flatMap(({ name, link }) => (link ? [[name, link.after] as const] : [])));
  const pointOf = (piece: NamedPiece) => pointOfPiece(piece, checksums.get(piece.name));
  const [backups, compared] =
    sharedUpTo === undefined
      ? [note ? [note] : [], pieces.slice(-MAX_COMPARED_POINTS)]
      : await filesUpTo(store, { generationId, sharedUpTo, pieces: all }, onError);
  for (const piece of compared.slice(sharedUpTo === undefined ? -1 : -MAX_READ_HEADS)) {
    const checksum = checksums.get(piece.name) ?? (await checksumInside(store, piece.name, onError));
    if (checksum !== undefined) checksums.set(piece.name, checksum);
  }
  // A new history's log begins where it left the old one.
  const start = fork?.shared ? { ...fork.shared, historyId: note?.generationId } : null;
  const points = [...backups.map(pointOfBackup), ...compared.map(pointOf)];
  const [contradiction] = contradictionsIn(pieces);
  const ofBackup = note && pieces.some((piece) => contradicts(piece, note)) ? pointOfBackup(note) : undefined;
  return {
    abandoned: contradiction ? pointOf(contradiction.ended) : ofBackup,
    readError,
    backup: note && pointOfBackup(note),
    log: last ? pointOf(last) : start,
    fork,
    points: points.sort((a, b) => a.slot - b.slot || comparePoints(a, b)),
  };
}

/** The backups and segments of all the generation's histories, up to a slot. */
async function filesUpTo(
  store: Store,
  { generationId, sharedUpTo, pieces }: { generationId: string; sharedUpTo: number; pieces: readonly NamedPiece[] },
  onError: OnError,
): Promise<[BackupNote[], NamedPiece[]]> {
  const notes = await readNotes(store, parseGenerationId(generationId).clusterId, onError);
  const own = notes.filter((one) => generationOfBackup(one) === generationId);
  const histories = new Set(own.map((one) => one.generationId));
  return [
    own.filter(({ slot = Infinity }) => slot <= sharedUpTo),
    pieces.filter((one) => histories.has(one.generationId) && one.lastSlot <= sharedUpTo).slice(-MAX_SEARCHED_POINTS),
  ];
}

/** undefined: the segment is encrypted, damaged or unreadable. */
async function checksumInside(store: Store, name: string, onError: OnError): Promise<number | undefined> {
  const piece = readPieceName(name);
  if (piece === null || piece.isEncrypted) return undefined;
  const reader = new PieceReader(piece);
  try {
    for await (const chunk of store.read(piece.name)) {
      reader.add(chunk);
      if (reader.head !== null) break;
    }
  } catch (error) {
    // The verifier reports a damaged file.
    if (!(error instanceof PieceError)) onError(error);
  }
  return reader.head?.checksum;
}

/** The cluster's intact notes, each in its history. */
async function readNotes(store: Store, clusterId: string, onError: OnError): Promise<readonly BackupNote[]> {
  const failures = new Map<string, Error>();
  const backups = await notesIn(store, clusterId, { failures });
  for (const error of failures.values()) onError(error);
  return inTheirHistories({ backups, pieces: [] }).backups;
}

/** A note without a checksum is of an earlier release, which knows no histories. Only the other notes can place it. */
export async function inItsHistory(
  store: Store,
  note: BackupNote,
  onError: OnError = () => undefined,
): Promise<BackupNote> {
  if (note.checksum !== undefined) return note;
  return (await readNotes(store, note.clusterId, onError)).find(({ name }) => name === note.name) ?? note;
}

async function newestNoteOf(
  store: Store,
  { generationId, skipsUnreadable }: Order,
  onError: OnError,
): Promise<BackupNote | null> {
  const there = notedIn(await store.names(), parseGenerationId(generationId).clusterId).filter(
    ({ isThere }) => isThere,
  );
  for (const [age, { name }] of newestFirst(there, Date.now()).slice(0, NOTES_TRIED).entries()) {
    const note = await noteOf(store, name).catch((error: unknown) => {
      // An older one may be in an archive.
      if (age === 0 && !skipsUnreadable) throw error;
      onError(error);
    });
    if (note && generationOfBackup(note) === generationId && note.slot !== undefined)
      return inItsHistory(store, note, onError);
  }
  return null;
}
