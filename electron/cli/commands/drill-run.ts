/** Finds the drills that a command names, checks all and gets consent for them, then runs one after the other. */
import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  type DrillOrder,
  type DrillPreview,
  type DrillReport,
  type GivenDrill,
  MAX_DRILL_CHARACTERS,
  MAX_REPEATS,
  MAX_SEED,
  seedAfter,
} from '../../contract/drills.ts';
import { type Failure, operationIdSchema } from '../../contract/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { again } from '../again.ts';
import type { Given } from '../command.ts';
import { agree, isAgreed, refuseOtherName } from '../consent.ts';
import { CommandFailure, failureIn, note, printResult, UsageError } from '../context.ts';
import { follow } from '../follow.ts';
import { hintsFor } from '../hints.ts';
import { paragraphs } from '../lines.ts';
import { localPath } from '../local-path.ts';
import { observedCluster } from '../observed.ts';
import { clusterOption, consentOptions, wholeNumber, whyOption } from '../options.ts';
import { print } from '../output.ts';
import type { ReadingClient } from '../reading-client.ts';
import { interrupt, onFirstInterrupt, wasInterrupted } from '../signals.ts';
import { grid } from '../table.ts';
import { readText } from '../text-input.ts';
import { describeCommands, describeOutlook, describeReport, writeJunit, writePage } from './drill-text.ts';

export const drillArgument = {
  drill: 'a drill file, "-" for stdin, a name from "drill list", or the ID of an earlier run',
};
export const drillOptions = {
  ...clusterOption,
  '--seed <number>': {
    about: 'seed for the random choices in the drill; the same seed selects the same nodes and durations',
    parse: wholeNumber(0, MAX_SEED),
  },
};
export const repeatOption = {
  '--repeat <times>': {
    about:
      'run the drill this many times, adding 1 to the random seed each time; stop at the first run that does not pass',
    parse: wholeNumber(1, MAX_REPEATS),
  },
};
export const runOptions = {
  ...drillOptions,
  ...repeatOption,
  '--report <file>': 'write an HTML report of the first run that does not pass, or of the last run if all pass',
  '--junit <file>': 'write the results of all runs to this file as JUnit XML',
  '--allow-commands': 'run the shell commands in the drill file without confirmation (not implied by --yes)',
  ...consentOptions('cluster'),
  '--yes': 'skip the confirmation prompt, even if the drill stops writes or deletes a node',
  ...whyOption,
};
type RunOptions = Given<typeof runOptions>;

