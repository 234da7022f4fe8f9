import { describe, expect, it } from 'vitest';
import { Random } from '../../../../../cluster-node/shared/basics/random.ts';
import { downsample, type RawSeriesColumns } from '../../../../contract/monitoring/downsample.ts';
import { ratePerSecond } from '../observations.ts';
import { MetricFrame } from './frame.ts';
import { MetricRings } from './rings.ts';

const T = 1_700_000_000_000;
const node = 'n-aaaaaaaa';
const host = 'h-bbbbbbbb';
const decided = `${node}/decidedUpTo`;

function frame(atUnixMs: number, decidedUpTo: number | null): MetricFrame {
  const made = new MetricFrame(atUnixMs);
  made.put(node, { decidedUpTo });
  return made;
}

describe('the in-memory metric ring buffer', () => {
  it('keeps one value a second and forgets beyond its capacity', () => {
    const rings = new MetricRings(4);
    for (let second = 0; second < 6; second++) rings.append(frame(T + second * 1000, second));
    expect(rings.columns([decided], 10)).toEqual({
      atUnixMs: [2, 3, 4, 5].map((second) => T + second * 1000),
      series: { [decided]: [2, 3, 4, 5] },
    });
  });

  it('leaves gaps as null: skipped seconds, unknown values, series not written', () => {
    const rings = new MetricRings(5);
    for (let second = 0; second < 5; second++) rings.append(frame(T + second * 1000, 1));
    const later = frame(T + 7300, null);
    later.put(host, { load1: 9 });
    rings.append(later);
    expect(rings.headUnixMs).toBe(T + 7000);
    expect(rings.columns([decided, `${host}/load1`, 'c-cccccccc/ballot'], 4).series).toEqual({
      [decided]: [1, null, null, null],
      [`${host}/load1`]: [null, null, null, 9],
      'c-cccccccc/ballot': [null, null, null, null],
    });
  });

  it('ignores a second that is not after the newest one', () => {
    const rings = new MetricRings(5);
    expect(rings.append(frame(T, 1))).toBe(true);
    expect(rings.append(frame(T + 500, 2))).toBe(false);
    expect(rings.append(frame(T - 9000, 3))).toBe(false);
    expect(rings.columns([decided], 2).series[decided]).toEqual([null, 1]);
  });

  it('starts over when the clock is set far back', () => {
    const rings = new MetricRings(5);
    rings.append(frame(T, 1));
    expect(rings.append(frame(T - 60_000, 2))).toBe(true);
    expect(rings.columns([decided], 2)).toEqual({
      atUnixMs: [T - 61_000, T - 60_000],
      series: { [decided]: [null, 2] },
    });
    expect(rings.firstUnixMs).toBe(T - 60_000);
  });

  it("keeps working after the computer has slept for longer than the buffer's time span", () => {
    const rings = new MetricRings(3);
    rings.append(frame(T, 1));
    rings.append(frame(T + 3_600_000, 2));
    expect(rings.columns([decided], 3).series[decided]).toEqual([null, null, 2]);
  });

  it('uses constant memory, and frees that of series that are gone', () => {
    const rings = new MetricRings(10);
    for (let second = 0; second < 30; second++) rings.append(frame(T + second * 1000, second));
    const before = rings.bytes;
    for (let second = 30; second < 60; second++) rings.append(frame(T + second * 1000, second));
    expect(rings.bytes).toBe(before);
    for (let second = 60; second < 75; second++) rings.append(new MetricFrame(T + second * 1000));
    expect([rings.bytes, rings.subjects()]).toEqual([0, []]);
  });

  it('stores log positions exactly, and other metrics without spurious digits', () => {
    const rings = new MetricRings(2);
    const exact = frame(T, 2 ** 53 - 1);
    exact.put(host, { cpuRatio: 0.1 });
    rings.append(exact);
    expect(rings.columns([decided, `${host}/cpuRatio`], 1).series).toEqual({
      [decided]: [2 ** 53 - 1],
      [`${host}/cpuRatio`]: [0.1],
    });
  });

  it('refuses an unknown metric name, or a metric for something that is no cluster, node or host', () => {
    expect(() => frame(T, 1).put(host, { weight: 3 })).toThrow('no metric "weight"');
    expect(() => frame(T, 1).put('moon', {})).toThrow('no series of "moon"');
  });
});

