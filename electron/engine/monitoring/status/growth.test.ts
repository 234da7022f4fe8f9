import { expect, it } from 'vitest';
import { healthOf } from './cluster-health.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { observedExample } from './observed-under-test.ts';

it("a filling disk is shown as a warning, and does not change the status command's exit code", () => {
  const disk = { bytesPerDay: 2 ** 30, limitBytes: 2 ** 36, fullInMs: 9 * 86_400_000, observedMs: 3 * 86_400_000 };
  const observed = observedExample({ voters: 3, change: { 2: { sample: { growth: { disk } } } } });
  const health = healthOf(clusterStatusOf(observed));
  expect(health).toMatchObject({ level: 'ok', shownLevel: 'warn' });
  expect(health.detail).toMatch(/node-2 is running out of disk space.* 64 GiB will be full in about 9 d/);
});