/** `seed`: that of the earlier run, if `given` names one. Throws UsageError. */
export async function findDrill(
  client: ReadingClient,
  given: string,
): Promise<{ text: string; source: string; seed?: number }> {
  if (given === '-' || existsSync(localPath(given)))
    return readText(given, { what: 'a drill file', maxCharacters: MAX_DRILL_CHARACTERS });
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

export async function seeded(client: ReadingClient, given: string, options: { readonly seed?: number }) {
  const found = await findDrill(client, given);
  return { ...found, seed: options.seed ?? found.seed ?? randomInt(MAX_SEED) };
}

/** One drill of the command line, and what has become of it. */
interface Turn {
  readonly source: string;
  readonly reports: DrillReport[];
  /** Why a run that is due has no report. null: none is due. */
  missing: string | null;
  error?: Failure;
}

const UNFINISHED = 'No result: the command exited before this drill finished.';

export async function runDrills(client: EngineClient, given: string[], options: RunOptions): Promise<void> {
  const turns = given.map((source): Turn => ({ source, reports: [], missing: UNFINISHED }));
  // Written first, so that a job that is killed does not show the results of the job before it.
  save(turns, options);
  const orders = await ordersFor(client, given, options).catch((error: unknown) => {
    for (const turn of turns)
      turn.missing = `Not run: ${error instanceof UsageError ? error.message : failureIn(error).message}`;
    save(turns, options);
    throw error;
  });
  // A signal between two runs must leave the reports too.
  const stopListening = onFirstInterrupt(interrupt);
  try {
    for (const [at, order] of orders.entries()) {
      const turn = turns[at] as Turn;
      if (turns.length > 1) note(`Drill ${at + 1} of ${turns.length}: ${order.source}`);
      await takeTurn(client, { turn, order, onRun: () => save(turns, options) }, options);
      const obstacle = obstacleAfter(turn);
      if (obstacle === null) continue;
      for (const later of turns.slice(at + 1)) later.missing = `Not run: ${obstacle}.`;
      break;
    }
    save(turns, options);
    await printTurns(client, turns, options);
  } finally {
    stopListening();
  }
}

function save(turns: readonly Turn[], { junit }: RunOptions): void {
  const runsOf = ({ source, reports, missing }: Turn) => [
    ...reports,
    ...(missing === null ? [] : [{ drill: source, reason: missing }]),
  ];
  writeJunit(junit, turns.flatMap(runsOf));
}

async function ordersFor(client: EngineClient, given: string[], options: RunOptions): Promise<DrillOrder[]> {
  if (given.filter((one) => one === '-').length > 1)
    throw new UsageError('only one drill can be read from standard input');
  const files = await Promise.all(given.map((one) => seeded(client, one, options)));
  const { clusterId, name } = await observedCluster(client, options.cluster);
  refuseOtherName(options, name);
  const checked = [];
  for (const file of files) {
    const drill = { ...file, clusterId };
    const preview = await client.drills.check(drill);
    // All before the first refusal, because its option allows them all. `note` would rewrite a command that calls synod.
    if (hasCommands(preview)) print(describeCommands(preview), 'stderr');
    checked.push({ drill, preview });
  }
  const orders: DrillOrder[] = [];
  for (const { drill, preview } of checked) {
    if (files.length > 1) note(`Checking ${drill.source}`);
    orders.push(await agreedOrder(drill, preview, { ...options, name }));
  }
  return orders;
}

/** `name`: that of the cluster. */
async function agreedOrder(
  drill: GivenDrill,
  preview: DrillPreview,
  { name, ...options }: RunOptions & { name: string },
): Promise<DrillOrder> {
  const { refusals, warnings, stopsWrites, deletesData } = preview;
  for (const warning of warnings) note(`warning: ${warning}`);
  // A refusal comes back from the engine with its hints, unless an earlier drill removes its cause.
  if (refusals.length === 0) note(...describeOutlook(preview), ...hintsFor(preview));
  const allowCommands = hasCommands(preview);
  const question = `Allow the commands of ${preview.name}?`;
  if (allowCommands) await agree(options, { way: 'commands', what: `${preview.name} runs commands.`, question });
  const what = [stopsWrites, deletesData].filter(Boolean).join(' ');
  const asks = refusals.length === 0 && what !== '';
  if (asks) await agree(options, { what, names: deletesData === null ? [] : [name] });
  return {
    ...drill,
    // The verdict must use the limits that were shown.
    latencies: preview.latencies,
    allowCommands,
    folder: localPath('.'),
    mayStopWrites: isAgreed(options) || (asks && stopsWrites !== null),
    confirmName: isAgreed(options) || asks ? name : null,
    why: options.why ?? null,
  };
}

const hasCommands = ({ commands = [], stepCommands = [] }: DrillPreview) => commands.length + stepCommands.length > 0;

/** Runs a drill with each of its seeds, until a run does not pass. */
async function takeTurn(
  client: EngineClient,
  { turn, order, onRun }: { turn: Turn; order: DrillOrder; onRun: () => void },
  { repeat = 1 }: RunOptions,
): Promise<void> {
  for (let done = 0; done < repeat && !turn.error && !wasInterrupted(); done++) {
    const seed = seedAfter(order.seed, done);
    if (repeat > 1) note(`Run ${done + 1} of ${repeat}, seed ${seed}`);
    try {
      const { report, error } = await runOnce(client, { ...order, seed });
      turn.reports.push(report);
      if (error) turn.error = error;
      if (error || done + 1 === repeat) turn.missing = null;
    } catch (error) {
      turn.missing = `No result: ${failureIn(error).message}`;
      throw error;
    } finally {
      onRun();
    }
  }
}

/** A signal stops the drill, which is then healed and judged as usual. */
async function runOnce(client: EngineClient, order: DrillOrder): Promise<{ report: DrillReport; error?: Failure }> {
  const started = await client.drills.run(order);
  const stop = async () => void (await client.operations.stop(started));
  try {
    if (wasInterrupted()) await stop();
    await follow(client, started.operationId, again({}), stop);
  } catch (error) {
    const report = await client.drills.report(started).catch(() => null);
    if (report === null || !(error instanceof CommandFailure)) throw error;
    return { error: failureIn(error), report };
  }
  return { report: await client.drills.report(started) };
}

/** Why no further fault may be injected. null: the next drill may run, even if this one failed. */
function obstacleAfter({ reports }: Turn): string | null {
  const last = reports.at(-1);
  if (last === undefined || wasInterrupted()) return 'the command was interrupted';
  if (last.verdict === 'aborted' || last.wasAborted) return `${last.drill} was aborted`;
  return last.healing.every(({ holds }) => holds) ? null : `the recovery from ${last.drill} is not confirmed`;
}

async function printTurns(client: EngineClient, turns: readonly Turn[], options: RunOptions): Promise<void> {
  const { reports, error } = turns.find((turn) => turn.error) ?? turns.findLast((turn) => turn.reports[0]) ?? {};
  const report = reports?.at(-1);
  if (report === undefined) throw new Error('no drill has run');
  const drills = turns.map(({ source, reports, missing }) => {
    const { operationId = null, verdict = null, summary = missing } = (missing === null && reports.at(-1)) || {};
    return { source, operationId, verdict, summary };
  });
  const ok = drills.every(({ verdict }) => verdict === 'pass');
  const page = await client.drills.page({ operationId: report.operationId });
  writePage(options.report, { report, page });
  const remedies = error?.remedies?.filter(({ kind }) => kind !== 'showDrillReport');
  const details = [describeReport(report, page), ...hintsFor({ remedies })];
  const rows = drills.map(({ source, operationId, summary }) => [source, operationId ?? '', summary ?? '']);
  printResult(options, { ok, error, report, drills }, () =>
    turns.length === 1
      ? details
      : paragraphs([...(error ? [`${report.drill}:`, details] : []), grid(['drill', 'run', 'result'], rows)]),
  );
}
