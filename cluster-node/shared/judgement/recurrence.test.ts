import { expect, test } from 'vitest';
import { tenselessOccurrence } from './condition.ts';
import { RecurrenceTracker } from './recurrence.ts';
import { healthProblemOf } from './health-problem.ts';

test('a recurrence does not reach back over a long pause', () => {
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
