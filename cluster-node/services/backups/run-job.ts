/** Starts `synod-node backup` for a node. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { type BackupJob, backupJobErrorOf, encodeBackupJob } from '../../shared/contract/services/backup-jobs.ts';
import { formatDuration, roundDuration } from '../../shared/contract/common/wording.ts';
import { writeAndWait } from './exchange.ts';
import type { ByteChunks } from './store.ts';

const MAX_STDERR = 1500;
const EXIT_MS = 5000;

export interface BackupJobLimits {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

interface JobOptions extends BackupJobLimits {
  /** A chunk needs to be valid only until the next is requested. */
  readonly input?: ByteChunks;
}

/** Resolves with what the job has printed. Rejects with its reason. */
export async function spawnBackupJob(job: BackupJob, { input = [], timeoutMs, signal }: JobOptions): Promise<string> {
  const late = AbortSignal.timeout(Math.ceil(timeoutMs));
  // The node is shipped as one file, so the job runs this same program.
  const child = spawn(process.execPath, [process.argv[1] ?? '', 'backup'], {
    signal: AbortSignal.any([signal, late]),
    killSignal: 'SIGKILL',
  });
  // A job that hangs in a mount may outlive SIGKILL. It closes its standard error when it gives up.
  const gaveUp = async () => {
    await once(child.stderr, 'end');
    await sleep(EXIT_MS, null, { ref: false });
    return [child.exitCode, 'SIGKILL'];
  };
  const ended = Promise.race([once(child, 'close'), gaveUp()]);
  let [printed, said] = ['', ''];
  const feed = async () => {
    child.stdout.on('data', (chunk) => (printed += String(chunk)));
    child.stderr.on('data', (chunk) => (said = `${said}${String(chunk)}`.slice(-MAX_STDERR)));
    child.stdin.on('error', () => undefined).write(encodeBackupJob(job));
    for await (const segment of input) {
      if (segment.length > 0) await writeAndWait(child.stdin, segment);
      await nextTurn();
    }
    child.stdin.end();
  };
  // Without the end of its input, a job cannot succeed.
  const fed = feed().catch((error: NodeJS.ErrnoException) => {
    if (child.stdin.writable) child.kill('SIGKILL');
    return error;
  });
  const [code, killedBy] = await ended.catch((error: unknown) => {
    throw late.aborted ? backupJobTimeoutError(timeoutMs) : error;
  });
  const unfed = await fed;
  if (code === 0 && unfed === undefined) return printed;
  throw backupJobErrorOf(said.trim() || (unfed?.message ?? `its process exited with ${killedBy ?? code}`), code);
}

export function backupJobTimeoutError(timeoutMs: number): Error {
  return new Error(`it took longer than ${formatDuration(roundDuration(timeoutMs))}`);
}