describe('downsampling metrics for a chart', () => {
  const length = 3600;
  const columns = (values: (at: number) => number | null): RawSeriesColumns => ({
    atUnixMs: Float64Array.from({ length }, (_, at) => T + at * 1000),
    series: new Map([['a', Float64Array.from({ length }, (_, at) => values(at) ?? Number.NaN)]]),
  });

  it('keeps a spike of one second, and the baseline around it', () => {
    const few = downsample(
      columns((at) => (at === 1234 ? 900 : 5)),
      600,
    );
    expect(few.atUnixMs).toHaveLength(600);
    expect(few.series['a']?.filter((value) => value === 900)).toHaveLength(1);
    expect(few.series['a']?.every((value) => value === 5 || value === 900)).toBe(true);
    expect(few.atUnixMs).toEqual(few.atUnixMs.toSorted((a, b) => a - b));
  });

  it("averages the known values on request, but never averages IDs such as the leader's", () => {
    const values = Float64Array.of(1, 2, 6, Number.NaN, 4, 5);
    const series = new Map([
      ['n-00000001/fsyncP99Ms', values],
      ['c-00000001/believedLeader', values],
    ]);
    const merged = downsample({ atUnixMs: values.map((_, at) => at), series }, 2, true);
    expect(Object.values(merged.series)).toEqual([
      [3, 4.5],
      [6, 5],
    ]);
  });

  it.each(['leader', 'clientService'])('keeps a one-second outage in the metric %s', (metric) => {
    const { atUnixMs } = columns(() => 0);
    const values = atUnixMs.map((_, at) => (at === 1201 ? 0 : at > 1203 ? Number.NaN : 2));
    const key = `c-00000001/${metric}`;
    for (const maxPoints of [2, 50, 600])
      for (const mean of [false, true])
        expect(downsample({ atUnixMs, series: new Map([[key, values]]) }, maxPoints, mean).series[key]).toContain(0);
  });

  it('keeps a rising series rising', () => {
    const { series } = downsample(
      columns((at) => at),
      600,
    );
    expect(series['a']).toEqual(series['a']?.toSorted((x, y) => (x ?? 0) - (y ?? 0)));
  });

  it('never draws over a gap as long as a time bucket, nor hides the known values beside it', () => {
    const few = downsample(
      columns((at) => (at >= 1200 && at < 1212 ? null : at === 1212 ? 77 : 1)),
      600,
    );
    const bucket = few.atUnixMs.indexOf(T + 1200_000);
    expect(few.series['a']?.slice(bucket, bucket + 4)).toEqual([null, null, 77, 1]);
  });

  it('leaves the missing half of a bucket unknown, in the right position', () => {
    const few = downsample(
      columns((at) => ((at >= 1200 && at < 1206) || (at >= 2406 && at < 2412) ? null : 3)),
      600,
    );
    const at = (second: number) => few.atUnixMs.indexOf(T + second * 1000);
    expect(few.series['a']?.slice(at(1200), at(1200) + 2)).toEqual([null, 3]);
    expect(few.series['a']?.slice(at(2400), at(2400) + 2)).toEqual([3, null]);
  });

  it('leaves a series unchanged if it already has few enough points', () => {
    const short = { atUnixMs: Float64Array.of(1, 2), series: new Map([['a', Float64Array.of(1, Number.NaN)]]) };
    expect(downsample(short, 600)).toEqual({ atUnixMs: [1, 2], series: { a: [1, null] } });
  });

  it.each([1, 2, 3, 4, 5])(
    'of random series keeps the maximum, the size limit and the order, and invents no value (seed %i)',
    (seed) => {
      const random = new Random(seed);
      const next = () => random.next();
      const size = 2 + Math.floor(next() * 5000);
      const values = Float64Array.from({ length: size }, () => (next() < 0.3 ? Number.NaN : Math.floor(next() * 1000)));
      const raw = { atUnixMs: Float64Array.from({ length: size }, (_, at) => at), series: new Map([['a', values]]) };
      const maxPoints = 2 + Math.floor(next() * 600);
      const few = downsample(raw, maxPoints);
      const known = [...values].filter((value) => !Number.isNaN(value));
      const kept = (few.series['a'] ?? []).filter((value) => value !== null);
      expect(few.atUnixMs.length).toBeLessThanOrEqual(Math.max(2, maxPoints));
      expect(few.atUnixMs).toEqual(few.atUnixMs.toSorted((a, b) => a - b));
      expect(Math.max(...kept)).toBe(Math.max(...known));
      expect(kept.every((value) => known.includes(value))).toBe(true);
    },
  );
});

describe('the rate of a counter', () => {
  it.each([
    ['first reading', null, null],
    ['a second later', { life: 'p1', total: 100, atUnixMs: 0 }, 200],
    ['another life', { life: 'p0', total: 100, atUnixMs: 0 }, null],
    ['counter fell', { life: 'p1', total: 900, atUnixMs: 0 }, null],
    ['no time between', { life: 'p1', total: 100, atUnixMs: 1000 }, null],
  ])('is known only for a later, higher reading of the same process: %s', (_, before, rate) => {
    expect(ratePerSecond(before, { life: 'p1', total: 300, atUnixMs: 1000 })).toBe(rate);
  });
});
