import { expect, test } from 'vitest';
import { tenselessOccurrence } from './condition.ts';
import { RecurrenceTracker } from './recurrence.ts';
import { healthProblemOf } from './health-problem.ts';

test('a health problem that keeps recurring is not dated back to an occurrence before a long quiet period', () => {
  const trouble = healthProblemOf(
    'nodeSilent',
    { id: 'n', name: 'node-1', clusterId: 'c', hostId: 'h' },
    tenselessOccurrence('Silent.'),
  );
  const recurrences = new RecurrenceTracker();
  const seen = Array.from({ length: 340 }, (_, second) => {
    const isPresent = second < 5 || (second >= 300 && second % 10 < 6);
    return recurrences.take(isPresent ? [trouble] : [], second * 1000, 10_000);
  });
  expect(seen.at(-1)).toMatchObject([{ beganMsAgo: 40_000 }]);
});

test.each([
  ['d?d?d?', [['slowDisk', 6]]],
  ['???ddd', [['slowDisk', 6]]],
  ['ddd???', [['slowDisk', 6]]],
  ['d?????', [[undefined, 5]]],
  ['dldldl', []],
])(
  'occurrences of a health problem without a known cause are counted under a known cause, unless they recur often enough alone: %s',
  (episodes, expected) => {
    const node = { id: 'n', name: 'node-1', clusterId: 'c', hostId: 'h' };
    const trouble = healthProblemOf('nodeSilent', node, tenselessOccurrence('Silent.'));
    const recurrences = new RecurrenceTracker();
    const seen = Array.from({ length: 60 }, (_, second) => {
      const letter = episodes[Math.floor(second / 10)];
      const cause = letter !== '?' && ({ causeName: letter === 'd' ? 'slowDisk' : 'linkCut' } as const);
      return recurrences.take(second % 10 >= 6 ? [{ ...trouble, ...cause }] : [], second * 1000, 10_000);
    });
    expect(seen.at(-1)?.map((one) => [one.trouble.causeName, one.spells.length])).toEqual(expected);
  },
);

test.each([
  [undefined, undefined, 200, []],
  ['paused', undefined, 200, []],
  [undefined, 'linkCut', 200, []],
  ['paused', 'paused', 200, [10]],
  [undefined, undefined, 72, [10]],
] as const)('bursts of a health problem merge only by cause: %s, %s at second %i', (first, next, nextAt, expected) => {
  const node = { id: 'n', name: 'node-1', clusterId: 'c', hostId: 'h' };
  const trouble = healthProblemOf('nodeCutOff', node, tenselessOccurrence('Not counted.'));
  const recurrences = new RecurrenceTracker();
  const seen = Array.from({ length: nextAt + 24 }, (_, second) => {
    const [causeName, sinceStart] = second < nextAt ? [first, second] : [next, second - nextAt];
    const isPresent = sinceStart < 36 && sinceStart % 6 >= 4;
    return recurrences.take(isPresent ? [{ ...trouble, ...(causeName && { causeName }) }] : [], second * 1000, 10_000);
  });
  expect(seen.at(-1)?.map(({ spells }) => spells.length)).toEqual(expected);
});

const atNode = (condition: 'nodeSilent' | 'nodeDown' | 'diskHangs') =>
  healthProblemOf(condition, { id: 'n', name: 'node-1', clusterId: 'c', hostId: 'h' }, tenselessOccurrence('Away.'));

test.each([
  ['with a cause', { ...atNode('diskHangs'), causeName: 'slowDisk' } as const],
  ['without a cause', atNode('nodeDown')],
])("a node's silences do not add up with an earlier episode of another condition %s", (_, first) => {
  const recurrences = new RecurrenceTracker();
  const seen = Array.from({ length: 40 }, (_one, second) =>
    recurrences.take(second % 10 < 4 ? [] : [second < 10 ? first : atNode('nodeSilent')], second * 1000, 10_000),
  );
  expect(seen.flat()).toEqual([]);
});

test.each([
  [true, 0],
  [false, 1],
])(
  'the failed starts of a node are several episodes only if it has worked between them (away: %s)',
  (isAway, count) => {
    const recurrences = new RecurrenceTracker();
    const seen = Array.from({ length: 45 }, (_, second) =>
      recurrences.take(second % 5 === 0 ? [] : [atNode('nodeDown')], second * 1000, 10_000, () => isAway),
    );
    expect(seen.at(-1)).toHaveLength(count);
  },
);
