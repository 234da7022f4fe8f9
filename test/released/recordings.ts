/** The files in recordings/: for each release its surface, a line for each entry, and its outcomes, a line for each call. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { breaksOf, type Outcome, outcomeOf } from './outcome.ts';
import type { Played } from './play.ts';
import type { Surface } from './surface.ts';

export interface Recording {
  readonly surface: Surface;
  readonly outcomes: readonly Outcome[];
}

const fileOf = (name: string) => join(import.meta.dirname, 'recordings', name);

export function readRecording(release: string): Recording {
  const linesOf = (name: string) => readFileSync(fileOf(name), 'utf8').trimEnd().split('\n');
  return {
    surface: linesOf(`${release}.txt`),
    outcomes: linesOf(`${release}.jsonl`).map((line) => JSON.parse(line) as Outcome),
  };
}

/** What differs from the release's recording, for each call. Calls that the release did not have are left out. */
export function breaksSince(release: string, today: readonly Played[]): Record<string, string> {
  const { outcomes } = readRecording(release);
  const found = today.map((played) => {
    const then = outcomes.find(({ call }) => call === played.call.name);
    return [played.call.name, then ? breaksOf(then, outcomeOf(played), played.call).join('; ') : ''] as const;
  });
  return Object.fromEntries(found.filter(([, breaks]) => breaks !== ''));
}

export function writeRecording(release: string, { surface, outcomes }: Recording): void {
  writeFileSync(fileOf(`${release}.txt`), `${[...new Set(surface)].sort().join('\n')}\n`);
  writeFileSync(fileOf(`${release}.jsonl`), outcomes.map((one) => `${JSON.stringify(one)}\n`).join(''));
}
