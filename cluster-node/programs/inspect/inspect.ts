/**
 * `synod-node inspect --data DIR`: what is in a node's data folder, what is wrong with it, and what the node would do
 * with it at its next start. Only reads. While the node runs, the end of its log may be changing, so it can look torn.
 */
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DataMismatchError } from '../../storage/errors.ts';
import { checkFileTypes } from '../../storage/folder-check.ts';
import { LOG_FOLDER, SYNC_MARK_FILE, logSegmentPath, parseLogSegmentNumber } from '../../storage/log/commands.ts';
import type { LogDamage } from '../../storage/log/damage.ts';
import { decodeSyncMark, decodeSyncMarkSlots } from '../../storage/log/mark.ts';
import {
  type LogRecordHeader,
  type LogRecordKind,
  logRecordKinds,
  logChecksumSaltOf,
} from '../../storage/log/record.ts';
import { type RecoveredLog, recoverLog } from '../../storage/log/scan.ts';
import { scanSegment } from '../../storage/log/segment-scan.ts';
import { productionLogSizes } from '../../storage/sizes.ts';
import { superblockCopies } from '../../shared/formats/superblock-format.ts';
import { decodeSuperblock, type Superblock } from '../../storage/superblock.ts';
import { type AuxiliaryFilesReport, inspectAuxiliaryFiles, auxiliaryFileProblems } from './auxiliary-files.ts';

export interface LogSegmentReport {
  readonly file: string;
  readonly sizeBytes: number;
  readonly usedBytes: number;
  readonly firstRecord: number | null;
  readonly lastRecord: number | null;
  readonly records: Readonly<Record<LogRecordKind, number>>;
  /** Range of the accepted records; null when there is none. */
  readonly slots: { readonly from: number; readonly upTo: number } | null;
  readonly ballots: { readonly from: number; readonly upTo: number } | null;
}

export interface LogRecordReport extends LogRecordHeader {
  readonly isWhole: boolean;
}

export interface DataFolderReport extends AuxiliaryFilesReport {
  readonly dataDir: string;
  readonly superblock: { readonly intactCopies: number; readonly contents: Superblock | null };
  readonly mark: { readonly slots: readonly (number | null)[]; readonly upTo: number | null };
  readonly segments: readonly LogSegmentReport[];
  readonly state: {
    readonly promised: number;
    readonly decidedUpTo: number;
    readonly undecided: number;
    readonly baseSlot: number;
    readonly firstSlot: number;
  } | null;
  readonly damages: readonly LogDamage[];
  readonly faulty: RecoveredLog['faulty'];
  readonly verdict: 'sound' | 'faulty' | 'refuses';
  readonly reason: string;
  /** The records that were requested by number. */
  readonly records: readonly LogRecordReport[];
}

export interface LogRecordRange {
  readonly from: number;
  readonly upTo: number;
}

/** `records`: which ones to list. Throws the system's error when the folder cannot be read. */
export async function inspectDataFolder(dataDir: string, records: LogRecordRange | null): Promise<DataFolderReport> {
  const names = new Set(readdirSync(dataDir));
  const flaw = flawOf(dataDir);
  if (flaw !== null) return { dataDir, ...nothing, reason: flaw };
  const superblock = readIdentity(dataDir, names);
  const salt = superblock.contents === null ? null : logChecksumSaltOf(superblock.contents.incarnation);
  const markFile = salt !== null && names.has(SYNC_MARK_FILE) ? readFileSync(join(dataDir, SYNC_MARK_FILE)) : null;
  const mark = markFile && salt !== null ? decodeSyncMark(markFile, salt) : null;
  const slots = markFile && salt !== null ? decodeSyncMarkSlots(markFile, salt) : [];
  const numbers = names.has(LOG_FOLDER) ? readdirSync(join(dataDir, LOG_FOLDER)).map(parseLogSegmentNumber) : [];
  const segments = numbers.filter((segment) => segment !== null).sort((left, right) => left - right);
  const listed: LogRecordReport[] = [];
  const onRecord = (record: LogRecordReport) => {
    if (records && record.number >= records.from && record.number <= records.upTo) listed.push(record);
  };
  const reports = segments.map((segment) => segmentReport(dataDir, segment, { salt, onRecord }));
  const beside = await inspectAuxiliaryFiles(dataDir, superblock.contents?.clusterId ?? null);
  const found = {
    dataDir,
    superblock: { intactCopies: superblock.intactCopies, contents: superblock.contents },
    mark: { slots, upTo: mark?.upTo ?? null },
    segments: reports,
    ...beside,
    records: listed,
  };
  const refused = (reason: string): DataFolderReport => ({
    ...found,
    state: null,
    damages: [],
    faulty: [],
    verdict: 'refuses',
    reason,
  });
  if (salt === null) return refused(superblock.reason);
  if (mark === null)
    return refused(`${SYNC_MARK_FILE} is missing or damaged: the original length of the log is unknown`);
  const read = (segment: number) => readFileSync(join(dataDir, logSegmentPath(segment)));
  const log = recoverLog({ segments, read }, { salt, mark, segmentBytes: productionLogSizes.segmentBytes });
  return { ...found, ...withTroubles(judge(log), auxiliaryFileProblems(beside, log.index.firstSlot)) };
}

