/**
 * One source of a merged log: a node's log or a host's journal. It is read in pages, and its times are converted to the
 * engine's clock.
 */
import type {
  ProcessLogEntry,
  LogPage,
  LogPageRequest,
} from '../../../../cluster-node/shared/contract/calls/log-page.ts';
import { journalctlArguments, parseJournalRecord } from '../../../../cluster-node/shared/formats/journalctl.ts';
import type { JournalCursor, JournalEntry, JournalScope, JournalSource } from '../../../contract/monitoring/journal.ts';
import type { AgentPool } from '../../hosts/agents/agents.ts';
import type { HostRegistry } from '../../hosts/registry/hosts.ts';
import { ShellFragment, sh } from '../../hosts/ssh/basics/shell-command.ts';
import { SshError } from '../../hosts/ssh/basics/ssh-error.ts';
import type { HostConnection } from '../../hosts/ssh/connection.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import type { FleetStore } from '../../state/store/store.ts';

/** awk program that prints the last lines, after the number of omitted ones. */
const KEEP_NEWEST =
  '{ kept[NR % n] = $0 } END { from = NR > n ? NR - n : 0; print from; for (i = from + 1; i <= NR; i++) print kept[i % n] }';

export interface JournalDeps {
  readonly store: Pick<FleetStore, 'listMembers'>;
  readonly agents: Pick<AgentPool, 'call' | 'clockOffsetMs'>;
  readonly hosts: Pick<HostRegistry, 'get' | 'connection' | 'view'>;
  readonly clock: () => number;
}

export interface LogSource {
  readonly sourceId: string;
  /** Host clock minus engine clock; null: unknown. */
  readonly clockOffsetMs: () => number | null;
  readonly read: (request: LogPageRequest) => Promise<HostJournalPage>;
}

/** The current sources. They change with the cluster's members. */
export function logSourcesOf({ store, agents, hosts }: JournalDeps, of: JournalScope): LogSource[] {
  if (of.kind === 'cluster')
    return store.listMembers(of.clusterId).map(({ nodeId, hostId }) => ({
      sourceId: nodeId,
      clockOffsetMs: () => agents.clockOffsetMs(hostId),
      read: (request) => agents.call(hostId, 'logPage', { nodeId, ...request }),
    }));
  const { hostId } = of;
  return [
    {
      sourceId: hostId,
      clockOffsetMs: () => agents.clockOffsetMs(hostId) ?? hosts.view(hostId).clockOffsetMs,
      read: async (request) => pageOfHostJournal(await hosts.connection(hostId), request),
    },
  ];
}

export interface LogSourcePage {
  readonly entries: readonly JournalEntry[];
  readonly source: JournalSource;
}

/** Never throws. The returned source says why it could not be read. */
export async function readLogSource(
  source: LogSource,
  request: Omit<LogPageRequest, 'from'> & { readonly from: JournalCursor },
  clock: () => number,
): Promise<LogSourcePage> {
  const { sourceId } = source;
  const clockOffsetMs = source.clockOffsetMs();
  const silent = { sourceId, answeredAtUnixMs: null, problem: null, note: null, skippedLines: 0, clockOffsetMs };
  try {
    const from = placeIn(sourceId, request.from, clockOffsetMs ?? 0);
    const { entries, skippedLines, note = null } = await source.read({ ...request, from });
    return {
      entries: onEngineClock(entries, { sourceId, clockOffsetMs: clockOffsetMs ?? 0, otherwiseUnixMs: clock() }),
      source: { ...silent, answeredAtUnixMs: clock(), skippedLines, note },
    };
  } catch (error) {
    return { entries: [], source: { ...silent, problem: failureOf(error).message } };
  }
}

function placeIn(
  sourceId: string,
  { atUnixMs, positions }: JournalCursor,
  clockOffsetMs: number,
): LogPageRequest['from'] {
  const position = positions[sourceId];
  if (position !== undefined) return { kind: 'entry', position };
  if (atUnixMs === null) return { kind: 'end' };
  return { kind: 'time', unixMs: Math.max(0, Math.round(atUnixMs + clockOffsetMs)) };
}

function onEngineClock(
  entries: HostJournalPage['entries'],
  parts: { readonly sourceId: string; readonly clockOffsetMs: number; readonly otherwiseUnixMs: number },
): JournalEntry[] {
  const first = entries.find(({ atUnixMs }) => atUnixMs !== null)?.atUnixMs ?? null;
  let lastUnixMs = first === null ? parts.otherwiseUnixMs : first - parts.clockOffsetMs;
  return entries.map(({ identifier = null, ...entry }) => {
    if (entry.atUnixMs !== null) lastUnixMs = Math.round(entry.atUnixMs - parts.clockOffsetMs);
    return { ...entry, sourceId: parts.sourceId, atUnixMs: lastUnixMs, identifier };
  });
}

interface HostJournalPage extends Omit<LogPage, 'entries'> {
  readonly entries: readonly (ProcessLogEntry & { readonly identifier?: string | null })[];
  readonly note?: string | null;
}

/**
 * Reads pages of a host's system journal over SSH. Needs no agent, and shows only what the login may read.
 * Throws SshError.
 */
export async function pageOfHostJournal(connection: HostConnection, request: LogPageRequest): Promise<HostJournalPage> {
  const { take, lines, from } = request;
  // The output may also contain the entry at which the page begins.
  const wanted = lines + 1;
  const cut = take === 'newest' ? sh`awk -v ${`n=${wanted}`} ${KEEP_NEWEST}` : sh`{ echo 0; head -n ${wanted}; }`;
  const ask = async (words: readonly string[]) =>
    await connection.exec(sh`LC_ALL=C journalctl ${words} | ${new ShellFragment(cut)}`, {
      patienceMs: progressTimeoutsMs.doubtfulDisk,
      maxOutputBytes: 16 << 20,
    });
  const words = journalctlArguments(request);
  const { stdout, stderr } = await ask(words).catch((error: unknown) => {
    if (!(error instanceof SshError) || error.kind !== 'outputTooLarge') throw error;
    // The output is too long. Retry without `--all`, which loses only the long lines instead of the whole page.
    return ask(words.filter((word) => word !== '--all'));
  });
  const [skipped, ...texts] = stdout.split('\n');
  const records = texts
    // journalctl also prints a text if there are no entries. It reports missing rights on stderr.
    .filter((text) => text.startsWith('{'))
    .map(parseJournalRecord)
    .filter(({ position }) => from.kind !== 'entry' || position !== from.position);
  const entries = take === 'newest' ? records.slice(-lines) : records.slice(0, lines);
  return {
    entries: take === 'before' ? entries.toReversed() : entries,
    skippedLines: Number(skipped ?? 0) + (take === 'newest' ? records.length - entries.length : 0),
    note: stderr.trim() === '' ? null : stderr.trim().replaceAll(/\s*\n\s*/g, ' '),
  };
}
