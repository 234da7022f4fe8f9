/** Pages of a unit's log in the journal (contract/calls/log-page.ts), read from journalctl until the page is full. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { ProcessLogEntry, LogPage, LogPageRequest } from '../../shared/contract/calls/log-page.ts';
import { journalctlArguments, parseJournalRecord } from '../../shared/formats/journalctl.ts';
import { callFailedError } from '../supervisor/socket-call.ts';
import { agentTimeoutsMs } from './limits.ts';
import { truncateLogLine, MAX_LOG_TAIL_BYTES } from './log-tail.ts';
import { timeoutExtendedWhileBusy } from './still-working.ts';

export async function pageOfJournal(unit: string, request: LogPageRequest): Promise<LogPage> {
  const words = ['--quiet', '--unit', unit, ...journalctlArguments(request)];
  const child = spawn('journalctl', words, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, LC_ALL: 'C.UTF-8' },
  });
  const lines = createInterface({ input: child.stdout });
  const patience = timeoutExtendedWhileBusy({ pids: [child.pid] }, 1.5 * agentTimeoutsMs.answer, () => {
    child.kill('SIGKILL');
    lines.close();
  });
  child.stdout.on('data', patience.progress);
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    said = (said + text).slice(-400);
  });
  const ended = new Promise<string | null>((resolve) => {
    child.once('error', (error) => resolve(error.message));
    child.once('close', (code, signal) => resolve(code === 0 || signal !== null ? null : `exit code ${code}`));
  });
  const page = new PageInTheMaking(request);
  for await (const line of lines) if (!page.take(line)) break;
  const isFull = page.isFull;
  const hasStalled = child.killed;
  patience.stop();
  child.kill('SIGKILL');
  const problem = hasStalled ? 'it stopped responding' : await ended;
  if (problem !== null && !isFull)
    throw callFailedError('failed', `journalctl could not read the log of ${unit}: ${said.trim() || problem}`);
  return page.finished();
}

/** At most `lines` lines, oldest first, including systemd's own messages about the unit. */
export async function tailJournal(unit: string, lines: number): Promise<string[]> {
  const { entries } = await pageOfJournal(unit, { from: { kind: 'end' }, take: 'before', lines });
  return entries.map(({ line }) => line);
}

class PageInTheMaking {
  readonly #request: LogPageRequest;
  readonly #entries: ProcessLogEntry[] = [];
  #bytes = 0;
  #skipped = 0;

  constructor(request: LogPageRequest) {
    this.#request = request;
  }

  get isFull(): boolean {
    const { take, lines } = this.#request;
    return take !== 'newest' && (this.#entries.length >= lines || this.#bytes > MAX_LOG_TAIL_BYTES);
  }

  /** Returns false when no more lines are needed. */
  take(text: string): boolean {
    const { identifier: _identifier, ...record } = parseJournalRecord(text);
    const { from, lines } = this.#request;
    if (from.kind === 'entry' && record.position === from.position) return true;
    const entry = { ...record, line: truncateLogLine(record.line) };
    this.#entries.push(entry);
    this.#bytes += Buffer.byteLength(entry.line);
    while (this.#request.take === 'newest' && (this.#entries.length > lines || this.#bytes > MAX_LOG_TAIL_BYTES)) {
      this.#bytes -= Buffer.byteLength(this.#entries.shift()?.line ?? '');
      this.#skipped += 1;
    }
    return !this.isFull;
  }

  finished(): LogPage {
    const entries = this.#request.take === 'before' ? this.#entries.toReversed() : this.#entries;
    return { entries, skippedLines: this.#skipped };
  }
}
