/** What a drill may expect of its clients' figures. One entry each. Lost writes and answers that do not fit together always count. */
import type { DrillReport, ProbeFigures } from '../../../contract/drills.ts';
import { inWords, parseDuration } from './duration.ts';

export interface Seen {
  readonly figures: ProbeFigures;
  readonly leaderChanges: number;
}

interface ExpectationKind {
  /** What is wrong with what the file says; null: nothing. */
  flawOf(wanted: string): string | null;
  judge(wanted: string, seen: Seen): { readonly seen: string; readonly holds: boolean | null };
}

const atMost = (limit: number, value: number | null) => (value === null ? null : value <= limit);
const isCount = (text: string) => /^\d{1,9}$/.test(text);
const percentOf = (text: string) => Number(/^(\d+(?:\.\d+)?)\s*%$/.exec(text)?.[1] ?? Number.NaN);

export const expectationKinds = {
  'write gap': {
    flawOf: (wanted) =>
      parseDuration(wanted) === null ? 'say the longest time without a write, such as "5 s".' : null,
    judge: (wanted, { figures }) => ({
      seen: inWords(figures.writeGapMs),
      holds: atMost(parseDuration(wanted)?.toMs ?? 0, figures.writeGapMs),
    }),
  },
  'lost writes': {
    flawOf: (wanted) => (isCount(wanted) ? null : 'say how many, such as 0.'),
    judge: (wanted, { figures: { lostWrites } }) => ({
      seen: lostWrites === null ? 'not known: no node could be read at the end' : String(lostWrites),
      holds: atMost(Number(wanted), lostWrites),
    }),
  },
  linearizable: {
    flawOf: (wanted) => (wanted === 'true' ? null : 'this can only be "true".'),
    judge: (_, { figures: { linearizable } }) => ({
      seen: linearizable === null ? 'not known: too many answers to compare' : linearizable ? 'true' : 'false',
      holds: linearizable,
    }),
  },
  errors: {
    flawOf: (wanted) => (Number.isNaN(percentOf(wanted)) ? 'say a share of all calls, such as "5 %".' : null),
    judge: (wanted, { figures: { errors, operations } }) => {
      const percent = operations === 0 ? null : (100 * errors) / operations;
      return {
        seen: percent === null ? 'no call was made' : `${percent.toFixed(1)} % (${errors} of ${operations})`,
        holds: atMost(percentOf(wanted), percent),
      };
    },
  },
  'leader changes': {
    flawOf: (wanted) => (isCount(wanted) ? null : 'say how many at most, such as 2.'),
    judge: (wanted, { leaderChanges }) => ({
      seen: String(leaderChanges),
      holds: leaderChanges <= Number(wanted),
    }),
  },
} as const satisfies Record<string, ExpectationKind>;

const ALWAYS = { 'lost writes': '0', linearizable: 'true' };

export function allExpectations(given: ReadonlyMap<string, string>): [string, string][] {
  return Object.entries({ ...ALWAYS, ...Object.fromEntries(given) });
}

export function judgeAll(given: ReadonlyMap<string, string>, seen: Seen): DrillReport['expectations'] {
  return allExpectations(given).map(([name, wanted]) => ({
    name,
    wanted: name === 'linearizable' ? wanted : `${wanted} at most`,
    ...expectationKinds[name as keyof typeof expectationKinds].judge(wanted, seen),
  }));
}
