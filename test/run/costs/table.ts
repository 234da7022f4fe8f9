/** The tables of what each test file costs. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export interface Cost {
  readonly cpuSeconds: number;
  readonly wallSeconds: number;
}
export type CostRow = readonly [file: string, cost: Cost];

/** The latest figures of each file that has passed in this checkout. */
export const MEASURED_COSTS = 'node_modules/.cache/test-costs.tsv';
/** Orders the system tests. `npm run test:system -- --save-costs` updates it from the measured costs. */
export const COMMITTED_COSTS = 'test/run/costs/system.tsv';

const root = join(import.meta.dirname, '../../..');

/** Without the files that no longer exist. */
export function readCosts(table: string): Map<string, Cost> {
  const path = join(root, table);
  const lines = existsSync(path) ? readFileSync(path, 'utf8').trimEnd().split('\n').slice(1) : [];
  const rows = lines
    .map((line) => line.split('\t'))
    .map(([cpu, wall, file = '']): CostRow => [file, { cpuSeconds: Number(cpu), wallSeconds: Number(wall) }]);
  return new Map(rows.filter(([file]) => existsSync(join(root, file))));
}

/** Adds or replaces these rows. */
export function updateCosts(table: string, rows: readonly CostRow[]): void {
  const path = join(root, table);
  const all = [...new Map([...readCosts(table), ...rows])].sort(([a], [b]) => (a < b ? -1 : 1));
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.${process.pid}`, formatCosts(all));
  renameSync(`${path}.${process.pid}`, path);
}

export function formatCosts(rows: readonly CostRow[]): string {
  const lines = rows.map(([file, cost]) => `${cost.cpuSeconds.toFixed(2)}\t${cost.wallSeconds.toFixed(2)}\t${file}\n`);
  return `CPU s\twall s\ttests\n${lines.join('')}`;
}
