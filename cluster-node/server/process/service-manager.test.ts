import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { systemdManager } from './service-manager.ts';

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

it("a starting node extends systemd's timeout and reports its progress, until it is ready", () => {
  const sent: string[] = [];
  const manager = systemdManager((message) => sent.push(message), null);
  manager.starting(() => 'it executes its log');
  vi.advanceTimersByTime(5_000);
  expect(sent).toEqual(['EXTEND_TIMEOUT_USEC=30000000', 'STATUS=it executes its log']);
  manager.ready();
  vi.advanceTimersByTime(60_000);
  expect(sent.slice(2)).toEqual(['STATUS=it is running', 'READY=1']);
});

it("a node notifies systemd's watchdog only once per interval", () => {
  const sent: string[] = [];
  const manager = systemdManager((message) => sent.push(message), 10_000);
  for (let nowMs = 0; nowMs < 30_000; nowMs += 10) manager.alive(nowMs);
  expect(sent).toEqual(['WATCHDOG=1', 'WATCHDOG=1', 'WATCHDOG=1']);
});

it('a node repeats READY=1 with each watchdog notification, until it stops', () => {
  const sent: string[][] = [];
  const manager = systemdManager((...message) => sent.push(message.filter((one) => one !== undefined)), 10_000);
  manager.alive(0);
  manager.ready();
  manager.alive(10_000);
  manager.stopping();
  manager.alive(20_000);
  const signs = sent.filter(([first]) => first === 'WATCHDOG=1');
  expect(signs).toEqual([['WATCHDOG=1'], ['WATCHDOG=1', 'READY=1'], ['WATCHDOG=1']]);
});

it('a node sends no watchdog notification if systemd has no watchdog for it', () => {
  const sent: string[] = [];
  systemdManager((message) => sent.push(message), null).alive(1);
  expect(sent).toEqual([]);
});
