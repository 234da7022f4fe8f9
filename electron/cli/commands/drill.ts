/** Keeps, checks, runs and simulates drills, and shows their reports. */
import { MAX_SIMULATED_NODES, seedOfRepetition } from '../../contract/drills/drills.ts';
import { defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import { fetchStoredCluster } from '../parsing/find.ts';
import { verbatim } from '../printing/lines.ts';
import { withWaitIndicator } from '../running/progress.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { integerParser } from '../parsing/options.ts';
import { printRawData, printJson } from '../printing/output.ts';
import { formatGrid, formatTable } from '../printing/table.ts';
import {
  drillArgument,
  drillOptions,
  findDrill,
  drillRepeatOption,
  runDrills,
  drillRunOptions,
  findDrillWithSeed,
} from './drill-run.ts';
import {
  describeDrillPrediction,
  describeDrillPreview,
  describeDrillReport,
  drillRunColumns,
  writeJunit,
  writeDrillReportPage,
} from './drill-text.ts';

const SIMULATED_NODES = 5;

export const drillCommands = [
  defineCommandGroup('drill', 'run chaos tests that inject faults under client load and check the results'),
  defineCommand('drill list', {
    about: 'list saved and built-in drills',
    engine: 'reading',
    async run(given, client) {
      const drills = await client.drills.list();
      const rows = drills.map(({ name, about, isSaved }) => [name, isSaved ? `(saved) ${about}` : about]);
      printResult(given, { drills }, () => formatGrid(['drill', 'what happens'], rows));
    },
  }),
  defineCommand('drill show <drill>', {
    about: "print a drill's YAML file, which you can use as a template",
    args: drillArgument,
    engine: 'reading',
    async run({ drill: name, json }, client) {
      const { text } = await findDrill(client, name);
      if (json) printJson({ ok: true, name, text });
      else await printRawData(`${text.trimEnd()}\n`);
    },
  }),
  defineCommand('drill save <drill>', {
    about: 'save a drill so that you can run it by name; the name comes from the drill file',
    args: drillArgument,
    options: { '--replace': 'overwrite a saved drill' },
    engine: 'anew',
    async run(given, client) {
      const { text, source } = await findDrill(client, given.drill);
      const drill = await client.drills.save({ text, source, replace: given.replace === true });
      printResult(given, { drill }, () => `Saved as ${drill.name}.`);
    },
  }),
  defineCommand('drill delete <name>', {
    about: 'delete a saved drill but keep its reports',
    async run(given, client) {
      const drill = await client.drills.delete({ name: given.name });
      const file = drill.text.trimEnd().split(/\r?\n/);
      printResult(given, { drill }, () =>
        verbatim([`# Deleted the saved drill ${drill.name}. This was its file:`, file]),
      );
    },
  }),
  defineCommand('drill check <drill>', {
    about: 'show what a drill would do',
    args: drillArgument,
    options: drillOptions,
    async run(given, client) {
      const file = await findDrillWithSeed(client, given.drill, given);
      const { clusterId } = await awaitObservedCluster(client, given.cluster);
      const preview = await client.drills.check({ ...file, clusterId });
      printResult(given, { ok: preview.refusals.length === 0, ...preview }, () => describeDrillPreview(preview));
    },
  }),
  defineCommand('drill run <drill> [more...]', {
    about: 'run one or more drills in sequence; exit with code 0 only if all pass',
    args: drillArgument,
    options: drillRunOptions,
    // A step may run a command on any host, and its safety check needs the state of all clusters on that host.
    isOnDemand: false,
    run: (given, client) => runDrills(client, [given.drill, ...given.more], given),
  }),
  defineCommand('drill simulate <drill>', {
    about: 'predict the result of a drill by simulating it; the real cluster is not affected',
    args: drillArgument,
    options: {
      ...drillOptions,
      ...drillRepeatOption,
      '--nodes <count>': {
        about: `number of nodes to simulate (default: taken from your cluster, or ${SIMULATED_NODES} if you have no cluster)`,
        parse: integerParser(1, MAX_SIMULATED_NODES),
        conflicts: ['cluster'],
      },
    },
    engine: 'reading',
    async run({ cluster, nodes, repeat = 1, ...given }, client) {
      const file = await findDrillWithSeed(client, given.drill, given);
      const hasCluster = cluster !== undefined || (await client.fleet.get()).clusters.length > 0;
      const on =
        nodes === undefined && hasCluster
          ? { clusterId: (await awaitObservedCluster(client, cluster)).clusterId }
          : { nodes: nodes ?? SIMULATED_NODES };
      for (let done = 0; ; done++) {
        const seed = seedOfRepetition(file.seed, done);
        if (repeat > 1) printNote(`Run ${done + 1} of ${repeat}, seed ${seed}`);
        const prediction = await withWaitIndicator(
          'running the simulator',
          client.drills.simulate({ ...file, seed, on }),
        );
        const ok = prediction.verdict === 'pass';
        if (!ok || done + 1 === repeat)
          return printResult(given, { ok, seed, prediction }, () => describeDrillPrediction(prediction, seed));
      }
    },
  }),
  defineCommand('drill report [operation]', {
    about: 'show the report of a drill run, or list all runs if no ID is specified',
    options: {
      '--cluster <cluster>': 'show only runs on this cluster',
      '--drill <name>': 'show only runs of this drill',
      '--html <file>': 'write the report as HTML',
      '--junit <file>': 'write the report as JUnit XML',
    },
    engine: 'reading',
    async run({ operation: operationId, cluster, drill, html, junit, ...given }, client) {
      if (operationId === undefined) {
        if (html || junit) throw new UsageError(`${html ? '--html' : '--junit'} needs the id of a run`);
        const clusterId = cluster === undefined ? null : (await fetchStoredCluster(client, cluster)).clusterId;
        const reports = (await client.drills.reports({ clusterId })).filter((one) => !drill || one.drill === drill);
        const none = drill === undefined ? 'No drill has run.' : `There is no report of ${drill}.`;
        return printResult(given, { reports }, () => formatTable(reports, drillRunColumns) ?? none);
      }
      const report = await client.drills.report({ operationId });
      if (![undefined, report.cluster, report.clusterId].includes(cluster))
        throw new UsageError(`${operationId} ran on ${report.cluster}, not on ${cluster}`);
      if (drill && drill !== report.drill)
        throw new UsageError(`${operationId} is a run of ${report.drill}, not of ${drill}`);
      const page = await client.drills.page({ operationId });
      writeDrillReportPage(html, { report, page });
      writeJunit(junit, [report]);
      printResult(given, { report }, () => describeDrillReport(report, page));
    },
  }),
];
