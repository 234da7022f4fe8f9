/** Finds how far the destination alone can restore, as this host sees it and with the current keys. */

import { parseGenerationId } from '../../shared/contract/cluster/generation.ts';
import type { JobOf } from '../../shared/contract/services/backup-jobs.ts';
import { type BackupNote, flawOf } from '../../shared/contract/services/backups.ts';
import { contradicts, generationOfBackup, inTheirHistories } from '../../shared/contract/services/histories.ts';
import { piecesAfter } from '../../shared/contract/services/periods.ts';
import {
  type NamedPiece,
  pieceFolderOf,
  pieceNameStart,
  readPieceName,
} from '../../shared/contract/services/pieces.ts';
import type { Chain, ChainCheck } from '../../shared/contract/services/verification.ts';
import type { Receipt } from '../../shared/formats/receipt-name.ts';
import { pointOfBackup } from './archive-history.ts';
import { inItsHistory, MAX_COMPARED_POINTS, pointOfPiece } from './archive-points.ts';
import { noteOf, SKEW_MS, Tally } from './piece-jobs.ts';
import { listReceipts } from './receipts.ts';
import { newestFirst } from './retention.ts';
import { notedIn, type Store, sizeOf } from './store.ts';

type Order = Pick<JobOf<'checkChain'>, 'generationId' | 'keyId' | 'known'>;

type Intact = Extract<ChainCheck, { kind: 'intact' }>;

interface Flaw {
  readonly kind: 'broken' | 'outdated';
  readonly reason: string;
}

const broken = (reason: string): Flaw => ({ kind: 'broken', reason });
const outdated = (reason: string): Flaw => ({ kind: 'outdated', reason });

/** Rejects if the destination or a file in it cannot be read. */
export async function checkChain(store: Store, order: Order): Promise<ChainCheck> {
  const noted = notedIn(await store.names(), parseGenerationId(order.generationId).clusterId);
  const [newest] = newestFirst(noted, Date.now());
  if (newest === undefined) return { kind: 'empty' };
  const note = newest.isThere ? await noteOf(store, newest.name) : null;
  const known = order.known?.backup === newest.name ? order.known : null;
  const found =
    note?.name === newest.name
      ? await checkBackup(store, await inItsHistory(store, note), { ...order, known })
      : broken(`${newest.name} is missing, or its metadata file is damaged`);
  return found.kind === 'intact' ? found : { ...found, backupAtUnixMs: newest.createdAtUnixMs };
}

async function checkBackup(store: Store, note: BackupNote, order: Order): Promise<Intact | Flaw> {
  const { name, slot, revision, sentBy, fork } = note;
  if (slot === undefined || sentBy === undefined) return outdated('the newest backup was sent by an earlier release');
  if (generationOfBackup(note) !== order.generationId)
    return outdated('the newest backup is from before the last restore or recovery');
  if (note.keyId !== order.keyId) return outdated('the newest backup was made before the encryption keys changed');
  const start = { backup: name, end: pointOfBackup(note), lastWriter: sentBy, fork };
  if (order.known === null) {
    // Sizes and permissions first, so that a lasting flaw in them does not cost a download at each retry.
    const all = { ...start, end: { slot: Infinity, revision, untilUnixMs: Infinity } };
    const listed = await checkLog(store, { note, start }, { ...order, known: all });
    if (listed.kind !== 'intact') return listed;
  }
  if (order.known === null || (await store.bytesOf(name)) !== note.fileBytes) {
    const flaw = flawOf(await sizeOf(store.read(name)), note);
    if (flaw !== null) return broken(`${name} cannot be restored, because ${flaw}`);
  }
  return checkLog(store, { note, start }, order);
}

async function checkLog(
  store: Store,
  { note, start }: { note: BackupNote; start: Chain },
  order: Order,
): Promise<Intact | Flaw> {
  const { clusterId } = note;
  const unixMs = Math.max(0, note.createdAtUnixMs - SKEW_MS);
  // In this order, because a receipt is written before its segment.
  const names = await store.namesIn(pieceFolderOf(clusterId), { after: pieceNameStart(clusterId, unixMs) });
  const receipts = Map.groupBy(await listReceipts(store, clusterId, unixMs), ({ name }) => name);
  const named = names.flatMap((name) => readPieceName(name) ?? []);
  const pieces = inTheirHistories({ backups: [note], pieces: named }).pieces.filter(
    (one) => one.generationId === note.generationId,
  );
  let chain = start;
  let isJoined = start.end.checksum !== undefined;
  const points = [start.end];
  for (const piece of piecesAfter(note, pieces)) {
    const found = await checkPiece(store, { piece, receipts: receipts.get(piece.name) ?? [] }, order);
    if ('kind' in found) return found;
    const { before, after } = found.link ?? {};
    if (found.link && contradicts({ ...piece, link: found.link }, chain.end))
      return broken(`${piece.name} does not continue the file before it: their running checksums differ`);
    // A sender records `before` only after it has found the previous file's end in its own log.
    isJoined &&= before !== undefined;
    chain = { ...chain, end: pointOfPiece(piece, after), lastWriter: found.sentBy };
    points.push(chain.end);
  }
  const { slot, revision } = chain.end;
  return pieces.some(({ lastSlot }) => lastSlot > slot)
    ? broken(`the archived log has a gap after revision ${revision}`)
    : { kind: 'intact', chain, points: points.slice(-MAX_COMPARED_POINTS), isJoined };
}

/** A segment that was sent twice has two receipts. Returns the one that matches. */
async function checkPiece(
  store: Store,
  { piece, receipts }: { piece: NamedPiece; receipts: readonly Receipt[] },
  { keyId, known }: Order,
): Promise<Receipt | Flaw> {
  const { name, lastSlot, untilUnixMs } = piece;
  if (receipts.length === 0)
    return outdated('a segment of the archived log has no receipt (earlier releases wrote none)');
  const bytes = await store.bytesOf(name);
  let matching = receipts.filter((one) => one.bytes === bytes);
  if (matching.length === 0) return broken(`${name} has ${bytes} bytes instead of ${receipts[0]?.bytes}`);
  const wasRead = known !== null && lastSlot <= known.end.slot && untilUnixMs <= known.end.untilUnixMs;
  if (!wasRead || new Set(matching.map(({ crc }) => crc)).size > 1) {
    const read = new Tally();
    for await (const chunk of store.read(name)) read.add(chunk);
    matching = matching.filter(({ crc }) => crc === read.crc);
  }
  const receipt =
    matching.find(({ link }) => link?.before !== undefined) ??
    matching.find(({ link }) => link !== undefined) ??
    matching[0];
  if (receipt === undefined) return broken(`${name} is damaged`);
  return receipt.keyId === keyId
    ? receipt
    : outdated('a segment of the archived log was made before the encryption keys changed');
}
