import { expect, it } from 'vitest';
import { catalogueInPeriod, historyGapNotices, seriesKeysOf } from './history.ts';

const catalogue = {
  subjects: [
    { subject: 'h-1', name: 'db1', kind: 'host' as const },
    { subject: 'n-1', name: 'node-1', kind: 'node' as const },
  ],
  metrics: [
    { kind: 'host' as const, metric: 'cpuRatio', unit: 'ratio' as const, help: '' },
    { kind: 'host' as const, metric: 'stealRatio', unit: 'ratio' as const, help: '' },
    { kind: 'node' as const, metric: 'fsyncP99Ms', unit: 'ms' as const, help: '' },
  ],
};

it('a query of the metrics history asks each host or node only for the metrics that it has', () => {
  expect(seriesKeysOf(catalogue, ['db1'], null).keys).toEqual(['h-1/cpuRatio', 'h-1/stealRatio']);
  expect(seriesKeysOf(catalogue, ['db1', 'n-1'], ['cpuRatio', 'fsyncP99Ms']).keys).toEqual([
    'h-1/cpuRatio',
    'n-1/fsyncP99Ms',
  ]);
});

it('a query of the metrics history refuses a misspelt metric, host or node, and lists the known names', () => {
  expect(() => seriesKeysOf(catalogue, ['db1'], ['cpuRatio', 'steal'])).toThrow(
    'no metric "steal" for db1. Available metrics: cpuRatio, stealRatio.',
  );
  expect(() => seriesKeysOf(catalogue, ['db1'], ['fsyncP99Ms'])).toThrow('Available metrics: cpuRatio, stealRatio.');
  expect(() => seriesKeysOf(catalogue, ['db2'], null)).toThrow('Available: db1, node-1.');
});

it("a query of a host's metrics history omits a metric that only nodes have, and says so", () => {
  expect(seriesKeysOf(catalogue, ['db1'], ['cpuRatio', 'fsyncP99Ms'])).toEqual({
    keys: ['h-1/cpuRatio'],
    leftOut: 'there is no metric "fsyncP99Ms" for db1',
  });
});

it('an export of the metrics history warns about each cluster whose recorded metrics it cannot read', async () => {
  const notices = await historyGapNotices(
    {
      catalogue: async () => ({
        subjects: ['orders', 'users'].map((name, at) => ({ subject: `c-${at}`, name, kind: 'cluster' })),
        metrics: [{ kind: 'cluster', metric: 'writes', unit: '', help: '' }],
      }),
      query: async ({ keys, fillsGaps }) => ({ notice: fillsGaps && keys[0] === 'c-1/writes' ? 'Unreadable.' : null }),
    },
    { fromUnixMs: 0, toUnixMs: 1000 },
  );
  expect(notices).toEqual(['users: Unreadable.']);
});

it("a query of the metrics history for a reused node name includes the name's former node only for the time when it was a member", () => {
  const node = { kind: 'node', name: 'node-3' };
  const reused = {
    metrics: [{ kind: 'node', metric: 'keys', unit: 'count', help: '' }],
    subjects: [
      { ...node, subject: 'n-old', leftAtUnixMs: 50 },
      { ...node, subject: 'n-new' },
    ],
  };
  const since = (fromUnixMs: number) =>
    seriesKeysOf(catalogueInPeriod(reused, { fromUnixMs, toUnixMs: 99 }), ['node-3'], null).keys;
  expect([since(10), since(60)]).toEqual([['n-old/keys', 'n-new/keys'], ['n-new/keys']]);
});
