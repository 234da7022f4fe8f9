/** Conditions that end a drill early. They are checked for as long as its steps run. */

import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { AppProbe } from './app-probes.ts';
import type { DrillFileSection } from './entries.ts';
import { MAX_EXPECTED_LEADER_CHANGES } from './expectations.ts';

/** The error rate is computed over this many recent calls, so that a long good period cannot hide a bad one. */
export const ERROR_RATE_WINDOW_CALLS = 100;
const DEFAULT_GAP_MS = 30_000;

export interface DrillVitals {
  readonly elapsedMs: number;
  readonly longestGapMs: number;
  /** Among the last ERROR_RATE_WINDOW_CALLS calls. */
  readonly recentErrors: number;
  readonly leaderChanges: number;
  /** Nodes that do not answer, for whatever reason. */
  readonly nodesDown: number;
  /** The longest time in which each probe of the application was not good, by its name. */
  readonly notGoodMs?: ReadonlyMap<string, number>;
}

export interface AbortCondition {
  /** "nothing was written for 30 s". */
  readonly text: string;
  isMet(vitals: DrillVitals): boolean;
}

const above = (figure: Exclude<keyof DrillVitals, 'notGoodMs'>, limit: number, text: string): AbortCondition => ({
  text,
  isMet: (vitals) => vitals[figure] > limit,
});
const gapAbove = (ms: number) => above('longestGapMs', ms, `nothing was written for ${formatDuration(ms)}`);

export const abortConditionKinds = {
  'write gap': (given, key) => gapAbove(given.time(key).toMs),
  errors: (given, key) =>
    above(
      'recentErrors',
      // Round away floating-point error: 0.29 * 100 is slightly less than 29.
      Number((given.share(key) * ERROR_RATE_WINDOW_CALLS).toFixed(6)),
      `more than ${given.text(key)} of the last ${ERROR_RATE_WINDOW_CALLS} requests failed`,
    ),
  'leader changes': (given, key) =>
    above(
      'leaderChanges',
      given.count(key, 0, MAX_EXPECTED_LEADER_CHANGES),
      `leader changes exceeded ${given.text(key)}`,
    ),
  'nodes down': (given, key) =>
    above('nodesDown', given.count(key, 0, 31), `more than ${given.text(key)} of the nodes did not respond`),
} satisfies Record<string, (given: DrillFileSection, key: string) => AbortCondition>;

export function readAbortConditions(file: DrillFileSection, budgetMs: number): AbortCondition[] {
  const given = file.map('abort', Object.keys(abortConditionKinds));
  return [
    ...(given?.has('write gap') ? [] : [gapAbove(DEFAULT_GAP_MS)]),
    ...Object.entries(abortConditionKinds).flatMap(([key, read]) => (given?.has(key) ? [read(given, key)] : [])),
    above('elapsedMs', budgetMs, `the steps took longer than the budget of ${formatDuration(budgetMs)}`),
  ];
}

export function abortConditionsOf({ name, abortAfterMs }: AppProbe): AbortCondition[] {
  if (abortAfterMs === null) return [];
  const text = `probe ${name} did not succeed${abortAfterMs === 0 ? '' : ` for ${formatDuration(abortAfterMs)}`}`;
  return [{ text, isMet: ({ notGoodMs }) => (notGoodMs?.get(name) ?? 0) > abortAfterMs }];
}
