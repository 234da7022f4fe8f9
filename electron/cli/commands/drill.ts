/** `synod drill list|show|save|delete|check|run|simulate|what-if|report`. */
import { type Command, Option } from 'commander';
import { MAX_REPEATS, MAX_SEED, MAX_SIMULATED_NODES, seedAfter } from '../../contract/drills.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import {
  type GlobalOptions,
  note,
  printResult,
  UsageError,
  withEngine,
  withEngineAnew,
  withEngineToRead,
} from '../context.ts';
import { findCluster } from '../find.ts';
import { waitingFor } from '../follow.ts';
import { observedCluster } from '../observed.ts';
import { printData, printJson } from '../output.ts';
import type { ReadingClient } from '../reading-client.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { writeJunit, writePage } from './drill-files.ts';
import { findDrill, seeded } from './drill-input.ts';
import { type RunOptions, runDrills } from './drill-run.ts';
import { describePrediction, describePreview, describeReport, describeRuns } from './drill-text.ts';
import { wholeNumber } from './lab.ts';
import { askWhatIf, type VariantOptions, variantsOf, variantsOption } from './what-if.ts';

const DRILL = 'a file, "-" for standard input, a saved drill, one that comes with Synod, or the id of an earlier run';
const FORMAT = `
A drill is a YAML file. \`synod drill show leader-alone\` prints an example. The exit code is 0 only if every drill passes.`;
const SIMULATED_NODES = 5;

interface Options extends RunOptions, VariantOptions {
  readonly nodes?: number;
  readonly html?: string;
  readonly replace?: boolean;
  readonly drill?: string;
}

export function addDrillCommands(program: Command): void {
  const drill = program.command('drill').description('inject faults while test clients work, and check the results');
  const stateDir = () => resolveStateDir(program.opts<GlobalOptions>().state);
  const doing =
    <A>(
      work: (client: EngineClient, argument: A, options: Options) => Promise<void>,
      using: typeof withEngineAnew = withEngine,
    ) =>
    (argument: A, options: Options) =>
      using(stateDir(), (client) => work(client, argument, { ...program.opts(), ...options }));
  const reading =
    <A>(work: (client: ReadingClient, argument: A, options: Options) => Promise<void>) =>
    (argument: A, options: Options) =>
      withEngineToRead(stateDir(), (client) => work(client, argument, { ...program.opts(), ...options }));
  const onCluster = (name: string, description: string) =>
    drill
      .command(name)
      .argument('<drill>', DRILL)
      .description(description)
      .option('--cluster <cluster>', 'the cluster, if there are several')
      .option(
        '--seed <number>',
        'random seed; reuse that of an earlier run to get the same targets and times',
        wholeNumber(0, MAX_SEED),
      );
  const repeat = () =>
    new Option(
      '--repeat <times>',
      'number of runs, each with the next seed; stops after the first that does not pass',
    ).argParser(wholeNumber(1, MAX_REPEATS));

  drill
    .command('list')
    .description('list the saved drills and those that come with Synod')
    .action(() => withEngineToRead(stateDir(), (client) => list(client, program.opts())));
  drill
    .command('show')
    .argument('<drill>', DRILL)
    .description("print a drill's file, as a template for your own")
    .action(reading(show));
  drill
    .command('save')
    .argument('<drill>', DRILL)
    .description('save a drill in this console, under the name in its file')
    .option('--replace', 'overwrite a saved drill of that name')
    .action(doing(save, withEngineAnew));
  drill
    .command('delete')
    .argument('<name>', 'a saved drill')
    .description('delete a saved drill; its reports stay')
    .action(doing(remove));
  onCluster('check', 'show what a drill would do, without running it').action(doing(check));
  onCluster('run', 'run a drill, end its faults, and check the results')
    .argument('[more...]', 'further drills, which run one after the other')
    .addOption(repeat())
    .option('--report <file>', 'write an HTML page about the first run that does not pass, or else the last')
    .option('--junit <file>', 'write all runs as JUnit XML')
    .option('--yes', 'run without asking, even if writes stop or a node is deleted')
    .option('--confirm <cluster>', "like --yes, but only if this is the cluster's name")
    .option(
      '--allow-commands',
      "run the commands of the drill's steps and probes without asking; --yes does not allow them",
    )
    .option('--why <text>', 'reason, for the audit')
    .addHelpText('after', FORMAT)
    .action((first: string, more: string[], options: Options) => doing(runDrills)([first, ...more], options));
  onCluster('simulate', 'run a drill in the simulator, on a model of the cluster')
    .addOption(repeat())
    .addOption(
      new Option('--nodes <count>', `simulate this many nodes instead; ${SIMULATED_NODES} if there is no cluster`)
        .argParser(wholeNumber(1, MAX_SIMULATED_NODES))
        .conflicts('cluster'),
    )
    .action(reading(simulate));
  onCluster('what-if', 'simulate a drill with other settings and layouts, side by side')
    .addOption(variantsOption())
    .action(doing(whatIf));
  drill
    .command('report')
    .argument('[operation]', 'id of a run; without it, all runs are listed')
    .description('show the reports of earlier runs')
    .option('--cluster <cluster>', 'only runs on this cluster')
    .option('--drill <name>', 'only runs of this drill')
    .option('--html <file>', 'write the report as an HTML page')
    .option('--junit <file>', 'write the report as JUnit XML')
    .action(reading(showReports));
}

