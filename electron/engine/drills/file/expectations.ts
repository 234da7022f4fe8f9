/** The expectations of a drill. Limits are set by its file; guarantees are checked in every drill. */

import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { GuaranteeResult, DrillMetrics, DrillExpectation } from '../../../contract/drills/drills.ts';
import type { DrillFileSection } from './entries.ts';
import { allowedWriteGapMs, type ClusterTiming } from './pace.ts';

/** The engine remembers only 200 leader changes, so it could not detect that a higher limit was exceeded. */
export const MAX_EXPECTED_LEADER_CHANGES = 199;
/** The writers time out after 1.5 s, so they could not detect that a higher limit was exceeded. */
const MAX_LATENCY_MS = 1400;
const MAX_FAILOVERS = 100;

type Judge = (figures: DrillMetrics) => Pick<DrillExpectation, 'seen' | 'holds'>;

export interface ExpectationRule extends Pick<DrillExpectation, 'name' | 'wanted'> {
  /** A guarantee is checked only at the end, and fails even a drill that ended early. */
  readonly isGuarantee: boolean;
  readonly judge: Judge;
  /** The additional client that measures this expectation. The simulator has no such client. */
  readonly needs?: 'watches' | 'leases';
}

const gapAtMost = (ms: number) => atMost(ms, ({ writeGapMs }) => writeGapMs, formatDuration);

export const expectationLimitKinds = {
  'write gap': (given, key) => gapAtMost(given.time(key).toMs),
  'p99 latency': (given, key) => atMost(given.time(key, 0, MAX_LATENCY_MS).toMs, ({ p99Ms }) => p99Ms, formatDuration),
  errors: (given, key) =>
    atMost(
      given.share(key),
      ({ errors, operations }) => (operations === 0 ? null : errors / operations),
      (ratio) => `${Number((100 * ratio).toPrecision(3))} %`,
    ),
  'leader changes': (given, key) =>
    atMost(given.count(key, 0, MAX_EXPECTED_LEADER_CHANGES), ({ leaderChanges }) => leaderChanges),
} satisfies Record<string, (given: DrillFileSection, key: string) => Judge>;

const guarantee = (name: string, wanted: string, judge: Judge): ExpectationRule => ({
  name,
  wanted,
  judge,
  isGuarantee: true,
});
const storeGuarantees: ExpectationRule[] = [
  guarantee(
    'lost writes',
    '0',
    atMost(0, ({ lostWrites }) => lostWrites),
  ),
  guarantee('linearizable', 'true', ({ linearizable: holds }) => ({ seen: String(holds ?? 'unknown'), holds })),
  { ...guarantee('watch errors', '0', ({ watches }) => judgeChecked(watches)), needs: 'watches' },
  { ...guarantee('early lease ends', '0', ({ leases }) => judgeChecked(leases)), needs: 'leases' },
];
const lockGuarantee = guarantee(
  'stale lock writes',
  '0',
  atMost(0, ({ staleLockWrites }) => staleLockWrites),
);

function judgeChecked(checked: GuaranteeResult | undefined): ReturnType<Judge> {
  if (checked === undefined || checked.violations === null) return { seen: 'unknown', holds: null };
  const { violations, checks, first } = checked;
  return { seen: `${violations} in ${checks} checked${first === null ? '' : ` (${first})`}`, holds: violations === 0 };
}

function atMost(
  limit: number,
  figureOf: (figures: DrillMetrics) => number | null,
  say: (value: number) => string = String,
): Judge {
  return (figures) => {
    const value = figureOf(figures);
    return value === null ? { seen: 'unknown', holds: null } : { seen: say(value), holds: value <= limit };
  };
}

interface Setting {
  readonly usesLock: boolean;
  readonly pace: ClusterTiming;
  readonly budgetMs: number;
}

/** Parses a limit such as `write gap: 2 failovers`. null: the entry has another form. */
function gapInFailovers(given: DrillFileSection, key: string, { pace, budgetMs }: Setting) {
  const number = /^(.*)failovers?$/i.exec(given.text(key))?.[1];
  if (key !== 'write gap' || number === undefined) return null;
  const failovers = Number(number);
  if (!(failovers >= 1 && failovers <= MAX_FAILOVERS))
    given.refuse(key, `"${key}" must be a duration, or 1 to ${MAX_FAILOVERS} failovers, such as "2 failovers".`);
  const limitMs = allowedWriteGapMs(failovers, pace, budgetMs);
  return { wanted: `${formatDuration(limitMs)} (${given.text(key)}) at most`, judge: gapAtMost(limitMs) };
}

export function readExpectations(file: DrillFileSection, setting: Setting): ExpectationRule[] {
  const guarantees = setting.usesLock ? [...storeGuarantees, lockGuarantee] : [...storeGuarantees];
  const given = file.map('expect', [...Object.keys(expectationLimitKinds), ...guarantees.map(({ name }) => name)]);
  if (given === null) return guarantees;
  for (const { name, wanted } of guarantees)
    if (given.has(name) && given.text(name).toLowerCase() !== wanted)
      given.refuse(name, `"${name}" can only be ${wanted}.`);
  const limits = Object.entries(expectationLimitKinds)
    .filter(([name]) => given.has(name))
    .map(([name, read]) => {
      const { wanted, judge } = gapInFailovers(given, name, setting) ?? {
        wanted: `${given.text(name)} at most`,
        judge: read(given, name),
      };
      return { name, wanted, judge, isGuarantee: false };
    });
  return [...guarantees, ...limits];
}

export function judgeExpectations(expected: readonly ExpectationRule[], figures: DrillMetrics): DrillExpectation[] {
  return expected.map(({ name, wanted, judge }) => Object.assign({ name, wanted }, judge(figures)));
}
