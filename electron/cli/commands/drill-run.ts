/** Finds the drills that a command names, checks all and gets consent for them, then runs one after the other. */
import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  type DrillRequest,
  type DrillPreview,
  type DrillReport,
  type DrillInput,
  MAX_DRILL_CHARACTERS,
  MAX_DRILL_REPETITIONS,
  MAX_DRILL_SEED,
  seedOfRepetition,
} from '../../contract/drills/drills.ts';
import { type Failure, operationIdSchema } from '../../contract/model/model.ts';
import { drillSeriesPage } from '../../engine/drills/report/series-page.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatRerunCommand } from '../printing/rerun-command.ts';
import type { CommandArgs } from '../parsing/command.ts';
import { requireConsent, hasConsent, checkConfirmedName } from '../running/consent.ts';
import { CommandFailure, UsageError } from '../printing/errors.ts';
import { toCliFailure } from '../printing/failure.ts';
import { printNote, printResult } from '../printing/result.ts';
import { followOperation } from '../running/follow.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { joinParagraphs } from '../printing/lines.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { clusterOption, consentOptions, integerParser, auditReasonOption } from '../parsing/options.ts';
import { print } from '../printing/output.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import { markCommandInterrupted, onFirstInterrupt, wasInterrupted } from '../starting/signals.ts';
import { formatGrid } from '../printing/table.ts';
import { readTextInput } from '../parsing/text-input.ts';
import {
  describeDrillShellCommands,
  describeDrillExpectations,
  describeDrillReport,
  writeJunit,
  writeDrillReportPage,
  writeInterimReportPage,
} from './drill-text.ts';

export const drillArgument = {
  drill: 'a drill file, "-" for stdin, a name from "drill list", or the ID of an earlier run',
};
export const drillOptions = {
  ...clusterOption,
  '--seed <number>': {
    about: 'seed for the random choices in the drill; the same seed selects the same nodes and durations',
    parse: integerParser(0, MAX_DRILL_SEED),
  },
};
export const drillRepeatOption = {
  '--repeat <times>': {
    about:
      'run the drill this many times, adding 1 to the random seed each time; stop at the first run that does not pass',
    parse: integerParser(1, MAX_DRILL_REPETITIONS),
  },
};
export const drillRunOptions = {
  ...drillOptions,
  ...drillRepeatOption,
  '--report <file>': 'write an HTML report of all drills, with a summary by drill and by application',
  '--junit <file>': 'write the results of all runs to this file as JUnit XML',
  '--allow-commands': 'run the shell commands in the drill file without confirmation (not implied by --yes)',
  ...consentOptions('cluster'),
  '--yes': 'skip the confirmation prompt, even if the drill stops writes or deletes a node',
  ...auditReasonOption,
};
type RunOptions = CommandArgs<typeof drillRunOptions>;

/** `seed` is the earlier run's seed, if `given` names a run. Throws UsageError. */
export async function findDrill(
  client: ReadOnlyClient,
  given: string,
): Promise<{ text: string; source: string; seed?: number }> {
  if (given === '-' || existsSync(resolveLocalPath(given)))
    return readTextInput(given, { what: 'a drill file', maxCharacters: MAX_DRILL_CHARACTERS });
  const drills = await client.drills.list();
  const found = drills.find(({ name }) => name === given);
  if (found !== undefined) return { text: found.text, source: given };
  if (operationIdSchema.safeParse(given).success) {
    const { text, seed } = await client.drills.report({ operationId: given });
    return { text, source: given, seed };
  }
  throw new UsageError(
    `there is no file or drill named "${given}". Available drills: ${drills.map(({ name }) => name).join(', ')}`,
  );
}

export async function findDrillWithSeed(client: ReadOnlyClient, given: string, options: { readonly seed?: number }) {
  const found = await findDrill(client, given);
  return { ...found, seed: options.seed ?? found.seed ?? randomInt(MAX_DRILL_SEED) };
}

/** One drill of the command line, and what has become of it. */
interface QueuedDrill {
  readonly source: string;
  readonly reports: DrillReport[];
  /** Why an expected run has no report. null: no report is missing. */
  missing: string | null;
  error?: Failure;
}