async function list(client: ReadingClient, options: Options): Promise<void> {
  const drills = await client.drills.list();
  const rows = drills.map(({ name, about, isSaved }) => [name, isSaved ? `(saved) ${about}` : about]);
  printResult(options, { ok: true, drills }, () => table(['drill', 'what happens'], rows));
}

async function show(client: ReadingClient, name: string, options: Options): Promise<void> {
  const { text } = await findDrill(client, name);
  if (options.json) printJson({ ok: true, name, text });
  else await printData(`${text.trimEnd()}\n`);
}

async function save(client: EngineClient, given: string, options: Options): Promise<void> {
  const { text, source } = await findDrill(client, given);
  const drill = await client.drills.save({ text, source, replace: options.replace === true });
  printResult(options, { ok: true, drill }, () => `Saved as ${drill.name}.`);
}

async function remove(client: EngineClient, name: string, options: Options): Promise<void> {
  const drill = await client.drills.delete({ name });
  printResult(options, { ok: true, drill }, () => [
    `# Deleted the saved drill ${drill.name}. This was its file:`,
    ...drill.text.trimEnd().split(/\r?\n/),
  ]);
}

async function check(client: EngineClient, given: string, options: Options): Promise<void> {
  const file = await seeded(client, given, options);
  const { clusterId } = await observedCluster(client, options.cluster);
  const preview = await client.drills.check({ ...file, clusterId });
  printResult(options, { ok: preview.refusals.length === 0, ...preview }, () => describePreview(preview));
  if (preview.refusals.length > 0) process.exitCode = 1;
}

async function simulate(client: ReadingClient, given: string, options: Options): Promise<void> {
  const file = await seeded(client, given, options);
  const hasCluster = options.cluster !== undefined || (await client.fleet.get()).clusters.length > 0;
  const on =
    options.nodes === undefined && hasCluster
      ? { clusterId: (await observedCluster(client, options.cluster)).clusterId }
      : { nodes: options.nodes ?? SIMULATED_NODES };
  const { repeat = 1 } = options;
  for (let done = 0; ; done++) {
    const seed = seedAfter(file.seed, done);
    if (repeat > 1) note(`Run ${done + 1} of ${repeat}, seed ${seed}`);
    const prediction = await waitingFor('the simulator', client.drills.simulate({ ...file, seed, on }));
    const ok = prediction.verdict === 'pass';
    if (!ok) process.exitCode = 1;
    if (!ok || done + 1 === repeat)
      return printResult(options, { ok, seed, prediction }, () => describePrediction(prediction, seed));
  }
}

async function whatIf(client: EngineClient, given: string, options: Options): Promise<void> {
  const file = await seeded(client, given, options);
  const { clusterId } = await observedCluster(client, options.cluster);
  const { result, lines } = await askWhatIf(client, { ...file, clusterId, variants: variantsOf(options) });
  printResult(options, result, () => lines);
}

async function showReports(client: ReadingClient, operationId: string | undefined, options: Options): Promise<void> {
  if (operationId !== undefined) {
    const report = await client.drills.report({ operationId });
    if (![undefined, report.cluster, report.clusterId].includes(options.cluster))
      throw new UsageError(`${operationId} ran on ${report.cluster}, not on ${options.cluster}`);
    if (![undefined, report.drill].includes(options.drill))
      throw new UsageError(`${operationId} is a run of ${report.drill}, not of ${options.drill}`);
    const page = await client.drills.page({ operationId });
    writePage(options.html, { report, page });
    writeJunit(options.junit, [report]);
    return printResult(options, { ok: true, report }, () => describeReport(report, page));
  }
  if (options.html !== undefined) throw new UsageError('--html needs the id of a run');
  if (options.junit !== undefined) throw new UsageError('--junit needs the id of a run');
  const clusterId =
    options.cluster === undefined ? null : findCluster(await client.fleet.get(), options.cluster).clusterId;
  const reports = (await client.drills.reports({ clusterId })).filter(
    ({ drill }) => drill === (options.drill ?? drill),
  );
  printResult(options, { ok: true, reports }, () => describeRuns(reports, options.drill));
}
