/** Closes a run with the cost of each group of tests, and keeps each file's latest figures in a table. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Reporter, TestModule } from 'vitest/node';
import { root } from '../../fixtures/built.ts';
import { groupOf } from '../groups.ts';
import type { Cost } from './meter.ts';

const TABLE = 'node_modules/.cache/test-costs.tsv';

type Row = readonly [file: string, cost: Cost];

export default class CostReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const rows = modules.flatMap((module): Row[] => {
      const { cost } = module.meta();
      return cost === undefined ? [] : [[module.relativeModuleId, cost]];
    });
    if (rows.length === 0) return;
    const groups = [...Map.groupBy(rows, ([file]) => groupOf(file))].map(([group, own]): Row => [group, totalOf(own)]);
    const all: Row = [`all test files; ${TABLE} has each file`, totalOf(rows)];
    process.stdout.write(`\n${tableOf([...costliestFirst(groups), all])}`);
    const path = join(root, TABLE);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, tableOf(costliestFirst([...new Map([...readTable(path), ...rows])])));
  }
}

function totalOf(rows: readonly Row[]): Cost {
  const sumOf = (key: keyof Cost) => rows.reduce((sum, [, cost]) => sum + cost[key], 0);
  return { cpuSeconds: sumOf('cpuSeconds'), wallSeconds: sumOf('wallSeconds') };
}

function costliestFirst(rows: readonly Row[]): Row[] {
  return rows.toSorted(([, one], [, other]) => other.cpuSeconds - one.cpuSeconds);
}

function tableOf(rows: readonly Row[]): string {
  const lines = rows.map(([file, cost]) => `${cost.cpuSeconds.toFixed(2)}\t${cost.wallSeconds.toFixed(2)}\t${file}\n`);
  return `CPU s\twall s\ttests\n${lines.join('')}`;
}

/** Without the files that no longer exist. */
function readTable(path: string): Row[] {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').trimEnd().split('\n').slice(1) : [];
  return lines
    .map((line) => line.split('\t'))
    .map(([cpu, wall, file = '']): Row => [file, { cpuSeconds: Number(cpu), wallSeconds: Number(wall) }])
    .filter(([file]) => existsSync(join(root, file)));
}
