import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { goObstacle } from '../../../bench/load/program.ts';

const main = join(import.meta.dirname, '../../../bench/main.ts');
const bench = (...args: string[]) => promisify(execFile)(process.execPath, [main, 'etcd', ...args]);

it('the etcd benchmark compares real nodes with etcd, and saves results', { timeout: 300_000 }, async ({ skip }) => {
  const obstacle = goObstacle();
  if (obstacle !== null) skip(obstacle);
  const file = join(tmpdir(), 'bench-etcd.json');
  const { stdout } = await bench('--only', 'create,kill', '--rounds', '1', '--scale', '0.02', '--out', file);
  expect(stdout.match(/^\| `(create|kill)` \|[^|]+\|( [\d,.]+ \|){3}$/gm)).toHaveLength(2);
  expect((await bench('--show', file)).stdout).toBe(stdout);
});

it('the etcd benchmark lists the valid workloads when --only names an unknown one', async () => {
  await expect(bench('--only', 'everything')).rejects.toThrow('--only everything: the rows are idle');
});
