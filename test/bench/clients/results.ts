/** The result of each row, and their table. */
import { type Row, rowsOf, type Sample, short } from '../node/figures.ts';
import type { ClientRow } from './rows.ts';

export interface Result extends Pick<ClientRow, 'name' | 'work' | 'unit' | 'wanted'> {
  /** Medians; null: not measured. */
  readonly etcd: number | null;
  readonly synod: number | null;
  /** Above 1, Synod is better. */
  readonly ratio: number | null;
  /** Everything that was measured, such as CPU time. These ratios are Synod's value by etcd's. */
  readonly figures: readonly Row[];
}

export function resultOf(row: Omit<ClientRow, 'measure' | 'clusters'>, samples: readonly Sample[]): Result {
  const { name, work, unit, wanted } = row;
  const figures = rowsOf(samples.map((sample) => ({ ...sample, scenario: name })));
  const { values = {} } = figures.find(({ figure }) => figure === row.figure) ?? {};
  const [etcd = null, synod = null] = [values['etcd']?.median, values['synod']?.median];
  const ratio = unit === 'a second' ? ratioOf(synod, etcd) : ratioOf(etcd, synod);
  return { name, work, unit, wanted, etcd, synod, ratio, figures };
}

/** Counts may be 0. */
function ratioOf(above: number | null, below: number | null): number | null {
  if (above === null || below === null) return null;
  return above === below ? 1 : above / below;
}

/** In Markdown, as docs/reference/performance.md has it. */
export function resultTable(results: readonly Result[], peer = 'etcd'): string {
  const shown = (value: number | null) =>
    value === null ? '-' : value < 1000 ? short(value) : Math.round(value).toLocaleString('en-US');
  const lines = results.map(({ name, work, unit, etcd, synod, ratio, wanted }) =>
    [`\`${name}\``, `${work}, ${unit}`, shown(etcd), shown(synod), ratio?.toFixed(2) ?? '-', wanted].join(' | '),
  );
  const head = `| row | work | ${peer} | Synod | ratio | aim |\n|---|---|---|---|---|---|\n`;
  return head + lines.map((line) => `| ${line} |\n`).join('');
}
