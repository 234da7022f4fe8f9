/** `npm run sim -- fleet`. */
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { actionKinds } from '../../../electron/engine/changes/actions/registry.ts';
import { reportResult } from '../../run/results/result.ts';
import { FIRST_FRESH_SEED, type FleetOutcome, type FleetSeeds, startFleetSeeds } from './fleet-seeds.ts';

const USAGE = `use: fleet [--seeds N] [--seed FIRST] [--minutes M] [--threads T] [--failures F] [--json]   plays seeds
     fleet --seeds 1 --seed S --trace     one seed, with every step and script
     fleet --pairs                        only the seeds that have a source and a standby
     fleet --action KIND                  mostly this action, such as nodeRestart
     fleet --control NAME                 with one guard switched off
     fleet --controls [--seeds N]         finds the harm of switching each guard off
From seed ${FIRST_FRESH_SEED} on, a third of the seeds open with an interrupted recovery, and a third have a pair.
`;

const positive = z.coerce.number().int().positive();
const optionsSchema = z.object({
  seeds: positive.optional(),
  seed: z.coerce.number().int().default(1),
  minutes: z.coerce.number().positive().optional(),
  threads: positive.default(availableParallelism()),
  failures: positive.default(3),
  control: z.string().nullable().default(null),
  action: z.enum(Object.keys(actionKinds)).optional(),
  controls: z.boolean().default(false),
  pairs: z.boolean().default(false),
  trace: z.boolean().default(false),
  json: z.boolean().default(false),
});
type Options = z.infer<typeof optionsSchema>;
type Write = (line: string) => void;

const DEFAULT_SEEDS = 100;
/** The harm of each control must be found within this many seeds. */
const CONTROL_SEEDS = 2000;

/** Returns the exit code. */
export async function runFleet(args: readonly string[], write: Write): Promise<number> {
  if (args.includes('--help')) return refuse(USAGE, 0);
  const given = readOptions(args);
  if (typeof given === 'string') return refuse(`${given}\n${USAGE}`);
  const seeds = await startFleetSeeds(Math.min(given.threads, given.seeds ?? given.threads));
  try {
    if (given.control !== null && !seeds.controls.includes(given.control))
      return refuse(`there is no control "${given.control}", only: ${seeds.controls.join(', ')}\n`);
    return await (given.controls ? findControls : playSeeds)(seeds, given, write);
  } finally {
    await seeds.close();
  }
}

function refuse(text: string, exitCode = 2): number {
  (exitCode === 0 ? process.stdout : process.stderr).write(text);
  return exitCode;
}

function readOptions(args: readonly string[]): Options | string {
  const typeOf = (name: string) => (['controls', 'pairs', 'trace', 'json'].includes(name) ? 'boolean' : 'string');
  const options = Object.fromEntries(
    Object.keys(optionsSchema.shape).map((name) => [name, { type: typeOf(name) }] as const),
  );
  try {
    return optionsSchema.parse(parseArgs({ args: [...args], options }).values);
  } catch (error) {
    return error instanceof z.ZodError ? z.prettifyError(error) : (error as Error).message;
  }
}

