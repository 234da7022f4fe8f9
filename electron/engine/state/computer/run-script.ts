/** Runs an operator's command line on this computer: with /bin/sh, on Windows with `cmd`. */
import { execFile, spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { originalCallerEnvironment } from './caller.ts';
import { currentOs } from './system.ts';

export interface LocalScriptResult {
  /** null: a signal ended it. */
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Rejects if it cannot start, or when `signal` aborts. Its children end with it. Output beyond `maxLength` is dropped. */
export function runLocalScript(
  command: string,
  { folder, signal, maxLength }: { folder: string; signal: AbortSignal; maxLength: number },
): Promise<LocalScriptResult> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const hasGroup = currentOs !== 'windows';
    const child = spawn(command, {
      shell: true,
      cwd: folder,
      env: originalCallerEnvironment(),
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: hasGroup,
      windowsHide: true,
    });
    child.on('error', reject);
    const { pid } = child;
    if (pid === undefined) return;
    const [stdout, stderr] = [collect(child.stdout, maxLength), collect(child.stderr, maxLength)];
    const abort = () => {
      if (child.exitCode === null && child.signalCode === null) killFamily(pid);
      child.stdout.destroy();
      child.stderr.destroy();
      reject(signal.reason);
    };
    signal.addEventListener('abort', abort, { once: true });
    if (hasGroup) child.on('exit', () => killFamily(pid));
    child.on('close', (exitCode) => {
      signal.removeEventListener('abort', abort);
      resolve({ exitCode, stdout: stdout(), stderr: stderr() });
    });
  });
}

function collect(stream: Readable, maxLength: number): () => string {
  let text = '';
  stream.setEncoding('utf8').on('data', (part: string) => (text += part.slice(0, maxLength - text.length)));
  return () => text;
}

function killFamily(pid: number): void {
  if (currentOs === 'windows')
    return void execFile('taskkill', ['/pid', String(pid), '/t', '/f'], { windowsHide: true }, () => {});
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // No process of the group is left.
  }
}
