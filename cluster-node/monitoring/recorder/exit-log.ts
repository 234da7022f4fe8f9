/**
 * The exits of a node since it last served, in a file beside its `born.json`. A process can be killed before it runs
 * any code, so its supervisor or its systemd unit writes this file. Each line has the Unix time in seconds and a status.
 */
import { closeSync, existsSync, fchmodSync, openSync, readFileSync, writeSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { MAX_LOGGED_EXITS, nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { replaceFileSync } from '../../storage/files.ts';

export interface ExitFileEntry {
  readonly atUnixMs: number;
  /** An exit code, a signal such as `KILL` (as in systemd's `$EXIT_STATUS`), or `requested`. Empty: unknown. */
  readonly status: string;
}

/** Such as "SIGKILL". null: no signal ended the process, or an operator asked for it. */
export const signalOf = ({ status }: ExitFileEntry) => (/^[A-Z]/.test(status) ? `SIG${status}` : null);

export const exitFileBeside = (path: string) => join(dirname(path), nodeLayout.exits);

/** Never throws. */
export function appendToExitFile(path: string, { atUnixMs, status }: ExitFileEntry): void {
  try {
    const earlier = existsSync(path) ? (readFileSync(path, 'utf8').match(/.*\n/g) ?? []) : [];
    const lines = [...earlier, `${Math.floor(atUnixMs / 1000)} ${status}\n`];
    replaceFileSync(path, lines.slice(-MAX_LOGGED_EXITS).join(''));
  } catch {
    // The node must be restarted on a full disk too.
  }
}

/**
 * Marks the next SIGKILL as requested, because systemd logs all SIGKILLs alike. The agent may run as root, so this only
 * creates a new file and never follows a link. The file does not exist while a node serves. Never throws.
 */
export function recordRequestedKill(path: string): void {
  try {
    const file = openSync(path, 'wx');
    try {
      fchmodSync(file, 0o644);
      writeSync(file, 'killing\n');
    } finally {
      closeSync(file);
    }
  } catch {
    // The kill then counts as a crash.
  }
}

/** Oldest first, without damaged lines. Empty if the file cannot be read. */
export async function readExitFile(path: string): Promise<ExitFileEntry[]> {
  const text = await readFile(path, 'utf8').catch(() => '');
  const resolved = text.replace(/^killing\n(\d+) KILL$/m, '$1 requested');
  return [...resolved.matchAll(/^(\d+) (\w*)$/gm)].map(([, seconds, status = '']) => ({
    atUnixMs: Number(seconds) * 1000,
    status,
  }));
}