async function playSeeds(seeds: FleetSeeds, given: Options, write: Write): Promise<number> {
  const { seed, control, action, minutes, trace: hasTrace, failures: maxFailures } = given;
  const count = given.seeds ?? (minutes === undefined ? DEFAULT_SEEDS : Number.POSITIVE_INFINITY);
  const [startedMs, cpuBefore] = [performance.now(), process.cpuUsage()];
  const forMs = (minutes ?? Number.POSITIVE_INFINITY) * 60_000;
  const range = { seed, count, maxFailures, forMs, isPairsOnly: given.pairs };
  const outcomes = await seeds.run({ ...range, control, action, hasTrace });
  const { user, system } = process.cpuUsage(cpuBefore);
  const failed = outcomes.filter(({ violation }) => violation !== null);
  const { steps, seen } = totalsOf(outcomes);
  const figures = {
    seeds: outcomes.length,
    seconds: Math.round((performance.now() - startedMs) / 1000),
    seedsPerCoreMinute: Math.round((outcomes.length * 60e6) / (user + system)),
    simulatedMinutes: Math.round(outcomes.reduce((sum, { virtualMs }) => sum + virtualMs, 0) / 60_000),
    ...seen,
  };
  if (given.json) write(JSON.stringify({ ...figures, steps, violations: failed }));
  else {
    for (const outcome of hasTrace ? outcomes : failed) tell(outcome, given, write);
    write('interrupted  begun  step');
    for (const { step, begun, interrupted } of steps)
      write(`${`${interrupted}`.padStart(11)} ${`${begun}`.padStart(6)}  ${step}`);
    for (const [name, figure] of Object.entries({ ...figures, violations: failed.length })) write(`${name}: ${figure}`);
  }
  const hasFailed = failed.length > 0;
  await reportResult({ name: 'fleet', outcome: hasFailed ? 'failed' : 'passed', detail: summaryOf(outcomes) });
  if (hasFailed) return 1;
  if (outcomes.length === 0) return refuse('no seed was played\n');
  const wasGiven = action === undefined || seen[`orders of ${action}`] !== undefined;
  return wasGiven ? 0 : refuse(`no console offered ${action} with the tone "plain", so it was not tried\n`);
}

/** For the verdict of a release. */
function summaryOf(outcomes: readonly FleetOutcome[]): string {
  const failures = outcomes.flatMap(({ seed, violation }) =>
    violation === null ? [] : `seed ${seed} breaks "${violation.invariant}"`,
  );
  return [`${outcomes.length} seeds from ${outcomes[0]?.seed}`, ...failures].join('; ');
}

function tell({ seed, lines }: FleetOutcome, { control, action }: Options, write: Write): void {
  write(`seed ${seed}`);
  for (const line of lines) write(line);
  const only = action === undefined ? '' : ` --action ${action}`;
  write(
    `npm run sim -- fleet --seeds 1 --seed ${seed}${only}${control === null ? '' : ` --control "${control}"`} --trace\n`,
  );
}

function totalsOf(outcomes: readonly FleetOutcome[]) {
  const totals = new Map<string, number>();
  for (const outcome of outcomes)
    for (const [name, count] of Object.entries(outcome.seen)) totals.set(name, (totals.get(name) ?? 0) + count);
  const sorted = [...totals].toSorted(([one], [other]) => one.localeCompare(other));
  const steps = sorted.flatMap(([name, begun]) => {
    const step = /^begun (.*)/.exec(name)?.[1];
    return step === undefined ? [] : { step, begun, interrupted: totals.get(`interrupted ${step}`) ?? 0 };
  });
  return { steps, seen: Object.fromEntries(sorted.filter(([name]) => !/^(begun|interrupted) /.test(name))) };
}

/** A seed counts only if it passes with the guard on. A crash is not the harm that a guard prevents. */
async function findControls(seeds: FleetSeeds, given: Options, write: Write): Promise<number> {
  const first = given.pairs ? Math.max(given.seed, FIRST_FRESH_SEED) : given.seed;
  const end = first + (given.seeds ?? CONTROL_SEEDS);
  const controls = [];
  for (const name of given.control === null ? seeds.controls : [given.control]) {
    let found: FleetOutcome | undefined;
    for (let seed = first; seed < end && found === undefined;) {
      const range = { seed, count: end - seed, control: name, isPairsOnly: given.pairs };
      const failed = (await seeds.run(range)).find(({ violation }) => violation);
      if (failed === undefined) break;
      const [guarded] = await seeds.run({ seed: failed.seed, count: 1 });
      if (guarded?.violation === null && failed.violation?.invariant !== 'no internal error') found = failed;
      seed = failed.seed + 1;
    }
    controls.push({ name, found: found !== undefined, seed: found?.seed, invariant: found?.violation?.invariant });
    if (!given.json)
      write(found ? `found ${name}: seed ${found.seed} (${found.violation?.invariant})` : `NOT FOUND ${name}`);
  }
  if (given.json) write(JSON.stringify({ controls }));
  return controls.every(({ found }) => found) ? 0 : 1;
}
