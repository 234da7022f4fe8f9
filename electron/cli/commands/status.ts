/** The state of clusters: once, continuously, or as exit code. */
import { fromJsonDiffs } from '../../contract/basics/json-diff.ts';
import type { FleetSnapshot } from '../../contract/fleet.ts';
import type { ClusterView, HostView } from '../../contract/model/model.ts';
import { clusterVersionsOf, describeClusterVersions } from '../../shared/cluster-versions.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import { defineCommand } from '../parsing/command.ts';
import { printNote, printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { withReadOnlyEngine } from '../starting/with-engine.ts';
import { type OutputLines, joinParagraphs } from '../printing/lines.ts';
import { awaitProbedClusters } from '../running/observed.ts';
import { canRedraw, stdoutClosedSignal, print, printJson, redrawScreen, isShortForm } from '../printing/output.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import { linesOfReport, type Report, printHeldNotes } from '../printing/report.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { waitForInterrupt } from '../starting/signals.ts';
import { formatTable } from '../printing/table.ts';
import { statusReport } from './status-report.ts';
import { describeCluster, leaderOf } from './status-text.ts';
import { formatZonedTime } from '../../shared/times.ts';

/** 1 and 2 are not used, because they mean that the command itself failed. */
const exitCodes = { ok: 0, warn: 3, unknown: 5, bad: 4 } as const satisfies Record<
  ClusterView['health']['level'],
  number
>;

/** The worst first. */
const LEVELS = ['bad', 'unknown', 'warn', 'ok'] as const;

const REDRAW_MS = 900;

export const statusCommands = [
  defineCommand('cluster list', {
    about: 'list all clusters with their nodes, version, leader and health',
    engine: 'reading',
    async run(given, client) {
      const clusters = await awaitProbedClusters(client, undefined);
      const listed = clusters.map((one) => ({ ...one, versions: clusterVersionsOf(one) }));
      printResult(given, { clusters: listed }, () => formatTable(clusters, clusterColumns) ?? 'No clusters yet.');
    },
  }),
  ...(['cluster status [cluster]', 'status [cluster]'] as const).map((usage) =>
    defineCommand(usage, {
      about: "show a cluster's health, what to do next, its nodes and its last backup",
      options: {
        '--exit-code': 'report the health in the exit code; if several clusters are shown, report the worst health',
        '--watch': {
          about: 'keep updating the status until Ctrl-C; with --json, print one object per line',
          conflicts: ['exitCode'],
        },
      },
      notes: `
Exit codes with --exit-code: 0 healthy; 3 impaired, but writes work; 4 writes have stopped, or
no client is being served; 5 health is unknown, the cluster is starting, or there is no cluster.`,
      engine: 'none',
      run(given) {
        const show = async (client: ReadOnlyClient): Promise<void> => {
          const clusters = await awaitProbedClusters(client, given.cluster);
          if (given.watch) return watch(client, given, given.cluster && clusters[0]?.clusterId);
          const { hosts } = await client.fleet.get();
          printResult(given, { clusters }, () => describeClusters(clusters, hosts));
          if (given.exitCode) process.exitCode = exitCodeOf(clusters);
        };
        return withReadOnlyEngine({ ...given, isRepeatable: !given.watch }, show);
      },
    }),
  ),
];

const clusterColumns: TableColumns<ClusterView> = {
  cluster: (one) => one.name,
  nodes: (one) => one.nodes.length,
  version: (one) => describeClusterVersions(one) ?? 'unknown',
  leader: leaderOf,
  health: (one) => one.health.headline,
};

function exitCodeOf(clusters: readonly ClusterView[]): number {
  const levels = new Set(clusters.map(({ health }) => health.level));
  if (levels.size === 0) return exitCodes.unknown;
  return exitCodes[LEVELS.find((level) => levels.has(level)) ?? 'ok'];
}

/** Redraws the status at a terminal. Elsewhere, prints a line for each change of health. */
async function watch(client: ReadOnlyClient, options: GlobalOptions, clusterId: string | undefined): Promise<void> {
  const ended = new AbortController();
  void waitForInterrupt().then(() => ended.abort());
  const signal = AbortSignal.any([ended.signal, stdoutClosedSignal]);
  const isScreen = canRedraw('stdout') && !options.json;
  printHeldNotes();
  if (isScreen) redrawScreen([]);
  const said = new Map<string, string>();
  let shown = { headlines: '', atMs: Number.NEGATIVE_INFINITY };
  try {
    for await (const fleet of fromJsonDiffs<FleetSnapshot>(await client.fleet.changes(undefined, { signal }))) {
      const clusters = fleet.clusters.filter((one) => clusterId === undefined || one.clusterId === clusterId);
      // A change of health is never skipped: an outage may be shorter than the time between two redraws.
      const headlines = clusters.map(({ health }) => health.headline).join('\n');
      if (headlines === shown.headlines && performance.now() - shown.atMs < REDRAW_MS) continue;
      shown = { headlines, atMs: performance.now() };
      if (isScreen)
        redrawScreen([linesOfReport(describeClusters(clusters, fleet.hosts)), '', formatZonedTime(fleet.atUnixMs)]);
      else if (options.json) printJson({ ok: true, clusters });
      else describeChanges(clusters, said);
      if (clusterId !== undefined && clusters.length === 0) return printNote('The cluster was destroyed.');
    }
  } catch (error) {
    // An engine in another process reports the end of the call as an error.
    if (!signal.aborted) throw error;
  }
}

function describeChanges(clusters: readonly ClusterView[], said: Map<string, string>): void {
  for (const { clusterId, name, health } of clusters) {
    const line = `${name}: ${health.headline} ${health.detail}`;
    if (said.get(clusterId) === line) continue;
    said.set(clusterId, line);
    print(`${new Date().toISOString()} ${line}`);
  }
}

function describeClusters(clusters: readonly ClusterView[], hosts: readonly HostView[]): Report | OutputLines {
  const [only] = clusters;
  if (only === undefined) {
    const outcome = 'No clusters yet.';
    return {
      outcome,
      next: `To create one: ${formatSynodCommand(['cluster', 'create', 'NAME', '--hosts', 'HOSTS'])}`,
      full: () => outcome,
    };
  }
  if (!isShortForm()) return joinParagraphs(clusters.map((cluster) => describeCluster(cluster, hosts)));
  if (clusters.length === 1) return statusReport(only, hosts);
  // The cluster that needs attention comes first.
  const sorted = LEVELS.flatMap((level) => clusters.filter(({ health }) => health.level === level));
  return joinParagraphs(sorted.map((cluster) => linesOfReport(statusReport(cluster, hosts))));
}
