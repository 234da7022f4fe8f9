/**
 * `npm run bench -- limits [FILE…]`: the times that Synod promises, such as less than a second without writes in a rolling restart. Runs
 * the tests that measure one, each by itself, and fails where a time is over its limit. Needs a quiet machine, and about ten minutes.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../fixtures/built.ts';

const MEASURES = /\bexpect(Quick|ShortGap|DrillPassed)\(/;

export async function benchLimits(args: readonly string[]): Promise<void> {
  const { positionals } = parseArgs({ args: [...args], allowPositionals: true });
  const measuring = globSync('test/**/*.test.ts', { cwd: root }).filter((file) =>
    MEASURES.test(readFileSync(join(root, file), 'utf8')),
  );
  const files = positionals.length > 0 ? positionals : measuring;
  const vitest = spawn(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', '--maxWorkers', '1', ...files], {
    cwd: root,
    env: { ...process.env, SYNOD_TIME_LIMITS: '1' },
    stdio: 'inherit',
  });
  await once(vitest, 'exit');
  process.exitCode = vitest.exitCode ?? 1;
}
