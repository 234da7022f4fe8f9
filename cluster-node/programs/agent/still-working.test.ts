import { type ChildProcess, spawn } from 'node:child_process';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { isUsingCpu, timeoutExtendedWhileBusy, takeTimeoutExtendedFlag } from './still-working.ts';

let child: ChildProcess | null = null;
afterEach(() => child?.kill('SIGKILL'));

function start(script: string): number {
  child = spawn(process.execPath, ['-e', script], { stdio: 'ignore' });
  return child.pid as number;
}

async function roundsOut(pid: number, wanted: boolean): Promise<boolean> {
  for (let tries = 0; tries < 50; tries++) if ((await isUsingCpu(pid, 200)) === wanted) return true;
  return false;
}

it('a busy process is seen to use the CPU', async () => expect(await roundsOut(start('for (;;);'), true)).toBe(true));

it('an idle or missing process is not seen to use the CPU', async () => {
  expect(await roundsOut(start('setInterval(() => {}, 100_000)'), false)).toBe(true);
  expect(await isUsingCpu(2 ** 22 + 1, 1)).toBe(false);
});

it('the host agent extends a timeout while the awaited process is busy, but not if it is missing, and reports the extension once', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const ended: string[] = [];
  timeoutExtendedWhileBusy({ pids: [2 ** 22 + 1] }, 1000, () => ended.push('gone'));
  // This process runs while it reads its own state.
  timeoutExtendedWhileBusy({ pids: [process.pid] }, 1000, () => ended.push('running'));
  vi.advanceTimersByTime(10_000);
  expect([ended, takeTimeoutExtendedFlag(), takeTimeoutExtendedFlag()]).toEqual([['gone'], true, false]);
  vi.advanceTimersByTime(600_000);
  expect(ended).toEqual(['gone', 'running']);
});
