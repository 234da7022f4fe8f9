import { expect, it } from 'vitest';
import { MetricHistory } from './history.ts';
import { clampToRetention, queryHistory } from './query.ts';
import type { HistoryStore } from './store/history-store.ts';

const NOW = 1_800_000_000_700;
const HOUR_MS = 3_600_000;
const DAY_SECONDS = 24 * 3600;

it('a metric history query from time zero is clamped to the retention period', async () => {
  const question = { keys: ['h-00000001/cpuRatio'], fromUnixMs: 0, toUnixMs: NOW, maxPoints: 600, mean: false };
  const { atUnixMs } = await queryHistory(new MetricHistory(), { ...question, source: 'own' }, NOW);
  expect(atUnixMs[0]).toBeGreaterThanOrEqual(NOW - HOUR_MS - 1000);
  const { from, to, tier } = clampToRetention({ store: {} as HistoryStore }, question, NOW);
  expect([to - from, tier.name]).toEqual([400 * DAY_SECONDS, 'hours']);
});

it('a metric history query for the last hour uses one-second data, even if it is answered a moment later', () => {
  const asked = { fromUnixMs: NOW - HOUR_MS, toUnixMs: NOW };
  expect(clampToRetention({ store: {} as HistoryStore }, asked, NOW + 500).tier.name).toBe('seconds');
});
