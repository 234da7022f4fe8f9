import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Measurement } from '../../bench/etcd/results.ts';
import { goObstacle } from '../../bench/load/program.ts';
import { judgeComparison } from '../../bench/previous/verdict.ts';

const row = { name: 'put', figure: 'ms', description: '', isHigherBetter: false };

/** A text is an error. */
function judge(own: readonly (number | string)[], previous: readonly (number | string)[] = [3, 3, 3, 3, 3]) {
  const measurements = Object.entries({ own, previous }).flatMap(([contestant, values]) =>
    values.map((value, round): Measurement => {
      const result = typeof value === 'string' ? { figures: {}, error: value } : { figures: { ms: value } };
      return { contestant, round, rows: [row.name], seconds: 1, ...result };
    }),
  );
  return judgeComparison({ machine: '', scale: 1, contestants: ['own', 'previous'], measurements }, [row]);
}

it('the benchmark against the previous release reports a regression only if the whole confidence interval of the ratio is below 0.9', () => {
  expect(judge([5, 5, 6, 5, 3.4])).toEqual({
    outcome: 'failed',
    detail: 'regression against previous: put 0.60 (0.50–0.88)',
  });
  expect(judge([5, 5, 6, 5, 3.3]).outcome).toBe('passed');
});

it('the benchmark against the previous release does not pass if a measurement has failed or is missing', () => {
  expect(judge([3, 'timed out', 3, 3, 3]).outcome).toBe('failed');
  expect(judge([3, 3], [3, 'timed out']).outcome).toBe('notRun');
  expect(judge([]).outcome).toBe('notRun');
});

it('the release benchmark measures every workload on both releases', { timeout: 400_000 }, async ({ skip }) => {
  const obstacle = goObstacle();
  if (obstacle !== null) skip(obstacle);
  const words = [join(import.meta.dirname, '../../bench/main.ts'), 'previous', '--rounds=1', '--scale=0.05'];
  // One short round may well look like a regression, so the exit code says nothing here.
  const printed = await new Promise<string>((resolve) =>
    execFile(process.execPath, words, (_, stdout, stderr) => resolve(`${stdout}${stderr}`)),
  );
  const measured = [...printed.matchAll(/^\| `([\w-]+)` \|[^|]+\|( [\d,.]+ \|){3}$/gm)].map(([, name]) => name);
  expect(measured, printed).toEqual(['sparse', 'single', 'distant', 'idle', 'idle-memory', 'busy-40', 'status']);
});
