/** One trial: a change of a cluster in a bad state, whose console is killed after some steps, and the way out. */
import { randomUUID } from 'node:crypto';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { DemoWriter } from '../../../electron/cli/demo/writer.ts';
import { until } from '../../fixtures/until.ts';
import type { Bed } from './bed.ts';
import type { Cast } from './cast.ts';
import { HOSTS } from './hosts.ts';
import { followRemedies } from './operator.ts';
import { type BadState, type Change, changes, states } from './tables.ts';

export interface Trial {
  readonly change: string;
  readonly state: string;
  /** The console is killed when this many steps have changed something. The same step on several hosts counts once. 0: it is not killed. */
  readonly steps: number;
  /** If it is odd, an unfinished change is given up. Otherwise it is continued. */
  readonly seed: number;
}

export interface Outcome {
  /** false: the command ended by itself. */
  readonly wasInterrupted: boolean;
  /** The names of the steps that had changed something by then. */
  readonly done: readonly string[];
  /** null: the way led out, with every acknowledged write. */
  readonly deadEnd: string | null;
  readonly story: readonly string[];
}

const WRITER_PAUSE_MS = 400;

/** The bed's cluster must be healthy. */
export async function play(bed: Bed, trial: Trial): Promise<Outcome> {
  const [change, state] = [changes[trial.change], states[trial.state]];
  if (!change || !state) throw new RangeError(`there is no change ${trial.change} or no state ${trial.state}`);
  bed.story = [];
  const outcome = { wasInterrupted: false, done: [] as string[], deadEnd: null as string | null, story: bed.story };
  // The keys of earlier trials may still be there.
  const mark = randomUUID();
  let writer: DemoWriter | undefined;
  try {
    const cast = await bed.cast();
    const early = await prepare(bed, { change, state, mark, cast });
    writer = new DemoWriter(
      [0, 1, 2].map((at) => bed.clientAt(at)),
      { pauseMs: WRITER_PAUSE_MS, entryOf: (_, at) => [`later/${at}`, mark] },
    ).start(1);
    const { failure, ...ending } = await interrupt(bed, change.command(cast), trial.steps);
    Object.assign(outcome, ending);
    await followRemedies(bed, { givesUp: trial.seed % 2 === 1, ofFailure: failure?.remedies ?? [] });
    await writer.stop();
    if (change.destroys && (await bed.view()) === null) expectGone(bed);
    else await expectServed(bed, change.goesBack ? early : new Map([...early, ...writer.acknowledged]));
  } catch (error) {
    const { message, cause } = error as Error;
    outcome.deadEnd = cause instanceof Error ? `${message}: ${cause.message}` : message;
  } finally {
    await writer?.stop();
  }
  return outcome;
}

interface Setup {
  readonly change: Change;
  readonly state: BadState;
  readonly mark: string;
  readonly cast: Cast;
}

/** Returns the writes that were acknowledged before anything else happened. */
async function prepare(bed: Bed, { change, state, mark, cast }: Setup) {
  const early = new Map(Array.from({ length: 5 }, (_, at) => [`early/${at}`, mark]));
  for (const [key, value] of early) await bed.clients[0]?.put(key, value, 20_000);
  if (change.before) await bed.must(change.before(cast));
  await state(bed, cast);
  await bed.view(Date.now());
  return early;
}

/** If the console is killed, a new one runs afterwards, and the command's failure is not known. */
async function interrupt(bed: Bed, command: string, steps: number) {
  const { engine } = bed;
  let hasEnded = false;
  const running = bed.run(command).finally(() => (hasEnded = true));
  // It is not awaited if the trial fails first.
  running.catch(() => {});
  const operation = await until(
    'the operation',
    async () => {
      const { operations } = await engine.fleet.get();
      return operations.find(({ endedAtUnixMs }) => endedAtUnixMs === null) ?? hasEnded;
    },
    120_000,
  );
  let done: string[] = [];
  if (operation !== true)
    for await (const now of await engine.operations.watch(operation)) {
      const changed = now.steps.filter(({ state, step }) => state === 'succeeded' && !LEAVE_ALL_AS_IT_IS.has(step));
      done = [...new Set([...done, ...changed.map(({ step }) => step)])];
      if (steps === 0 || done.length < steps || now.endedAtUnixMs !== null) continue;
      await bed.killEngine();
      await running;
      bed.story.push(`the console was killed after: ${done.join(', ')}`);
      await bed.startEngine();
      return { wasInterrupted: true, done, failure: null };
    }
  return { wasInterrupted: false, done, failure: await running };
}

/** Steps that look or wait, and the last one. A console that dies after them leaves nothing new. */
const LEAVE_ALL_AS_IT_IS: ReadonlySet<string> = new Set([
  'Connect',
  'Check host',
  'Read the disks',
  'Read the disks again',
  'Verify',
  'Catch up',
  'Quorum',
  'Write and read',
  'Connect as a client',
  'Record',
]);

function expectGone({ hosts }: Bed): void {
  const living = hosts.homes.filter((_, at) => HOSTS[at] !== hosts.dead);
  const left = living.flatMap((home) => globSync(join(home, '.synod/nodes/*')));
  if (left.length > 0) throw new Error(`the destroyed cluster left ${left.join(', ')}`);
}

async function expectServed(bed: Bed, acknowledged: ReadonlyMap<string, string>): Promise<void> {
  await bed.connect();
  const stores = await Promise.all(
    bed.clients.map(async (client, at) => {
      await until(`a write through node ${at + 1}`, () => client.put('afterwards', 'yes', 20_000).then(() => true));
      return client.all(120_000);
    }),
  );
  const lost = [...acknowledged].filter(([key, value]) => stores.some((store) => store.get(key) !== value));
  if (lost.length > 0) throw new Error(`${lost.length} acknowledged writes are lost, the first is ${lost[0]?.[0]}`);
}

/** The options that play this trial again. */
export function optionsOf({ change, state, steps, seed }: Trial): string {
  return `--change ${change} --state ${state} --steps ${steps} --seed ${seed}`;
}
