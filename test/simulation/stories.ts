/** Runs the simulations that play one kind of story: `npm run sim -- --recovery`, `--leases` and so on. */
import type { Arguments } from './arguments.ts';

const DEFAULT_SEEDS = 500;

export interface StoryOutcome {
  readonly seed: number;
  /** How often each thing happened. */
  readonly seen: Readonly<Record<string, number>>;
  readonly violation: { readonly invariant: string; readonly detail: string } | null;
}

export interface Stories<Control> {
  readonly simulate: (seed: number, control?: Control) => StoryOutcome | Promise<StoryOutcome>;
  readonly controls: Readonly<Record<string, Control>>;
}

/** Ends with the first violation. */
export async function outcomesOf(
  simulate: (seed: number) => StoryOutcome | Promise<StoryOutcome>,
  { firstSeed, seeds }: Pick<Arguments, 'firstSeed' | 'seeds'>,
): Promise<StoryOutcome[]> {
  const outcomes: StoryOutcome[] = [];
  while (outcomes.length < (seeds ?? DEFAULT_SEEDS) && !outcomes.at(-1)?.violation)
    outcomes.push(await simulate(firstSeed + outcomes.length));
  return outcomes;
}

/** In how many seeds each thing happened. */
export function seenIn(outcomes: readonly StoryOutcome[]): Record<string, number> {
  const seeds: Record<string, number> = {};
  for (const { seen } of outcomes)
    for (const [name, count] of Object.entries(seen)) seeds[name] = (seeds[name] ?? 0) + Number(count > 0);
  return seeds;
}

/** The command returns the exit code. */
export function storyCommand<Control>(stories: Stories<Control>) {
  return (given: Arguments, write: (line: string) => void) => runStories(stories, given, write);
}

async function runStories<Control>(
  stories: Stories<Control>,
  given: Arguments,
  write: (line: string) => void,
): Promise<number> {
  if (given.controls) {
    const controls: { name: string; found: boolean; seeds: number; invariant: string | null }[] = [];
    for (const [name, control] of Object.entries(stories.controls)) {
      const outcomes = await outcomesOf((seed) => stories.simulate(seed, control), given);
      const invariant = outcomes.at(-1)?.violation?.invariant ?? null;
      controls.push({ name, found: invariant !== null, seeds: outcomes.length, invariant });
    }
    if (given.json) write(JSON.stringify({ controls }));
    else
      for (const { name, found, seeds, invariant } of controls)
        write(`${found ? 'found' : 'NOT FOUND'} ${name}: ${seeds} seeds (${invariant})`);
    return controls.every(({ found }) => found) ? 0 : 1;
  }
  const outcomes = await outcomesOf(stories.simulate, given);
  const violations = outcomes.flatMap(({ seed, violation }) => (violation ? { seed, ...violation } : []));
  const summary = { seeds: outcomes.length, seed: given.firstSeed, seen: seenIn(outcomes), violations };
  if (given.json) write(JSON.stringify(summary));
  else for (const [name, figure] of Object.entries(summary)) write(`${name}: ${JSON.stringify(figure)}`);
  return violations.length === 0 ? 0 : 1;
}
