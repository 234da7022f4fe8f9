import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { backgroundForTest } from './background-under-test.ts';

function logged() {
  const lines: Record<string, unknown>[] = [];
  const write = (line: string) => lines.push(JSON.parse(line) as Record<string, unknown>);
  return { lines, background: backgroundForTest(pino({ level: 'warn' }, { write })) };
}

it("a failed background task is logged without ending the process, unless the shutdown's abort signal caused the failure", async () => {
  const { lines, background } = logged();
  background.start('count', () => JSON.parse('{'));
  background.start('wait', (signal) => new Promise((_, reject) => signal.addEventListener('abort', reject)));
  await background.stop();
  await background.settle(60_000);
  expect(lines).toMatchObject([{ level: pino.levels.values['error'], msg: 'could not count' }]);
});

it('no background task starts after the shutdown, and no timer is left', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [background, work] = [backgroundForTest(), vi.fn()];
  background.every(10, 'repeat', work);
  background.after(15, 'delay', work);
  background.after(30, 'delay', work);
  vi.advanceTimersByTime(25);
  await background.stop();
  background.start('begin', work);
  background.every(10, 'repeat', work);
  expect([work.mock.calls.length, vi.getTimerCount()]).toEqual([3, 0]);
});

it('shutdown waits for background work that other work has started meanwhile', async () => {
  const [background, ended] = [backgroundForTest(), vi.fn()];
  const turn = () => new Promise((resolve) => setImmediate(resolve));
  background.start('ask', async () => {
    await turn();
    void background.track('answer', turn().then(ended));
  });
  await background.stop();
  await background.settle(60_000);
  expect(ended).toHaveBeenCalled();
});

it('shutdown logs the background work that ignores the abort, and stops waiting for it', async () => {
  const { lines, background } = logged();
  background.start('hang', () => new Promise(() => undefined));
  await background.stop();
  await background.settle(0);
  expect(lines).toMatchObject([{ outlived: ['hang'] }]);
});
