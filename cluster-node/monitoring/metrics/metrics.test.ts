import { describe, expect, it } from 'vitest';
import { PrometheusExposition } from './exposition.ts';
import { Histogram } from './histogram.ts';

describe('a histogram', () => {
  it("counts cumulatively, includes a value equal to a bucket's bound in that bucket, and keeps the sum", () => {
    const histogram = new Histogram();
    for (const tookMs of [0.5, 1, 1.5, 9000]) histogram.record(tookMs);
    const { buckets, count, sumSeconds } = histogram.read();
    expect(buckets.slice(0, 2)).toEqual([
      { atMostSeconds: 0.001, count: 2 },
      { atMostSeconds: 0.002, count: 3 },
    ]);
    expect([buckets.at(-1)?.count, count]).toEqual([3, 4]);
    expect(sumSeconds).toBeCloseTo(9.003, 6);
  });
});

describe('the Prometheus text format', () => {
  it('has HELP and TYPE once per family, escapes labels, and omits unknown values', () => {
    const text = new PrometheusExposition();
    text.gauge('synod_a', 'one\nline', 3);
    text.gauge('synod_unknown', 'never', null);
    text.samples({ name: 'synod_b_total', help: 'two', type: 'counter' }, [
      { labels: { peer: 'a"b\\c' }, value: 1 },
      { labels: { peer: 'd' }, value: null },
    ]);
    expect(text.toString()).toBe(
      [
        '# HELP synod_a one\\nline',
        '# TYPE synod_a gauge',
        'synod_a 3',
        '# HELP synod_b_total two',
        '# TYPE synod_b_total counter',
        'synod_b_total{peer="a\\"b\\\\c"} 1',
        '',
      ].join('\n'),
    );
  });
});
