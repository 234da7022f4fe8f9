/** `synod drill list|show|save|delete|check|run|simulate|report`. */
import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { type Command, Option } from 'commander';
import {
  type DrillOrder,
  type DrillReport,
  MAX_REPEATS,
  MAX_SEED,
  MAX_SIMULATED_NODES,
  seedAfter,
} from '../../contract/drills.ts';
import type { Failure } from '../../contract/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { again } from '../again.ts';
import { agree, type Consent, refuseOtherName } from '../consent.ts';
import {
  CommandFailure,
  failureIn,
  type GlobalOptions,
  note,
  printResult,
  UsageError,
  withEngine,
} from '../context.ts';
import { findCluster } from '../find.ts';
import { follow, waitingFor } from '../follow.ts';
import { hintsFor } from '../hints.ts';
import { localPath } from '../local-path.ts';
import { observedCluster } from '../observed.ts';
import { printData, printJson } from '../output.ts';
import { wasInterrupted } from '../signals.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { findDrill } from './drill-input.ts';
import { describePrediction, describePreview, describeReport, describeRuns } from './drill-text.ts';
import { wholeNumber } from './lab.ts';

const DRILL = 'a file, "-" for standard input, a saved drill, one that comes with Synod, or the id of an earlier run';
const FORMAT = `
A drill is a YAML file. \`synod drill show leader-alone\` prints an example. The exit code is 0 only if the drill passes.`;
const SIMULATED_NODES = 5;

interface Options extends GlobalOptions, Consent {
  readonly cluster?: string;
  readonly seed?: number;
  readonly repeat?: number;
  readonly nodes?: number;
  readonly report?: string;
  readonly html?: string;
  readonly replace?: boolean;
  readonly why?: string;
}

export function addDrillCommands(program: Command): void {
  const drill = program.command('drill').description('inject faults while test clients work, and check the results');
  const stateDir = () => resolveStateDir(program.opts<GlobalOptions>().state);
  const doing =
    <A>(work: (client: EngineClient, argument: A, options: Options) => Promise<void>) =>
    (argument: A, options: Options) =>
      withEngine(stateDir(), (client) => work(client, argument, { ...program.opts(), ...options }));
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
    .action(() => withEngine(stateDir(), (client) => list(client, program.opts())));
  drill
    .command('show')
    .argument('<drill>', DRILL)
    .description("print a drill's file, as a template for your own")
    .action(doing(show));
  drill
    .command('save')
    .argument('<drill>', DRILL)
    .description('save a drill in this console, under the name in its file')
    .option('--replace', 'overwrite a saved drill of that name')
    .action(doing(save));
  drill
    .command('delete')
    .argument('<name>', 'a saved drill')
    .description('delete a saved drill; its reports stay')
    .action(doing(remove));
  onCluster('check', 'show what a drill would do, without running it').action(doing(check));
  onCluster('run', 'run a drill, end its faults, and check the results')
    .addOption(repeat())
    .option('--report <file>', 'write the report of the last run as an HTML page')
    .option('--yes', 'run without asking, even if writes stop or a node is deleted')
    .option('--confirm <cluster>', "like --yes, but only if this is the cluster's name")
    .option('--why <text>', 'reason, for the audit')
    .addHelpText('after', FORMAT)
    .action(doing(run));
  onCluster('simulate', 'run a drill in the simulator, on a model of the cluster')
    .addOption(repeat())
    .addOption(
      new Option('--nodes <count>', `simulate this many nodes instead; ${SIMULATED_NODES} if there is no cluster`)
        .argParser(wholeNumber(1, MAX_SIMULATED_NODES))
        .conflicts('cluster'),
    )
    .action(doing(simulate));
  drill
    .command('report')
    .argument('[operation]', 'id of a run; without it, all runs are listed')
    .description('show the reports of earlier runs')
    .option('--cluster <cluster>', 'only runs on this cluster')
    .option('--html <file>', 'write the report as an HTML page')
    .action(doing(showReports));
}

async function list(client: EngineClient, options: Options): Promise<void> {
  const drills = await client.drills.list();
  const rows = drills.map(({ name, about, isSaved }) => [name, isSaved ? `(saved) ${about}` : about]);
  printResult(options, { ok: true, drills }, () => table(['drill', 'what happens'], rows));
}

