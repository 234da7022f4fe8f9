/** `synod-node replay`: does the job of contract/replay.ts. */
import { text } from 'node:stream/consumers';
import { crc32 } from 'node:zlib';
import { lendDigest } from '../../../shared/basics/digest.ts';
import { type ReplayJob, type ReplayLine, replayJobSchema } from '../../../shared/contract/services/replay.ts';
import { replay } from './replay.ts';

const PROGRESS_EVERY_MS = 250;

export async function runReplay(): Promise<number> {
  const job = jobIn(await text(process.stdin));
  // Nobody would delete the result after the engine has gone.
  process.stdout.on('error', () => process.exit(1));
  lendDigest(crc32);
  let toldAtMs = 0;
  const outcome = await replay(job, (slot) => {
    if (performance.now() < toldAtMs + PROGRESS_EVERY_MS) return;
    toldAtMs = performance.now();
    void print({ kind: 'progress', slot });
  });
  await print(outcome);
  return 0;
}

/** A parser's message may quote the secret key. */
function jobIn(input: string): ReplayJob {
  try {
    return replayJobSchema.parse(JSON.parse(input));
  } catch {
    throw new Error('the job is not one that this release knows');
  }
}

function print(line: ReplayLine): Promise<unknown> {
  return new Promise((resolve) => process.stdout.write(`${JSON.stringify(line)}\n`, resolve));
}
