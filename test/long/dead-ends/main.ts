/** The search for dead ends. */
import { randomInt } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { inspect, parseArgs } from 'node:util';
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import { setup } from '../../run/build-once.ts';
import { nextTrial, type Pair, pairsOf, type Result } from './agenda.ts';
import { Bed } from './bed.ts';
import { changes, states } from './tables.ts';
import { optionsOf, play, type Trial } from './trial.ts';

const USAGE = `npm run test:long -- dead-ends [--change NAMES] [--state NAMES] [--steps N] [--sample N] [--seed N] [--results FILE]
                               [--players N] [--json]

Runs each change of a cluster in each bad state, once to its end, and once for each of its steps, after which the
console is killed. Then follows only the program's remedies, which must lead to a healthy cluster with every
acknowledged write. The clusters run on this computer. The exit code is 1 if there is a dead end.

  --change, --state   only these, separated by commas; test/long/dead-ends/tables.ts has the names
  --steps N           kill only after N steps; 0: never
  --sample N          N trials chosen by the seed, spread evenly over changes and states
  --results FILE      keep each trial in this file; a later search plays its dead ends again, and goes on from there
  --players N         trials side by side, each with a cluster of its own (default: 1)
`;

/** About what most changes have. */
const SAMPLED_STEPS = 6;

/** A cluster that has been through many trials is slow, and its dead ends are hard to play again. */
const MOST_REUSES = 10;

const text = { type: 'string' } as const;
const options = {
  change: text,
  state: text,
  steps: text,
  sample: text,
  seed: text,
  results: text,
  players: text,
  json: { type: 'boolean' },
} as const;

if (process.argv.includes('--help')) process.stdout.write(USAGE);
else await search(process.argv.slice(2));

async function search(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  for (const name of ['steps', 'sample', 'seed', 'players'] as const)
    if (!/^\d+$/.test(values[name] ?? '0')) throw new Error(`--${name} takes a whole number`);
  const seed = Number(values.seed ?? randomInt(1, 2 ** 31));
  const pairs = pairsOf(
    values.change?.split(',') ?? Object.keys(changes),
    values.state?.split(',') ?? Object.keys(states),
  );
  const results = readResults(values.results);
  const given = givenTrials(pairs, { ...values, seed });
  const first: Trial[] = given ?? [...results.values()].filter(({ deadEnd }) => deadEnd !== null);
  const playing = new Set<Trial>();
  const isFree = (pair: Pair) => ![...playing].some((one) => one.change === pair.change && one.state === pair.state);
  const next = () => first.shift() ?? (given ? null : nextTrial(pairs.filter(isFree), [...results.values()], seed));
  await setup();
  const complain = (error: unknown) => {
    process.stderr.write(`A cluster did not get ready for a trial: ${inspect(error)}\n`);
    return false;
  };
  const player = async () => {
    const bed = await Bed.open();
    try {
      await bed.create();
      await bed.save();
      let earlier: Trial[] = [];
      for (let trial = next(); trial !== null; trial = next()) {
        playing.add(trial);
        const beganMs = performance.now();
        if (earlier.length === 0 || !(await bed.reuse().catch(complain))) {
          earlier = [];
          const isUp = await bed.startFromCopy().then(() => true, complain);
          if (!isUp) await bed.startFromCopy();
        }
        const outcome = await play(bed, trial);
        const story = [...earlier.map((one) => `the cluster has been through ${optionsOf(one)}`), ...outcome.story];
        const result = { ...trial, ...outcome, seconds: Math.round((performance.now() - beganMs) / 1000) };
        results.set(optionsOf(result), result);
        report(result.deadEnd === null ? result : { ...result, story }, values.results);
        earlier = result.deadEnd === null && earlier.length < MOST_REUSES ? [...earlier, trial] : [];
        playing.delete(trial);
      }
    } catch (error) {
      complain(error);
      throw error;
    } finally {
      await bed.close();
    }
  };
  const ends = await Promise.allSettled(Array.from({ length: Number(values.players ?? 1) }, player));
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
  const deadEnds = [...results.values()].filter(({ deadEnd }) => deadEnd !== null);
  const kills = [...results.values()].filter(({ wasInterrupted }) => wasInterrupted).length;
  const summary = `${results.size} trials with the seed ${seed}, ${kills} kills, ${deadEnds.length} dead ends`;
  process.stdout.write(`${values.json ? JSON.stringify({ seed, trials: results.size, kills, deadEnds }) : summary}\n`);
  if (deadEnds.length > 0 || results.size === 0) process.exitCode = 1;
}

/** null: the whole search. */
function givenTrials(pairs: readonly Pair[], asked: { steps?: string; sample?: string; seed: number }): Trial[] | null {
  const { seed } = asked;
  const steps = asked.steps === undefined ? undefined : Number(asked.steps);
  if (asked.sample === undefined) return steps === undefined ? null : pairs.map((pair) => ({ ...pair, steps, seed }));
  const random = new Random(seed);
  const first = random.integer(0, pairs.length - 1);
  return Array.from({ length: Number(asked.sample) }, (_, at) => ({
    ...(pairs[(first + at) % pairs.length] as Pair),
    steps: steps ?? random.integer(1, SAMPLED_STEPS),
    seed: seed + at,
  }));
}

/** The keys are the options of the trials. If one was played again, its last result counts. */
function readResults(file: string | undefined): Map<string, Result> {
  const lines = file !== undefined && existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];
  return new Map(lines.map((line) => JSON.parse(line) as Result).map((result) => [optionsOf(result), result]));
}

function report(result: Result, file: string | undefined): void {
  const { deadEnd, story } = result;
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(result)}\n`);
  const lines = deadEnd === null ? story.map((line) => line.slice(0, 160)) : story;
  process.stderr.write(
    `${optionsOf(result)}: ${deadEnd === null ? `ok, ${result.seconds} s` : `DEAD END: ${deadEnd}`}\n`,
  );
  process.stderr.write(lines.map((line) => `    ${line}\n`).join(''));
}
