/** What was recorded: the audit log, and samples as CSV, JSON or OpenMetrics text. */
import { formatBytes, formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import { type AuditEntry, describeUnreadAudit } from '../../contract/state/audit.ts';
import {
  type HistoryBatch,
  type HistoryCatalogue,
  type HistoryQuery,
  type HistoryStatus,
  wasMemberDuring,
} from '../../contract/monitoring/history.ts';
import type { Period } from '../../contract/basics/period.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import { auditColumns } from '../../shared/tables.ts';
import { defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import { clusterIdsContaining } from '../parsing/find.ts';
import { type OutputLines, joinParagraphs, verbatim } from '../printing/lines.ts';
import {
  historyPeriodFromOptions,
  openPeriodFromOptions,
  periodFromOptions,
  periodOptions,
  integerParser,
} from '../parsing/options.ts';
import { saveOutputFile } from '../running/output-file.ts';
import { printRawData } from '../printing/output.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import type { Report } from '../printing/report.ts';
import { formatGrid, formatTable } from '../printing/table.ts';
import { formatInstant } from '../printing/times.ts';

const QUIET_MS = 3000;

export const historyCommands = [
  defineCommand('audit', {
    about:
      'show the audit log of who changed what, when and why; with --json, each entry also lists the steps and commands that were run',
    options: {
      '--limit <n>': { about: 'number of entries, newest first', parse: integerParser(1, 10_000), default: 20 },
      '--search <words>':
        'show only entries that contain all of these words; the commands recorded in each entry are searched too',
      '--from <time>':
        'show only entries from this time on: a relative time (15m, 3d), a time of day (14:02), or a date and time',
      '--to <time>': 'show only entries up to this time; a date means the start of that day',
      '--who <name>': 'show only entries of this person, such as "ann" or "ann@laptop"',
    },
    engine: 'reading',
    async run({ limit, search, who, from, to, ...given }, client) {
      const entries = await client.audit.list({ limit, search, who, ...openPeriodFromOptions(from, to) });
      printResult(given, { entries }, () => reportAudit(entries));
      for (const { gap } of entries) if (gap) printNote(gap);
      if (entries.length > 0) return;
      // An empty list has no entry that could mark the gap.
      const { clusters, fromMemory } = await client.fleet.get({ follow: null });
      for (const { clusterId, name } of clusters)
        if (fromMemory?.includes(clusterId)) printNote(describeUnreadAudit(name));
    },
  }),
  defineCommandGroup('history', 'show recorded metrics for hosts, disks, nodes and clusters'),
  defineCommand('history list', {
    about: 'list the metrics that are recorded for each host, disk, node and cluster',
    engine: 'reading',
    async run(given, client) {
      const catalogue = await client.history.catalogue();
      printResult(given, catalogue, () => describeCatalogue(catalogue));
    },
  }),
  defineCommand('history query <of...>', {
    about: 'print recorded metrics as CSV',
    args: { of: 'hosts, nodes, clusters or disks to query; specify a disk as "db1:/srv/data"' },
    options: {
      '--metric <names>': 'print only these metrics, such as "cpuRatio,load1"',
      ...periodOptions('1h'),
      '--points <n>': { about: 'maximum number of rows', parse: integerParser(2, 600), default: 600 },
      '--mean':
        'if there are too many samples to print, summarize each interval by its average instead of its minimum and maximum',
      '--source <source>': {
        about: "read metrics from Synod's own history or from Prometheus",
        choices: ['own', 'prometheus'],
        default: 'own',
      },
    },
    engine: 'reading',
    isOnDemand: true,
    async run({ of, metric, points: maxPoints, mean = false, source, ...given }, client) {
      const period = source === 'own' ? historyPeriodFromOptions(given) : periodFromOptions(given);
      const catalogue = catalogueInPeriod(await client.history.catalogue(), period);
      const { keys, leftOut } = seriesKeysOf(catalogue, of, metric?.match(/[^\s,]+/g) ?? null);
      if (leftOut !== null) printNote(`Skipped: ${leftOut}.`);
      if (source === 'own') await connectFor(client, keys);
      const slow = setTimeout(() => source === 'own' && printNote("Reading the nodes' flight records…"), QUIET_MS);
      const batch = await client.history
        .query({ keys, ...period, maxPoints, mean, source, fillsGaps: true })
        .finally(() => clearTimeout(slow));
      if (batch.notice !== null) printNote(batch.notice);
      printResult(given, batch, () => verbatim(csv(batch)));
    },
  }),
  defineCommand('history export', {
    about: 'export all metric samples of a period, as input for "promtool tsdb create-blocks-from openmetrics"',
    options: { ...periodOptions('1d'), '--out <file>': 'output file (default: stdout, even with --json)' },
    engine: 'reading',
    async run({ out: file, ...given }, client) {
      const period = historyPeriodFromOptions(given);
      for (const notice of await historyGapNotices(client.history, period)) printNote(notice);
      const chunks = await client.history.export(period);
      if (file !== undefined) {
        await saveOutputFile(
          file,
          async (write) => {
            for await (const chunk of chunks) await write(chunk);
          },
          { ifExists: 'overwrite' },
        );
        return printResult(given, { file }, () => `Saved to ${file}.`);
      }
      for await (const chunk of chunks) await printRawData(chunk);
    },
  }),
  defineCommand('history prometheus [url]', {
    about: 'set the Prometheus server for "history query --source prometheus"; omit the URL to unset it',
    engine: 'anew',
    async run(given, client) {
      const { version } = await client.history.setPrometheus({ url: given.url ?? null });
      printResult(
        given,
        { version },
        () => `Prometheus ${version === null ? 'is no longer used' : `${version} is responding`}.`,
      );
    },
  }),
  defineCommand('history status', {
    about: 'show how much space the recorded metrics use, and any problems with storing them',
    engine: 'reading',
    async run(given, client) {
      const status = await client.history.status();
      printResult(given, status, () => describeStatus(status));
    },
  }),
];

/** The short form leaves the room for what has changed. */
function reportAudit(entries: readonly AuditEntry[]): Report {
  const { who, what, target, result, why } = auditColumns;
  const when = ({ startedAtUnixMs }: AuditEntry) => formatInstant(startedAtUnixMs);
  const table = (columns: TableColumns<AuditEntry>) => formatTable(entries, columns) ?? 'No entries found.';
  const hasSeveralClusters = new Set(entries.flatMap(({ cluster }) => cluster ?? [])).size > 1;
  const hasReason = entries.some((entry) => entry.why);
  return {
    outcome: table({ when, who, what, ...(hasSeveralClusters && { target }), result, ...(hasReason && { why }) }),
    full: () => table({ ...auditColumns, when }),
  };
}

/** Connects to the clusters whose flight records can fill the gaps of these series. */
async function connectFor(client: ReadOnlyClient, keys: readonly string[]): Promise<void> {
  const subjects = keys.flatMap((key) => key.split('/', 1));
  await Promise.all(
    clusterIdsContaining(await client.fleet.get(), subjects).map((follow) => client.fleet.get({ follow })),
  );
}

interface HistorySource {
  catalogue(): Promise<HistoryCatalogue>;
  query(question: Omit<HistoryQuery, 'mean' | 'source'>): Promise<Pick<HistoryBatch, 'notice'>>;
}

/** Warnings about gaps in an export. OpenMetrics text cannot carry them, so a small query of each cluster finds them. */
export async function historyGapNotices(history: HistorySource, period: Period): Promise<string[]> {
  const catalogue = await history.catalogue();
  const notices: string[] = [];
  for (const { subject, name } of catalogue.subjects.filter(({ kind }) => kind === 'cluster')) {
    const keys = seriesKeysOf(catalogue, [subject], null).keys.slice(0, 1);
    const { notice } = await history.query({ keys, ...period, maxPoints: 2, fillsGaps: true });
    if (notice !== null) notices.push(`${name}: ${notice}`);
  }
  return notices;
}

/** Resolves reused names in favour of the node or host that existed in `period`. The others can still be found by id. */
export function catalogueInPeriod({ subjects, metrics }: HistoryCatalogue, period: Period): HistoryCatalogue {
  const taken = new Set(subjects.filter((one) => wasMemberDuring(one, period)).map(({ name }) => name));
  return {
    metrics,
    subjects: subjects.map((one) =>
      wasMemberDuring(one, period) || !taken.has(one.name) ? one : { ...one, name: one.subject },
    ),
  };
}

/** The series to query. Throws UsageError with the existing names. */
export function seriesKeysOf(
  { subjects, metrics }: HistoryCatalogue,
  of: readonly string[],
  wanted: readonly string[] | null,
): { keys: string[]; leftOut: string | null } {
  const known = new Set<string>();
  const chosen = of.flatMap((asked) => {
    const named = subjects.filter(({ subject, name }) => subject === asked || name === asked);
    if (named.length === 0) {
      const names = subjects.map(({ name }) => name).join(', ');
      throw new UsageError(
        `there is no history for "${asked}". ${names === '' ? 'Nothing is recorded yet.' : `Available: ${names}.`}`,
      );
    }
    const present = named.find(({ leftAtUnixMs }) => leftAtUnixMs === undefined);
    return named.filter((one) => one === present || one.leftAtUnixMs !== undefined);
  });
  const keys = chosen.flatMap((found) => {
    const names = metrics.filter(({ kind }) => kind === found.kind).map(({ metric }) => metric);
    for (const metric of names) known.add(metric);
    return names.filter((metric) => wanted?.includes(metric) ?? true).map((metric) => `${found.subject}/${metric}`);
  });
  const missing = wanted?.filter((metric) => !known.has(metric)) ?? [];
  if (missing.length === 0) return { keys, leftOut: null };
  const cause = `there is no metric ${formatList(
    missing.map((metric) => `"${metric}"`),
    'or',
  )} for ${formatList(of, 'or')}`;
  const isMisspelt = missing.some((name) => !metrics.some(({ metric }) => metric === name));
  if (isMisspelt || keys.length === 0) throw new UsageError(`${cause}. Available metrics: ${[...known].join(', ')}.`);
  return { keys, leftOut: cause };
}

function csv({ atUnixMs, series }: HistoryBatch): OutputLines {
  const columns = Object.entries(series);
  const head = ['time', ...columns.map(([key]) => key)].map(quoted).join(',');
  const rows = atUnixMs.map((at, row) =>
    [new Date(at).toISOString(), ...columns.map(([, values]) => values[row] ?? '')].join(','),
  );
  return [head, ...rows];
}

/** Quotes a CSV cell (RFC 4180). */
function quoted(text: string): string {
  return /[",\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

function describeCatalogue({ metrics, subjects }: HistoryCatalogue): OutputLines {
  return joinParagraphs([
    formatGrid(
      ['name', 'id', 'kind'],
      subjects.map(({ name, subject, kind }) => [name, subject, kind]),
    ),
    formatGrid(
      ['kind', 'metric', 'unit', 'description'],
      metrics.map(({ kind, metric, unit, help }) => [kind, metric, unit, help]),
    ),
  ]);
}

function describeStatus(status: HistoryStatus): OutputLines {
  const { file } = status;
  const oldest = file?.oldestUnixMs == null ? 'nothing yet' : formatInstant(file.oldestUnixMs);
  return formatGrid(
    ['what', ''],
    [
      ['state', status.state],
      ['file', file?.path ?? null],
      ['size', file ? formatBytes(file.bytes) : null],
      ['oldest', file ? oldest : null],
      ['seconds dropped', status.droppedSeconds],
      ['last failure', status.lastFailure ?? '–'],
      ['notice', status.notice ?? '–'],
      ['Prometheus', status.prometheusUrl ?? '–'],
      ['in memory', formatBytes(status.memoryBytes)],
    ],
  );
}