type Judgement = Pick<DataFolderReport, 'state' | 'damages' | 'faulty' | 'verdict' | 'reason'>;

function withTroubles(judgement: Judgement, troubles: readonly string[]): Judgement {
  if (judgement.verdict === 'refuses' || troubles.length === 0) return judgement;
  return { ...judgement, verdict: 'faulty', reason: [judgement.reason, ...troubles].join('; ') };
}

/** Why the folder cannot be read at all; null if it is readable. */
function flawOf(dataDir: string): string | null {
  try {
    checkFileTypes(dataDir);
    return null;
  } catch (error) {
    if (error instanceof DataMismatchError) return error.message;
    throw error;
  }
}

const nothing: Omit<DataFolderReport, 'dataDir' | 'reason'> = {
  superblock: { intactCopies: 0, contents: null },
  mark: { slots: [], upTo: null },
  segments: [],
  snapshots: [],
  incoming: [],
  knownDisks: null,
  quarantine: null,
  state: null,
  damages: [],
  faulty: [],
  verdict: 'refuses',
  records: [],
};

function judge(log: RecoveredLog): Judgement {
  const { damages, faulty, amnesia, promised, decidedUpTo, accepted, baseSlot, index } = log;
  const state = { promised, decidedUpTo, undecided: accepted.length, baseSlot, firstSlot: index.firstSlot };
  if (amnesia !== null) return { state: null, damages, faulty: [], verdict: 'refuses', reason: amnesia };
  // This includes lost slots that were decided: recovery has moved the decided slot below them, and peers repair them too.
  const count = faulty.length;
  if (count > 0)
    return {
      state,
      damages,
      faulty,
      verdict: 'faulty',
      reason: `would start with ${count} faulty ${count === 1 ? 'slot' : 'slots'} to repair`,
    };
  const isHurt = damages.some(({ kind }) => kind !== 'tornTail');
  const reason = isHurt
    ? 'would start: no required data is lost, but the disk has damaged the log'
    : damages.length > 0
      ? 'would start: a torn tail that was never synced is dropped'
      : 'would start';
  return { state, damages, faulty, verdict: isHurt ? 'faulty' : 'sound', reason };
}

function readIdentity(dataDir: string, names: ReadonlySet<string>) {
  const path = join(dataDir, 'superblock');
  if (!names.has('superblock')) {
    const below = join(dataDir, 'data');
    const isOneUp = existsSync(join(below, 'superblock'));
    const reason = isOneUp ? `there is no superblock: the data is in ${below}` : 'there is no superblock';
    return { intactCopies: 0, contents: null, reason };
  }
  const file = readFileSync(path);
  const intactCopies = superblockCopies(file).filter((copy) => copy !== null).length;
  try {
    return { intactCopies, contents: decodeSuperblock(path, file), reason: '' };
  } catch (error) {
    return { intactCopies, contents: null, reason: (error as Error).message };
  }
}

function segmentReport(
  dataDir: string,
  segment: number,
  { salt, onRecord }: { readonly salt: number | null; readonly onRecord: (record: LogRecordReport) => void },
): LogSegmentReport {
  const file = logSegmentPath(segment);
  const path = join(dataDir, file);
  const sizeBytes = statSync(path).size;
  const records = Object.fromEntries(Object.keys(logRecordKinds).map((kind) => [kind, 0])) as Record<
    LogRecordKind,
    number
  >;
  const numbers = new Range();
  const slots = new Range();
  const ballots = new Range();
  let usedBytes = 0;
  if (salt !== null)
    usedBytes = scanSegment(readFileSync(path), {
      segment,
      salt,
      minNumber: 1,
      minLife: 1,
      onFound: (found) => {
        if (found.kind !== 'record') return;
        const { header, isWhole } = found;
        records[header.kind] += 1;
        numbers.add(header.number);
        if (header.kind === 'accepted') slots.add(header.slot);
        if (header.kind === 'accepted' || header.kind === 'promised') ballots.add(header.ballot);
        onRecord({ ...header, isWhole });
      },
    });
  const { from, upTo } = numbers.ends ?? { from: null, upTo: null };
  return {
    file,
    sizeBytes,
    usedBytes,
    firstRecord: from,
    lastRecord: upTo,
    records,
    slots: slots.ends,
    ballots: ballots.ends,
  };
}

class Range {
  #from = Number.POSITIVE_INFINITY;
  #upTo = Number.NEGATIVE_INFINITY;

  add(value: number): void {
    this.#from = Math.min(this.#from, value);
    this.#upTo = Math.max(this.#upTo, value);
  }

  get ends(): LogRecordRange | null {
    return this.#upTo < this.#from ? null : { from: this.#from, upTo: this.#upTo };
  }
}

/** The pid of the running node that holds the folder. It is read from a file, without taking the lock. */
export function dataFolderOwnerPid(dataDir: string): number | null {
  try {
    const handle = openSync(join(dataDir, 'lock-owner'), 'r');
    const bytes = Buffer.alloc(40);
    const length = readSync(handle, bytes);
    closeSync(handle);
    const pid = Number(/^pid (\d+)/.exec(bytes.toString('utf8', 0, length))?.[1]);
    if (!Number.isInteger(pid)) return null;
    process.kill(pid, 0);
    return pid;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EPERM') return 0;
    return null;
  }
}
