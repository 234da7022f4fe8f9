/** `synod-node replay` and `synod-node history`: see replay.ts and archived-history.ts in contract/services. */
import { createInterface } from 'node:readline';
import { crc32 } from 'node:zlib';
import type * as z from 'zod';
import { setNativeCrc32 } from '../../../shared/basics/digest.ts';
import {
  archivedHistoryJobSchema,
  archivedHistoryRequestSchema,
} from '../../../shared/contract/services/archived-history.ts';
import { replayJobSchema } from '../../../shared/contract/services/replay.ts';
import { answerHistoryRequest } from './answer-history.ts';
import { loadSnapshot } from './execute-log.ts';
import { loadArchivedHistory } from './load-history.ts';
import { replayArchive } from './replay.ts';

const PROGRESS_INTERVAL_MS = 250;

export async function runReplayCommand(): Promise<number> {
  const { job, onProgress } = await begin(replayJobSchema);
  await print(await replayArchive(job, onProgress));
  return 0;
}

export async function runHistoryCommand(): Promise<number> {
  const { job, lines, onProgress } = await begin(archivedHistoryJobSchema);
  const machine = await loadSnapshot(job.snapshot);
  if ('kind' in machine) await print(machine);
  else {
    await print(await loadArchivedHistory(machine, job, onProgress));
    for await (const line of lines)
      await print(answerHistoryRequest(machine, parseLine(archivedHistoryRequestSchema, line)));
  }
  return 0;
}

async function begin<Job>(schema: z.ZodType<Job>) {
  const lines = createInterface(process.stdin)[Symbol.asyncIterator]();
  const job = parseLine(schema, String((await lines.next()).value));
  // Exit if the engine has gone, because nobody else would delete the result.
  process.stdout.on('error', () => process.exit(1));
  setNativeCrc32(crc32);
  let reportedAtMs = 0;
  const onProgress = (slot: number) => {
    if (performance.now() < reportedAtMs + PROGRESS_INTERVAL_MS) return;
    reportedAtMs = performance.now();
    void print({ kind: 'progress', slot });
  };
  return { job, lines, onProgress };
}

/** Replaces the parser's error message, which may quote the secret key. */
function parseLine<T>(schema: z.ZodType<T>, line: string): T {
  try {
    return schema.parse(JSON.parse(line));
  } catch {
    throw new Error('this release does not support the job');
  }
}

function print(line: object): Promise<unknown> {
  return new Promise((resolve) => process.stdout.write(`${JSON.stringify(line)}\n`, resolve));
}
