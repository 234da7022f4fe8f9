/** Which changes are listed. It is kept in the address, with the period in the form that all charts use. */
import type { ChangeFilter } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import {
  patternProblem,
  MAX_PATTERNS,
  TOO_MANY_PATTERNS,
} from '../../../../../cluster-node/shared/contract/clients/key-selection.ts';
import { readTime } from '../../../../../electron/shared/times.ts';
import { engineNow } from '../../../../state/clock.ts';
import { timeZone } from '../../../../state/preferences.ts';
import { keyProblem } from '../key-problem.ts';

export const emptyChangeFilter = { prefix: null, match: null, by: null, from: null, to: null, deletions: null };

export function parseChangeFilter(query: string): ChangeFilter {
  const given = new URLSearchParams(query);
  const time = (name: string) => Date.parse(given.get(name) ?? '') || null;
  return {
    prefix: given.get('prefix') ?? '',
    match: splitPatterns(given.get('match') ?? ''),
    by: given.get('by') ?? '',
    fromUnixMs: time('from'),
    toUnixMs: time('to'),
    onlyDeletions: given.has('deletions'),
  };
}

/** Patterns are separated by spaces. A space within one is written as \x20. */
export const splitPatterns = (text: string): string[] => text.split(' ').filter((pattern) => pattern !== '');

export function patternsProblem(patterns: readonly string[] = []): string | null {
  if (patterns.length > MAX_PATTERNS) return TOO_MANY_PATTERNS;
  return patterns.map((one) => keyProblem(one) ?? patternProblem(one)).find((problem) => problem !== null) ?? null;
}

export function isFiltered({ prefix, match = [], by, fromUnixMs, toUnixMs, onlyDeletions }: ChangeFilter): boolean {
  return prefix !== '' || match.length > 0 || by !== '' || fromUnixMs !== null || toUnixMs !== null || onlyDeletions;
}

export function parseTypedTime(text: string): ReturnType<typeof readTime> {
  return readTime(text, { nowUnixMs: engineNow(), timeZone: timeZone.store.get() === 'utc' ? 'UTC' : undefined });
}
