/** `npm test` with the tests of samples/, which skip, hang and leave things behind. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { identifyProcess } from '../../../electron/engine/hosts/lab/process-identity.ts';
import { root } from '../../fixtures/built.ts';
import { ALLOW_SKIPS } from '../../run/skips.ts';

function startRun(words: readonly string[], allowSkips?: '1') {
  const run = spawn(process.execPath, ['test/run/quick.ts', '--config=test/run/samples/vitest.config.ts', ...words], {
    cwd: root,
    env: { ...process.env, [ALLOW_SKIPS]: allowSkips },
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void run.kill());
  return { run, exitCode: once(run, 'exit').then(() => run.exitCode) };
}

async function startLittering(timeoutMs: number) {
  const { run, exitCode } = startRun(['litter', `--testTimeout=${timeoutMs}`]);
  const [line] = (await once(createInterface(run.stdout), 'line')) as [string];
  const { folders, pids } = JSON.parse(line) as { folders: string[]; pids: number[] };
  const left = async () => [
    ...folders.filter(existsSync),
    ...(await Promise.all(pids.map(identifyProcess))).filter(Boolean),
  ];
  return { exitCode, left, signalGroup: (signal: NodeJS.Signals) => process.kill(-Number(run.pid), signal) };
}

it('"npm test" cleans up after a test that timed out, and kills no unrelated process', async () => {
  const bystander = spawn('sleep', ['600']);
  onTestFinished(() => void bystander.kill());
  const { exitCode, left } = await startLittering(1);
  expect(await exitCode).toBe(1);
  expect(await left()).toEqual([]);
  expect(await identifyProcess(Number(bystander.pid))).not.toBeNull();
});

it('"npm test" leaves no process or file behind after Ctrl-C', async () => {
  const { exitCode, left, signalGroup } = await startLittering(60_000);
  expect(await left()).toHaveLength(5);
  signalGroup('SIGINT');
  expect(await exitCode).toBe(130);
  expect(await left()).toEqual([]);
});

it('"npm test" leaves no process or file behind after SIGKILL', async () => {
  const { left, signalGroup } = await startLittering(60_000);
  signalGroup('SIGKILL');
  await expect.poll(left).toEqual([]);
});

it.for([
  { allowSkips: undefined, code: 1, count: '0 passed, 1 failed, 0 skipped' },
  { allowSkips: '1', code: 0, count: '0 passed, 0 failed, 1 skipped' },
] as const)('a skipped test gives exit code $code (0 if skips are allowed)', async ({ allowSkips, code, count }) => {
  const { run, exitCode } = startRun(['skips'], allowSkips);
  const printed = await text(run.stdout);
  expect(printed).toContain('skipped 1: a program is missing');
  expect(printed).toContain(count);
  expect(await exitCode).toBe(code);
});
