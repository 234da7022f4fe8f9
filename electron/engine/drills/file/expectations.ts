/** The expectations of a drill. Limits are set by its file; guarantees are checked in every drill. */

import { formatDuration } from '../../../../cluster-node/contract/wording.ts';
import type { Checked, DrillFigures, Expectation } from '../../../contract/drills.ts';
import type { Entries } from './entries.ts';

/** The engine remembers 200 changes of leader, so it could not see a higher limit exceeded. */
export const MAX_LEADER_CHANGES = 199;
/** The writers give up after 1.5 s, so they could not see a higher limit exceeded. */
const MAX_LATENCY_MS = 1400;

type Judge = (figures: DrillFigures) => Pick<Expectation, 'seen' | 'holds'>;

export interface Expected extends Pick<Expectation, 'name' | 'wanted'> {
  /** It is judged only at the end, and fails even a drill that ended early. */
  readonly isGuarantee: boolean;
  readonly judge: Judge;
  /** The further client that measures it. */
  readonly needs?: 'watches' | 'leases';
}

export const limitKinds = {
  'write gap': (given, key) => atMost(given.time(key).toMs, ({ writeGapMs }) => writeGapMs, formatDuration),
  'p99 latency': (given, key) => atMost(given.time(key, 0, MAX_LATENCY_MS).toMs, ({ p99Ms }) => p99Ms, formatDuration),
  errors: (given, key) =>
    atMost(
      given.share(key),
      ({ errors, operations }) => (operations === 0 ? null : errors / operations),
      (ratio) => `${Number((100 * ratio).toPrecision(3))} %`,
    ),
  'leader changes': (given, key) =>
    atMost(given.count(key, 0, MAX_LEADER_CHANGES), ({ leaderChanges }) => leaderChanges),
} satisfies Record<string, (given: Entries, key: string) => Judge>;

const guarantee = (name: string, wanted: string, judge: Judge): Expected => ({
  name,
  wanted,
  judge,
  isGuarantee: true,
});
const storeGuarantees = [
  guarantee(
    'lost writes',
    '0',
    atMost(0, ({ lostWrites }) => lostWrites),
  ),
  guarantee('linearizable', 'true', ({ linearizable: holds }) => ({ seen: String(holds ?? 'unknown'), holds })),
];
const lockGuarantee = guarantee(
  'stale lock writes',
  '0',
  atMost(0, ({ staleLockWrites }) => staleLockWrites),
);

/** Their clients run only if the file names them. */
export const optionalGuarantees = { 'watch errors': 'watches', 'early lease ends': 'leases' } as const;

function judgeChecked(checked: Checked | undefined): ReturnType<Judge> {
  if (checked === undefined || checked.violations === null) return { seen: 'unknown', holds: null };
  const { violations, checks, first } = checked;
  return { seen: `${violations} in ${checks} checked${first === null ? '' : ` (${first})`}`, holds: violations === 0 };
}

function atMost(
  limit: number,
  figureOf: (figures: DrillFigures) => number | null,
  say: (value: number) => string = String,
): Judge {
  return (figures) => {
    const value = figureOf(figures);
    return value === null ? { seen: 'unknown', holds: null } : { seen: say(value), holds: value <= limit };
  };
}

export function readExpectations(file: Entries, usesLock: boolean): Expected[] {
  const guarantees = usesLock ? [...storeGuarantees, lockGuarantee] : [...storeGuarantees];
  const given = file.map('expect', [
    ...Object.keys(limitKinds),
    ...guarantees.map(({ name }) => name),
    ...Object.keys(optionalGuarantees),
  ]);
  if (given === null) return guarantees;
  for (const [name, figure] of Object.entries(optionalGuarantees))
    if (given.has(name))
      guarantees.push({ ...guarantee(name, '0', (figures) => judgeChecked(figures[figure])), needs: figure });
  for (const { name, wanted } of guarantees)
    if (given.has(name) && given.text(name).toLowerCase() !== wanted)
      given.refuse(name, `"${name}" can only be ${wanted}.`);
  const limits = Object.entries(limitKinds)
    .filter(([name]) => given.has(name))
    .map(([name, read]) => ({
      name,
      wanted: `${given.text(name)} at most`,
      isGuarantee: false,
      judge: read(given, name),
    }));
  return [...guarantees, ...limits];
}

export function judgeAll(expected: readonly Expected[], figures: DrillFigures): Expectation[] {
  return expected.map(({ name, wanted, judge }) => Object.assign({ name, wanted }, judge(figures)));
}