const UNFINISHED = 'No result: the command exited before this drill finished.';

export async function runDrills(client: EngineClient, given: string[], options: RunOptions): Promise<void> {
  const queuedDrills = given.map((source): QueuedDrill => ({ source, reports: [], missing: UNFINISHED }));
  // Save before running, so that a killed job does not leave the previous job's results in the report files.
  save(queuedDrills, options);
  const orders = await ordersFor(client, given, options).catch((error: unknown) => {
    for (const queuedDrill of queuedDrills)
      queuedDrill.missing = `Not run: ${error instanceof UsageError ? error.message : toCliFailure(error).message}`;
    save(queuedDrills, options);
    throw error;
  });
  // Handle signals between runs too, so that the reports are still written.
  const stopListening = onFirstInterrupt(markCommandInterrupted);
  try {
    for (const [at, order] of orders.entries()) {
      const queued = queuedDrills[at] as QueuedDrill;
      if (queuedDrills.length > 1) printNote(`Drill ${at + 1} of ${queuedDrills.length}: ${order.source}`);
      await runQueued(client, { queued, order, onRun: () => save(queuedDrills, options) }, options);
      const obstacle = obstacleAfter(queued);
      if (obstacle === null) continue;
      for (const later of queuedDrills.slice(at + 1)) later.missing = `Not run: ${obstacle}.`;
      break;
    }
    save(queuedDrills, options);
    await printQueuedDrills(client, queuedDrills, options);
  } finally {
    stopListening();
  }
}

const runsOf = ({ source, reports, missing }: QueuedDrill) => [
  ...reports,
  ...(missing === null ? [] : [{ drill: source, reason: missing }]),
];

function save(queuedDrills: readonly QueuedDrill[], { junit, report }: RunOptions): void {
  writeJunit(junit, queuedDrills.flatMap(runsOf));
  writeInterimReportPage(report, queuedDrills.flatMap(runsOf));
}

async function ordersFor(client: EngineClient, given: string[], options: RunOptions): Promise<DrillRequest[]> {
  if (given.filter((one) => one === '-').length > 1)
    throw new UsageError('only one drill can be read from standard input');
  const files = await Promise.all(given.map((one) => findDrillWithSeed(client, one, options)));
  const { clusterId, name } = await awaitObservedCluster(client, options.cluster);
  checkConfirmedName(options, name);
  const checked = [];
  for (const file of files) {
    const drill = { ...file, clusterId };
    const preview = await client.drills.check(drill);
    // Print every drill's commands before any refusal, because one option allows them all. Use `print`, because `printNote`
    // would rewrite calls of synod.
    if (hasCommands(preview)) print(describeDrillShellCommands(preview), 'stderr');
    checked.push({ drill, preview });
  }
  const orders: DrillRequest[] = [];
  for (const { drill, preview } of checked) {
    if (files.length > 1) printNote(`Checking ${drill.source}`);
    orders.push(await agreedOrder(drill, preview, { ...options, name }));
  }
  return orders;
}

/** `name` is the cluster's name. */
async function agreedOrder(
  drill: DrillInput,
  preview: DrillPreview,
  { name, ...options }: RunOptions & { name: string },
): Promise<DrillRequest> {
  const { refusals, warnings, stopsWrites, deletesData } = preview;
  for (const warning of warnings) printNote(`warning: ${warning}`);
  // Do not print refusals here. The engine repeats them with hints at run time, unless an earlier drill has removed their
  // cause.
  if (refusals.length === 0) printNote(...describeDrillExpectations(preview), ...remedyHintsFor(preview));
  const allowCommands = hasCommands(preview);
  const question = `Allow the commands of ${preview.name}?`;
  if (allowCommands)
    await requireConsent(options, {
      by: ['allowCommands'],
      what: `${preview.name} runs commands.`,
      question,
      lead: 'To allow them',
    });
  const what = [stopsWrites, deletesData].filter(Boolean).join(' ');
  const asks = refusals.length === 0 && what !== '';
  if (asks) await requireConsent(options, { what, names: deletesData === null ? [] : [name] });
  return {
    ...drill,
    // The verdict must use the limits that were shown.
    latencies: preview.latencies,
    allowCommands,
    folder: resolveLocalPath('.'),
    mayStopWrites: hasConsent(options) || (asks && stopsWrites !== null),
    confirmName: hasConsent(options) || asks ? name : null,
    why: options.why ?? null,
  };
}

