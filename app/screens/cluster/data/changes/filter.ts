/** Which changes are listed. It is kept in the address, with the period in the form that all charts use. */
import type { KeyChangeFilter } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import {
  keyPatternProblem,
  MAX_KEY_PATTERNS,
  TOO_MANY_PATTERNS_MESSAGE,
} from '../../../../../cluster-node/shared/contract/clients/key-selection.ts';
import { keyInputProblem } from '../key-problem.ts';

export const emptyChangeFilter = { prefix: null, match: null, by: null, from: null, to: null, deletions: null };

export function parseChangeFilter(query: string): KeyChangeFilter {
  const given = new URLSearchParams(query);
  const time = (name: string) => Date.parse(given.get(name) ?? '') || null;
  return {
    prefix: given.get('prefix') ?? '',
    match: splitKeyPatterns(given.get('match') ?? ''),
    by: given.get('by') ?? '',
    fromUnixMs: time('from'),
    toUnixMs: time('to'),
    onlyDeletions: given.has('deletions'),
  };
}

/** Patterns are separated by spaces. A space within one is written as \x20. */
export const splitKeyPatterns = (text: string): string[] => text.split(' ').filter((pattern) => pattern !== '');

export function keyPatternsProblem(patterns: readonly string[] = []): string | null {
  if (patterns.length > MAX_KEY_PATTERNS) return TOO_MANY_PATTERNS_MESSAGE;
  return (
    patterns.map((one) => keyInputProblem(one) ?? keyPatternProblem(one)).find((problem) => problem !== null) ?? null
  );
}

export function isChangeFilterActive({
  prefix,
  match = [],
  by,
  fromUnixMs,
  toUnixMs,
  onlyDeletions,
}: KeyChangeFilter): boolean {
  return prefix !== '' || match.length > 0 || by !== '' || fromUnixMs !== null || toUnixMs !== null || onlyDeletions;
}
