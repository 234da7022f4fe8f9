import { expect, it } from 'vitest';
import { columnsToSampleRows } from '../live/rows.ts';
import { type ValueAxisOptions, axisRangeOf, valueAxisProps } from './axes.ts';

const line = { series: 'a', name: 'a', colour: 'red', group: null };
const rangeFor = (a: (number | null)[], rules: ValueAxisOptions = {}) =>
  axisRangeOf(columnsToSampleRows({ atUnixMs: a.map((_, at) => at), series: { a } }), [line], rules);
const times = (count: number, value: number) => Array.from({ length: count }, () => value);

it.each<[(number | null)[], ValueAxisOptions, number[]]>([
  [[0.4, 3.9], {}, [0, 2, 4]],
  [[979, 12], { steps: 'whole' }, [0, 500, 1000]],
  [[1, null], { steps: 'whole' }, [0, 1, 2]],
  [[4000], { steps: 'binary' }, [0, 2048, 4096]],
  [[0, 0], {}, [0, 0.5, 1]],
  [[null, null], { isCounter: true }, [0, 0.5, 1]],
  [[1_000_000, 1_000_050], { isCounter: true }, [1_000_000, 1_000_025, 1_000_050]],
  [[30], { limit: { value: 50, text: '' } }, [0, 25, 50]],
  [[2], { limit: { value: 50, text: '' } }, [0, 1, 2]],
])('the value axis has round ticks for the values %j with the options %j', (values, rules, ticks) => {
  expect(valueAxisProps({ ...rangeFor(values, rules), format: String }).ticks).toEqual(ticks);
});

it("a chart's value axis clips and labels a single spike, but is scaled to fit a lasting rise and a rare error", () => {
  expect(rangeFor([...times(99, 4), 800])).toEqual({ bottom: 0, top: 4, spike: { t: 99, value: 800 } });
  expect(rangeFor([...times(90, 4), ...times(10, 800)])).toMatchObject({ top: 800, spike: null });
  expect(rangeFor([...times(99, 0), 800])).toMatchObject({ top: 800, spike: null });
});

it('the value axis of a large chart extends to the top of a spike', () => {
  expect(rangeFor([...times(99, 4), 800], { showsSpikes: true })).toMatchObject({ top: 800, spike: null });
});
