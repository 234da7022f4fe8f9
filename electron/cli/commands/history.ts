/** `synod history`: recorded samples as CSV, JSON or OpenMetrics text. */
import { writeFile } from 'node:fs/promises';
import { type Command, Option } from 'commander';
import { formatBytes, listed } from '../../../cluster-node/contract/wording.ts';
import type { HistoryBatch, HistoryCatalogue, HistoryStatus } from '../../contract/history.ts';
import { type GlobalOptions, note, printResult, UsageError, withEngineAnew, withEngineToRead } from '../context.ts';
import { type Lines, paragraphs } from '../lines.ts';
import { localPath } from '../local-path.ts';
import { keptPeriodOf, type PeriodOptions, since, upTo } from '../moment.ts';
import { printData } from '../output.ts';
import type { ReadingClient } from '../reading-client.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { wholeNumber } from './lab.ts';

interface QueryOptions extends PeriodOptions {
  readonly metric?: string;
  readonly points: number;
  readonly mean?: boolean;
  readonly source: 'own' | 'prometheus';
}

export function addHistoryCommands(program: Command): void {
  const history = program.command('history').description('show recorded samples of hosts, disks, nodes and clusters');
  const withClient = (work: (client: ReadingClient, options: GlobalOptions) => Promise<void>) => {
    const options = program.opts<GlobalOptions>();
    return withEngineToRead(resolveStateDir(options.state), (client) => work(client, options));
  };

  history
    .command('list')
    .description('list what is recorded, with all metrics')
    .action(() =>
      withClient(async (client, options) => {
        const catalogue = await client.history.catalogue();
        printResult(options, { ok: true, ...catalogue }, () => describeCatalogue(catalogue));
      }),
    );

  history
    .command('query')
    .argument('<of...>', 'hosts, nodes, clusters (by name or id), disks ("db1:/srv/data")')
    .description('print recorded values as CSV, or as JSON with --json')
    .option('--metric <names>', 'only these metrics, separated by commas: "cpuRatio,load1" (default: all)')
    .addOption(since('1h'))
    .addOption(upTo())
    .option('--points <n>', 'maximum number of rows', wholeNumber(2, 600), 600)
    .option('--mean', 'average merged values, instead of keeping the lowest and highest')
    .addOption(
      new Option('--source <source>', 'where the history comes from').choices(['own', 'prometheus']).default('own'),
    )
    .action((of: string[], given: QueryOptions) =>
      withClient(async (client, options) => {
        const { keys, leftOut } = keysOf(await client.history.catalogue(), of, given.metric?.match(/[^\s,]+/g) ?? null);
        if (leftOut !== null) note(`Left out: ${leftOut}.`);
        const batch = await client.history.query({
          keys,
          ...keptPeriodOf(given),
          maxPoints: given.points,
          mean: given.mean === true,
          source: given.source,
        });
        if (batch.notice !== null) note(batch.notice);
        printResult(options, { ok: true, ...batch }, () => csv(batch));
      }),
    );

  history
    .command('export')
    .description(
      'export all samples of a period as OpenMetrics text, for `promtool tsdb create-blocks-from openmetrics`',
    )
    .addOption(since('1d'))
    .addOption(upTo())
    .option('--out <file>', 'write to this file (default: stdout, also with --json)')
    .action((given: PeriodOptions & { out?: string }) =>
      withClient(async (client, options) => {
        const pieces = await client.history.export(keptPeriodOf(given));
        if (given.out !== undefined) {
          await writeFile(localPath(given.out), pieces, { mode: 0o600 }).catch((error: NodeJS.ErrnoException) => {
            throw error.path === undefined ? error : new UsageError(`cannot write ${given.out}: ${error.message}`);
          });
          return printResult(options, { ok: true, file: given.out }, () => `Saved to ${given.out}.`);
        }
        for await (const piece of pieces) await printData(piece);
      }),
    );

  history
    .command('prometheus')
    .argument('[url]', 'its address, such as http://prometheus:9090; without it, Prometheus is no longer used')
    .description('set the Prometheus server that scrapes the nodes, for `query --source prometheus`')
    .action(async (url: string | undefined) => {
      const options = program.opts<GlobalOptions>();
      await withEngineAnew(resolveStateDir(options.state), async (client) => {
        const { version } = await client.history.setPrometheus({ url: url ?? null });
        printResult(options, { ok: true, version }, () =>
          version === null ? 'Prometheus is no longer used.' : `Prometheus ${version} answers.`,
        );
      });
    });

  history
    .command('status')
    .description('show the size and problems of the history file')
    .action(() =>
      withClient(async (client, options) => {
        const status = await client.history.status();
        printResult(options, { ok: true, ...status }, () => describeStatus(status));
      }),
    );
}

/** The series to query. Throws UsageError with the existing names. */
export function keysOf(
  { subjects, metrics }: HistoryCatalogue,
  of: readonly string[],
  wanted: readonly string[] | null,
): { keys: string[]; leftOut: string | null } {
  const known = new Set<string>();
  const keys = of.flatMap((asked) => {
    const found = subjects.find(({ subject, name }) => subject === asked || name === asked);
    if (!found) {
      const names = subjects.map(({ name }) => name).join(', ');
      throw new UsageError(
        `there is no history of "${asked}". ${names === '' ? 'Nothing is recorded yet.' : `There are: ${names}.`}`,
      );
    }
    const names = metrics.filter(({ kind }) => kind === found.kind).map(({ metric }) => metric);
    for (const metric of names) known.add(metric);
    return names.filter((metric) => wanted?.includes(metric) ?? true).map((metric) => `${found.subject}/${metric}`);
  });
  const missing = wanted?.filter((metric) => !known.has(metric)) ?? [];
  if (missing.length === 0) return { keys, leftOut: null };
  const cause = `there is no metric ${listed(
    missing.map((metric) => `"${metric}"`),
    'or',
  )} of ${listed(of, 'or')}`;
  const isMisspelt = missing.some((name) => !metrics.some(({ metric }) => metric === name));
  if (isMisspelt || keys.length === 0) throw new UsageError(`${cause}. There are: ${[...known].join(', ')}.`);
  return { keys, leftOut: cause };
}

function csv({ atUnixMs, series }: HistoryBatch): Lines {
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

function describeCatalogue({ metrics, subjects }: HistoryCatalogue): Lines {
  return paragraphs([
    table(
      ['name', 'id', 'kind'],
      subjects.map(({ name, subject, kind }) => [name, subject, kind]),
    ),
    table(
      ['kind', 'metric', 'unit', 'description'],
      metrics.map(({ kind, metric, unit, help }) => [kind, metric, unit, help]),
    ),
  ]);
}

function describeStatus(status: HistoryStatus): Lines {
  const { file } = status;
  const oldest = file?.oldestUnixMs == null ? 'nothing yet' : new Date(file.oldestUnixMs).toISOString();
  return table(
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
