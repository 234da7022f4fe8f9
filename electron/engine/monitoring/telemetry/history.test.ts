import { describe, expect, it } from 'vitest';
import type { SeriesBatch } from '../../../contract/monitoring/series.ts';
import { NOW, nodeIdOf, observedExample } from '../status/observed-under-test.ts';
import { MetricHistory } from './history.ts';
import { MetricFrame } from './rings/frame.ts';
import { liveSeries } from './series.ts';
import type { HistoryStore } from './store/history-store.ts';

const cluster = 'c-00000001';
const record = (history: MetricHistory, second: number, ageMs: number) => {
  const observed = observedExample({ voters: 3, change: { 2: { ageMs } } });
  const shift = second * 1000;
  const observations = new Map(
    [...observed.observations].map(([id, seen]) => [id, { ...seen, observedAtUnixMs: seen.observedAtUnixMs + shift }]),
  );
  history.record(NOW + shift, {
    observedClusters: [{ ...observed, nowUnixMs: NOW + shift, observations }],
    hosts: new Map(),
    besides: () => ({}),
  });
};

describe('the metric history', () => {
  it('records fresh samples, and leaves a gap for stale ones', () => {
    const history = new MetricHistory();
    record(history, 0, 200);
    record(history, 1, 2500);
    const { series } = history.rings.columns(
      [`${nodeIdOf(2)}/decidedUpTo`, `${nodeIdOf(1)}/decidedUpTo`, `${cluster}/leader`, `${cluster}/writesPerSecond`],
      2,
    );
    expect(series).toEqual({
      [`${nodeIdOf(2)}/decidedUpTo`]: [1000, null],
      [`${nodeIdOf(1)}/decidedUpTo`]: [1000, 1000],
      [`${cluster}/leader`]: [1, 1],
      [`${cluster}/writesPerSecond`]: [300, 300],
    });
  });

  it('streams to a live chart first the requested time range, then each new second, and any missed seconds in one batch', async () => {
    const history = new MetricHistory();
    for (let second = 0; second < 5; second++) record(history, second, 200);
    const leave = new AbortController();
    const reader = liveSeries({
      history,
      keys: [`${nodeIdOf(1)}/decidedUpTo`],
      windowMs: 60_000,
      signal: leave.signal,
    });
    const next = async () => (await reader.next()).value as SeriesBatch;
    const first = await next();
    expect([first.reset, first.atUnixMs.length, first.atUnixMs.at(-1)]).toEqual([true, 60, NOW + 4000]);
    const waiting = next();
    record(history, 5, 200);
    expect(await waiting).toMatchObject({ reset: false, atUnixMs: [NOW + 5000] });
    record(history, 6, 200);
    record(history, 7, 200);
    expect(await next()).toMatchObject({ reset: false, atUnixMs: [NOW + 6000, NOW + 7000] });
    for (let second = 8; second < 400; second++) record(history, second, 200);
    const anew = await next();
    expect([anew.reset, anew.atUnixMs.length]).toEqual([true, 60]);
    leave.abort();
    expect((await reader.next()).done).toBe(true);
  });

  it('gives at most 600 rows for an hour', async () => {
    const history = new MetricHistory();
    for (let second = 0; second < 1000; second++) record(history, second, 200);
    const reader = liveSeries({ history, keys: [`${cluster}/leader`], windowMs: 3_600_000 });
    expect(((await reader.next()).value as SeriesBatch).atUnixMs).toHaveLength(600);
  });

  it('tells a live chart why the metrics from before the management process started cannot be read', async () => {
    const seconds = () => Promise.reject(new Error('disk I/O error'));
    const history = new MetricHistory({ put: () => {}, seconds } as unknown as HistoryStore);
    record(history, 0, 200);
    const reader = liveSeries({ history, keys: [`${cluster}/leader`], windowMs: 60_000 });
    expect((await reader.next()).value).toMatchObject({
      reset: true,
      notice: expect.stringContaining('disk I/O error'),
    });
  });
});

it('the metric history stores a sample that arrives late under the second in which it was taken', () => {
  const history = new MetricHistory();
  for (const second of [0, 1, 2, 3]) record(history, second, 9000);
  const observation = observedExample({ voters: 3 }).observations.get(nodeIdOf(2));
  const sample = { host: { disks: [], pressure: {} }, nodes: [{ node: observation?.sample }] };
  history.takeIfLate({ hostId: 'h-00000002', atUnixMs: NOW + 1000, sample } as never, { node: () => null });
  record(history, 4, 9000);
  expect(Object.values(history.rings.columns([`${nodeIdOf(2)}/decidedUpTo`], 5).series)).toEqual([
    [null, 1000, null, null, null],
  ]);
});

it("backfilling the metric history from the nodes' own recordings adds missing values, and does not overwrite known ones", async () => {
  const history = new MetricHistory();
  const [seen, recorded] = [new MetricFrame(NOW), new MetricFrame(NOW)];
  seen.put(cluster, { leader: 1 });
  recorded.put(cluster, { leader: 2, clientService: 2 });
  history.append(seen);
  await history.fill([recorded].values());
  expect(Object.values(history.rings.columns([`${cluster}/leader`, `${cluster}/clientService`], 1).series)).toEqual([
    [1],
    [2],
  ]);
});
