/** Reads pages of a host's system journal over SSH. Needs no agent, and shows only what the login may read. */
import type { LogEntry, LogPage, LogPageRequest } from '../../../../cluster-node/shared/contract/calls/log-page.ts';
import { journalctlArguments, journalRecord } from '../../../../cluster-node/shared/formats/journalctl.ts';
import { ShellFragment, sh } from '../../hosts/ssh/basics/shell-command.ts';
import { SshError } from '../../hosts/ssh/basics/ssh-error.ts';
import type { HostConnection } from '../../hosts/ssh/connection.ts';
import { limitMs } from '../../state/failures/limits.ts';

export interface ReadPage extends Omit<LogPage, 'entries'> {
  readonly entries: readonly (LogEntry & { readonly identifier?: string | null })[];
  readonly note?: string | null;
}

/** awk program that prints the last lines, after the number of omitted ones. */
const KEEP_NEWEST =
  '{ kept[NR % n] = $0 } END { from = NR > n ? NR - n : 0; print from; for (i = from + 1; i <= NR; i++) print kept[i % n] }';

/** Throws SshError. */
export async function pageOfHostJournal(connection: HostConnection, request: LogPageRequest): Promise<ReadPage> {
  const { take, lines, from } = request;
  // The output may also contain the entry at which the page begins.
  const wanted = lines + 1;
  const cut = take === 'newest' ? sh`awk -v ${`n=${wanted}`} ${KEEP_NEWEST}` : sh`{ echo 0; head -n ${wanted}; }`;
  const ask = async (words: readonly string[]) =>
    await connection.exec(sh`LC_ALL=C journalctl ${words} | ${new ShellFragment(cut)}`, {
      patienceMs: limitMs.doubtfulDisk,
      maxOutputBytes: 16 << 20,
    });
  const words = journalctlArguments(request);
  const { stdout, stderr } = await ask(words).catch((error: unknown) => {
    if (!(error instanceof SshError) || error.kind !== 'outputTooLarge') throw error;
    // The output is too long. Without `--all`, long lines are left out instead of everything.
    return ask(words.filter((word) => word !== '--all'));
  });
  const [skipped, ...texts] = stdout.split('\n');
  const records = texts
    // journalctl also prints a text if there are no entries. It reports missing rights on stderr.
    .filter((text) => text.startsWith('{'))
    .map(journalRecord)
    .filter(({ position }) => from.kind !== 'entry' || position !== from.position);
  const entries = take === 'newest' ? records.slice(-lines) : records.slice(0, lines);
  return {
    entries: take === 'before' ? entries.toReversed() : entries,
    skippedLines: Number(skipped ?? 0) + (take === 'newest' ? records.length - entries.length : 0),
    note: stderr.trim() === '' ? null : stderr.trim().replaceAll(/\s*\n\s*/g, ' '),
  };
}
