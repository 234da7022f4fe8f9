/** The thread of the history file. SQLite blocks while it waits for the disk. Here, that does not delay the engine. */
import { parentPort, workerData } from 'node:worker_threads';
import { downsample } from '../../../../contract/monitoring/downsample.ts';
import { HistoryFile } from './history-file.ts';
import type {
  HistoryFileFacts,
  FromHistoryThread,
  HistoryThreadQuery,
  HistoryThreadOptions,
  ToHistoryThread,
} from './messages.ts';

/** SQLITE_CORRUPT and SQLITE_NOTADB, the primary codes for a damaged file. */
const DAMAGED = new Set([11, 26]);

const options = workerData as HistoryThreadOptions;
const tell = (message: FromHistoryThread) => parentPort?.postMessage(message);
let file = openOrGiveUp();

function openOrGiveUp(): HistoryFile | null {
  try {
    const opened = new HistoryFile(options);
    tell({ kind: 'ready', subjects: opened.subjects, notice: opened.notice });
    return opened;
  } catch (error) {
    tell({ kind: 'unusable', why: words(error) });
    return null;
  }
}

parentPort?.on('message', (message: ToHistoryThread) => {
  switch (message.kind) {
    case 'second':
      return take(message);
    case 'ask':
      return answer(message.id, message.question);
    case 'close':
      file?.close();
      tell({ kind: 'closed' });
      parentPort?.close();
  }
});

function take(second: Extract<ToHistoryThread, { kind: 'second' }>): void {
  if (!file) return tell({ kind: 'taken', failure: 'there is no history file', notice: null });
  try {
    file.append(second);
    tell({ kind: 'taken', failure: null, notice: null });
  } catch (error) {
    const failure = words(error);
    if (!isDamage(error)) return tell({ kind: 'taken', failure, notice: null });
    replaceFile(error, second.atUnixMs);
    tell({ kind: 'taken', failure, notice: file?.notice ?? null });
  }
}

function replaceFile(why: unknown, nowUnixMs: number): void {
  try {
    file?.replace(why, nowUnixMs);
  } catch (error) {
    file = null;
    tell({ kind: 'unusable', why: words(error) });
  }
}

function answer(id: number, question: HistoryThreadQuery): void {
  try {
    if (!file) throw new Error('there is no history file');
    tell({ kind: 'answer', id, answer: find(file, question) });
  } catch (error) {
    tell({ kind: 'refusal', id, why: words(error) });
  }
}

function find(opened: HistoryFile, question: HistoryThreadQuery): unknown {
  const { reader, open } = opened;
  switch (question.about) {
    case 'seconds':
      return reader.seconds(question.keys, question);
    case 'steps': {
      const { tier, keys, maxPoints } = question;
      const series = reader.steps(keys, { ...question, open: (subjectId) => open(tier.name, subjectId) });
      const first = question.from - (question.from % tier.stepSeconds);
      const length = series.values().next().value?.length ?? 0;
      const atUnixMs = Float64Array.from({ length }, (_, at) => (first + (at * tier.stepSeconds) / 2) * 1000);
      return downsample({ atUnixMs, series }, maxPoints, question.mean);
    }
    case 'gaps':
      return opened.addPast(question);
    case 'file':
      return {
        bytes: reader.bytes(),
        oldestUnixMs: reader.oldestUnixMs(),
        subjects: [...opened.subjects.keys()].sort(),
      } satisfies HistoryFileFacts;
  }
}

/** The lowest byte of an extended code is the primary code (sqlite.org/rescode.html). */
function isDamage(error: unknown): boolean {
  const code = (error as { errcode?: unknown }).errcode;
  return typeof code === 'number' && DAMAGED.has(code & 0xff);
}

function words(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
