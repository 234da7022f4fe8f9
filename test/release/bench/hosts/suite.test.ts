import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { labObstacle } from '../../../lab/obstacle.ts';

const main = join(import.meta.dirname, '../../../bench/main.ts');
const obstacle = labObstacle();

it.skipIf(obstacle !== null)(
  `the hosts benchmark times each phase of a cluster's life on real hosts (skipped: ${obstacle})`,
  { timeout: 15 * 60_000 },
  async () => {
    const args = ['hosts', '--hosts', '1', '--many', '1', '--json'];
    const { stdout } = await promisify(execFile)(process.execPath, [main, ...args]);
    const { figures } = JSON.parse(stdout) as { figures: { name: string; medianSeconds: number }[] };
    expect(figures.map(({ name }) => name)).toEqual([
      '1 hosts added',
      'from nothing to a verified cluster',
      'a second apply that changes nothing',
      'another one, where the runtime is there',
      'warm destroyed, with proof',
      'cold destroyed, with proof',
      'plans over 1 hosts',
      '1 hosts checked, with every link',
    ]);
    for (const { medianSeconds } of figures) expect(medianSeconds).toBeGreaterThan(0);
  },
);

it('the benchmark on real hosts refuses an invalid option and lists the valid values', async () => {
  const run = (args: readonly string[]) => promisify(execFile)(process.execPath, [main, 'hosts', ...args]);
  await Promise.all([
    expect(run(['--hosts', 'many'])).rejects.toThrow('--hosts is a whole number from 1 to 31, not many'),
    expect(run(['--place', 'attic'])).rejects.toThrow('--place is system or home, not attic'),
  ]);
});
