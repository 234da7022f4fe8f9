import { beforeEach, expect, test } from 'vitest';
import type { NodeHealth } from '../../shared/contract/cluster/peer.ts';
import { HealthMonitor } from './health-monitor.ts';

const TICK_MS = 10;
let reported: NodeHealth;
let nowMs = 0;
let watch: HealthMonitor;

beforeEach(() => {
  nowMs = 0;
  watch = new HealthMonitor(TICK_MS, (health) => {
    reported = health;
  });
  for (let time = 0; time < 50; time++) write(1, 1);
});

function tick(pendingMs = 0): void {
  nowMs += TICK_MS;
  watch.onTick(nowMs, pendingMs);
}

/** A write that takes `tookMs`, followed by `restTicks` idle ticks. */
function write(tookMs: number, restTicks = 0): void {
  for (let pendingMs = 0; pendingMs < tookMs; pendingMs += TICK_MS) tick(pendingMs);
  watch.onSync(tookMs);
  for (let rest = 0; rest < restTicks; rest++) tick();
}

/**
 * If another node's disk takes a few ms, a leader hands over once its own stays above this for a hundred ticks in a
 * row.
 */
const SLOW_MS = 25;

test('one slow write on an idle node is forgotten before it can cost the node its leadership', () => {
  write(300);
  expect(reported.syncMs).toBeGreaterThan(100);
  for (let rest = 0; rest < 60; rest++) tick();
  expect(reported.syncMs).toBeLessThan(SLOW_MS);
});

test('a hanging disk is reported as slow for as long as it hangs', () => {
  for (let pendingMs = 0; pendingMs < 5000; pendingMs += TICK_MS) tick(pendingMs);
  expect(reported.syncMs).toBeGreaterThan(2500);
});

test('a busy disk that stalls now and then is reported as slow all the time', () => {
  write(900);
  for (let round = 0; round < 20; round++) {
    for (let quick = 0; quick < 9; quick++) {
      write(2);
      expect(reported.syncMs).toBeGreaterThan(SLOW_MS);
    }
    write(900);
  }
});

test('a slow disk with few writes is reported after about ten writes, and no longer once it is fast', () => {
  for (let time = 0; time < 4; time++) write(100, 100);
  expect(reported.syncMs).toBeLessThan(SLOW_MS);
  for (let time = 0; time < 12; time++) write(100, 100);
  expect(reported.syncMs).toBeGreaterThan(SLOW_MS);
  for (let time = 0; time < 100; time++) write(1, 1);
  expect(reported.syncMs).toBeLessThan(10);
});