const hasCommands = ({ commands = [], stepCommands = [] }: DrillPreview) => commands.length + stepCommands.length > 0;

/** Runs a drill with each of its seeds, until a run does not pass. */
async function runQueued(
  client: EngineClient,
  { queued, order, onRun }: { queued: QueuedDrill; order: DrillRequest; onRun: () => void },
  { repeat = 1 }: RunOptions,
): Promise<void> {
  for (let done = 0; done < repeat && !queued.error && !wasInterrupted(); done++) {
    const seed = seedOfRepetition(order.seed, done);
    if (repeat > 1) printNote(`Run ${done + 1} of ${repeat}, seed ${seed}`);
    try {
      const { report, error } = await runOnce(client, { ...order, seed });
      queued.reports.push(report);
      if (error) queued.error = error;
      if (error || done + 1 === repeat) queued.missing = null;
    } catch (error) {
      queued.missing = `No result: ${toCliFailure(error).message}`;
      throw error;
    } finally {
      onRun();
    }
  }
}

/** A signal stops the drill, which is then healed and judged as usual. */
async function runOnce(client: EngineClient, order: DrillRequest): Promise<{ report: DrillReport; error?: Failure }> {
  const started = await client.drills.run(order);
  const stop = async () => void (await client.operations.stop(started));
  try {
    if (wasInterrupted()) await stop();
    await followOperation(client, started.operationId, formatRerunCommand({}), stop);
  } catch (error) {
    const report = await client.drills.report(started).catch(() => null);
    if (report === null || !(error instanceof CommandFailure)) throw error;
    return { error: toCliFailure(error), report };
  }
  return { report: await client.drills.report(started) };
}

/** Why no further fault may be injected. null: the next drill may run, even if this one failed. */
function obstacleAfter({ reports }: QueuedDrill): string | null {
  const last = reports.at(-1);
  if (last === undefined || wasInterrupted()) return 'the command was interrupted';
  if (last.verdict === 'aborted' || last.wasAborted) return `${last.drill} was aborted`;
  return last.healing.every(({ holds }) => holds) ? null : `the recovery from ${last.drill} is not confirmed`;
}

async function printQueuedDrills(
  client: EngineClient,
  queuedDrills: readonly QueuedDrill[],
  options: RunOptions,
): Promise<void> {
  const { reports, error } =
    queuedDrills.find((queuedDrill) => queuedDrill.error) ??
    queuedDrills.findLast((queuedDrill) => queuedDrill.reports[0]) ??
    {};
  const report = reports?.at(-1);
  if (report === undefined) throw new Error('no drill has run');
  const drills = queuedDrills.map(({ source, reports, missing }) => {
    const { operationId = null, verdict = null, summary = missing } = (missing === null && reports.at(-1)) || {};
    return { source, operationId, verdict, summary };
  });
  const ok = drills.every(({ verdict }) => verdict === 'pass');
  const page = await client.drills.page({ operationId: report.operationId });
  if (options.report)
    writeDrillReportPage(options.report, { report, page: { html: drillSeriesPage(queuedDrills.flatMap(runsOf)) } });
  const remedies = error?.remedies?.filter(({ kind }) => kind !== 'showDrillReport');
  const details = [describeDrillReport(report, page), ...remedyHintsFor({ remedies })];
  const rows = drills.map(({ source, operationId, summary }) => [source, operationId ?? '', summary ?? '']);
  printResult(options, { ok, error, report, drills }, () =>
    queuedDrills.length === 1
      ? details
      : joinParagraphs([...(error ? [`${report.drill}:`, details] : []), formatGrid(['drill', 'run', 'result'], rows)]),
  );
}