async function show(client: EngineClient, name: string, options: Options): Promise<void> {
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

async function seeded(client: EngineClient, given: string, options: Options) {
  const found = await findDrill(client, given);
  return { ...found, seed: options.seed ?? found.seed ?? randomInt(MAX_SEED) };
}

async function check(client: EngineClient, given: string, options: Options): Promise<void> {
  const file = await seeded(client, given, options);
  const { clusterId } = await observedCluster(client, options.cluster);
  const preview = await client.drills.check({ ...file, clusterId });
  printResult(options, { ok: preview.refusals.length === 0, ...preview }, () => describePreview(preview));
  if (preview.refusals.length > 0) process.exitCode = 1;
}

/** Returns the result of the first run that does not pass, or of the last. Sets the exit code. */
async function repeated<T extends { ok: boolean }>(
  firstSeed: number,
  { repeat = 1 }: Options,
  once: (seed: number) => Promise<T>,
): Promise<T> {
  for (let done = 0; ; done++) {
    const seed = seedAfter(firstSeed, done);
    if (repeat > 1) note(`Run ${done + 1} of ${repeat}, seed ${seed}`);
    const result = await once(seed);
    if (!result.ok) process.exitCode = 1;
    if (!result.ok || done + 1 === repeat || wasInterrupted()) return result;
  }
}

async function run(client: EngineClient, given: string, options: Options): Promise<void> {
  const file = await seeded(client, given, options);
  const { clusterId, name } = await observedCluster(client, options.cluster);
  refuseOtherName(options, name);
  const preview = await client.drills.check({ ...file, clusterId });
  const { refusals, warnings, stopsWrites, deletesData } = preview;
  for (const warning of warnings) note(`warning: ${warning}`);
  // A refusal comes back from the engine with its hints.
  if (refusals.length === 0) for (const hint of hintsFor(preview)) note(hint);
  const what = [stopsWrites, deletesData].filter(Boolean).join(' ');
  const asks = refusals.length === 0 && what !== '';
  if (asks) await agree(options, { what, name, isTyped: deletesData !== null });
  const isAgreed = options.yes === true || options.confirm !== undefined;
  const consent = { mayStopWrites: isAgreed || (asks && stopsWrites !== null), confirmName: asks ? name : null };
  const order = { ...file, ...consent, clusterId, why: options.why ?? null };
  const result = await repeated(file.seed, options, (seed) => runOnce(client, { ...order, seed }));
  await printReport(client, result, { ...options, ...(options.report && { html: options.report }) });
}

interface Reported {
  readonly ok: boolean;
  readonly report: DrillReport;
  readonly error?: Failure;
}

/** A signal stops the drill, which is then healed and judged as usual. */
async function runOnce(client: EngineClient, order: DrillOrder): Promise<Reported> {
  const started = await client.drills.run(order);
  try {
    await follow(client, started.operationId, again({}), async () => void (await client.operations.stop(started)));
  } catch (error) {
    const report = await client.drills.report(started).catch(() => null);
    if (report === null || !(error instanceof CommandFailure)) throw error;
    return { ok: false, error: failureIn(error), report };
  }
  return { ok: true, report: await client.drills.report(started) };
}

async function simulate(client: EngineClient, given: string, options: Options): Promise<void> {
  const file = await seeded(client, given, options);
  const hasCluster = options.cluster !== undefined || (await client.fleet.get()).clusters.length > 0;
  const on =
    options.nodes === undefined && hasCluster
      ? { clusterId: (await observedCluster(client, options.cluster)).clusterId }
      : { nodes: options.nodes ?? SIMULATED_NODES };
  const result = await repeated(file.seed, options, async (seed) => {
    const prediction = await waitingFor('the simulator', client.drills.simulate({ ...file, seed, on }));
    return { ok: prediction.verdict === 'pass', seed, prediction };
  });
  printResult(options, result, () => describePrediction(result.prediction, result.seed));
}

async function showReports(client: EngineClient, operationId: string | undefined, options: Options): Promise<void> {
  if (operationId !== undefined) {
    const report = await client.drills.report({ operationId });
    if (![undefined, report.cluster, report.clusterId].includes(options.cluster))
      throw new UsageError(`${operationId} ran on ${report.cluster}, not on ${options.cluster}`);
    return printReport(client, { ok: true, report }, options);
  }
  if (options.html !== undefined) throw new UsageError('--html needs the id of a run');
  const clusterId =
    options.cluster === undefined ? null : findCluster(await client.fleet.get(), options.cluster).clusterId;
  const reports = await client.drills.reports({ clusterId });
  printResult(options, { ok: true, reports }, () => describeRuns(reports));
}

async function printReport(client: EngineClient, result: Reported, options: Options): Promise<void> {
  const { report } = result;
  const page = await client.drills.page({ operationId: report.operationId });
  if (options.html !== undefined) writePage(localPath(options.html), page.html, report);
  const remedies = result.error?.remedies?.filter(({ kind }) => kind !== 'showDrillReport');
  printResult(options, result, () => [describeReport(report, page), ...hintsFor({ remedies })]);
}

function writePage(path: string, html: string, { operationId, summary }: DrillReport): void {
  try {
    // An earlier page is replaced; any other file is not.
    writeFileSync(path, html, { flag: /\.html?$/i.test(path) ? 'w' : 'wx' });
  } catch (error) {
    throw new CommandFailure({
      kind: 'cannotWrite',
      message: `${summary} Cannot write the report to ${path}: ${(error as Error).message}`,
      host: null,
      step: null,
      command: null,
      exitCode: null,
      stderr: null,
      nextStep: `To write it elsewhere: synod drill report ${operationId} --html FILE`,
    });
  }
  note(`The report is in ${path}.`);
}
