/** Starts `synod-node backup` for a node. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type BackupJob, jobLine } from '../contract/backup-jobs.ts';
import { formatDuration, roughly } from '../contract/wording.ts';
import { written } from './exchange.ts';

const MOST_SAID = 500;

interface JobOptions {
  /** A piece needs to be valid only until the next is requested. */
  readonly input?: Iterable<Uint8Array>;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Resolves with what the job has printed. Rejects with its reason. */
export async function runJob(job: BackupJob, { input = [], timeoutMs, signal }: JobOptions): Promise<string> {
  const late = AbortSignal.timeout(Math.ceil(timeoutMs));
  // The node is shipped as one file, so the job runs this same program.
  const child = spawn(process.execPath, [process.argv[1] ?? '', 'backup'], {
    signal: AbortSignal.any([signal, late]),
    killSignal: 'SIGKILL',
  });
  const ended = once(child, 'close');
  let [printed, said] = ['', ''];
  const feed = async () => {
    child.stdout.on('data', (chunk) => (printed += String(chunk)));
    child.stderr.on('data', (chunk) => (said = `${said}${String(chunk)}`.slice(-MOST_SAID)));
    child.stdin.on('error', () => undefined).write(jobLine(job));
    for (const piece of input) {
      if (piece.length > 0) await written(child.stdin, piece);
      await nextTurn();
    }
    child.stdin.end();
  };
  // Without the end of its input, a job cannot succeed.
  const fed = feed().catch((error: NodeJS.ErrnoException) => {
    if (error.code === undefined) child.kill('SIGKILL');
    return error;
  });
  const [code, killedBy] = await ended.catch((error: unknown) => {
    throw late.aborted ? new Error(`it took longer than ${formatDuration(roughly(timeoutMs))}`) : error;
  });
  const unfed = await fed;
  if (code === 0 && unfed === undefined) return printed;
  throw new Error(said.trim() || (unfed?.message ?? `its process ended with ${killedBy ?? code}`));
}
