/** Reads the logs of a cluster's nodes and the journals of their hosts for a period. */
import { MAX_LOG_PAGE_LINES } from '../../../../cluster-node/shared/contract/calls/log-page.ts';
import type { ClusterPeriod, PeriodJournal } from '../../../contract/incidents/incidents.ts';
import type { JournalEntry } from '../../../contract/monitoring/journal.ts';
import { mergeJournalEntries } from '../../monitoring/journal/merge.ts';
import { type JournalDeps, type LogSource, readLogSource, logSourcesOf } from '../../monitoring/journal/source.ts';

/** Most periods have few lines, so the first page is short. */
const FIRST_LINES = 200;
const LINES_A_SOURCE = 10_000;

export async function periodJournal(deps: JournalDeps, period: ClusterPeriod): Promise<PeriodJournal> {
  const { clusterId } = period;
  const members = deps.store.listMembers(clusterId);
  const hostIds = [...new Set(members.map(({ hostId }) => hostId))];
  const sources = [
    ...logSourcesOf(deps, { kind: 'cluster', clusterId }),
    ...hostIds.flatMap((hostId) => logSourcesOf(deps, { kind: 'host', hostId })),
  ];
  const read = await Promise.all(
    sources.map(async (source) => {
      const { name } = members.find(({ nodeId }) => nodeId === source.sourceId) ?? deps.hosts.get(source.sourceId);
      const { entries, lack } = await linesOf(source, period, deps.clock);
      return { entries, missing: lack === null ? [] : [`Log of ${name}: ${lack}`] };
    }),
  );
  return {
    entries: mergeJournalEntries(read.map(({ entries }) => entries)),
    missing: read.flatMap(({ missing }) => missing),
  };
}

async function linesOf(source: LogSource, { fromUnixMs, toUnixMs }: ClusterPeriod, clock: () => number) {
  const entries: JournalEntry[] = [];
  while (entries.length < LINES_A_SOURCE) {
    const last = entries.at(-1);
    const from = { atUnixMs: fromUnixMs, positions: last ? { [source.sourceId]: last.position } : {} };
    const lines = last ? Math.min(MAX_LOG_PAGE_LINES, LINES_A_SOURCE - entries.length) : FIRST_LINES;
    const page = await readLogSource(source, { from, take: 'after', lines }, clock);
    const within = page.entries.filter(({ atUnixMs }) => atUnixMs <= toUnixMs);
    entries.push(...within);
    if (within.length === 0 || within.length < page.entries.length)
      return { entries, lack: page.source.problem ?? page.source.note };
  }
  return {
    entries,
    lack: `only its first ${LINES_A_SOURCE} lines were read. Select a shorter period to see the rest.`,
  };
}
