/** Decides whether this tree is slower than the previous release. */
import type { Result } from '../../run/results/result.ts';
import { pairedRatioOf, type Results, type ShownRow } from '../etcd/results.ts';
import { formatRatio } from '../paired.ts';

/** A row is a regression if the whole interval of its ratio lies below this. */
const MIN_RATIO = 0.9;

/** The first contestant is this tree, and the second is the previous release. */
export function judgeComparison(results: Results, rows: readonly ShownRow[]): Omit<Result, 'name'> {
  const [own, previous = ''] = results.contestants;
  const ratios = rows.flatMap((row) => {
    const ratio = pairedRatioOf(results, row, previous);
    return ratio === null ? [] : { text: `${row.name} ${formatRatio(ratio)}`, ...ratio };
  });
  const slower = ratios.filter(({ high }) => high < MIN_RATIO).map(({ text }) => text);
  if (slower.length > 0) return { outcome: 'failed', detail: `regression against ${previous}: ${slower.join(', ')}` };
  const errors = results.measurements.filter(({ error }) => error !== undefined);
  const failed = errors.find(({ contestant }) => contestant === own) ?? errors[0];
  if (failed !== undefined) {
    const detail = `${failed.rows.join(', ')} failed on ${failed.contestant}: ${failed.error}`;
    return { outcome: failed.contestant === own ? 'failed' : 'notRun', detail };
  }
  const [lowest] = ratios.toSorted((one, other) => one.median - other.median);
  if (lowest === undefined || ratios.length < rows.length) return { outcome: 'notRun', detail: 'a row has no figures' };
  return { outcome: 'passed', detail: `no regression against ${previous}; the lowest ratio is ${lowest.text}` };
}
