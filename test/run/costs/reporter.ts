/** Closes a run with the cost of each group of tests, and keeps each file's latest figures in a table. */
import type { Reporter, TestModule } from 'vitest/node';
import { groupOf } from '../groups.ts';
import { type Cost, type CostRow, formatCosts, MEASURED_COSTS, updateCosts } from './table.ts';

export default class CostReporter implements Reporter {
  /** A run of the system tests is long, and may be interrupted. */
  onTestModuleEnd(module: TestModule): void {
    if (module.project.name === 'system') keepCosts([module]);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const rows = modules.flatMap(costRowOf);
    if (rows.length === 0) return;
    const groups = [...Map.groupBy(rows, ([file]) => groupOf(file))]
      .map(([group, own]): CostRow => [group, totalOf(own)])
      .sort(([, one], [, other]) => other.cpuSeconds - one.cpuSeconds);
    const all: CostRow = [`all test files; ${MEASURED_COSTS} has each file`, totalOf(rows)];
    process.stdout.write(`\n${formatCosts([...groups, all])}`);
    keepCosts(modules);
  }
}

/** A file that has failed or has run only in part says nothing about its usual cost. */
function keepCosts(modules: readonly TestModule[]): void {
  const whole = modules.filter((module) => module.ok() && [...module.children.allTests('skipped')].length === 0);
  updateCosts(MEASURED_COSTS, whole.flatMap(costRowOf));
}

function costRowOf(module: TestModule): CostRow[] {
  const { cost } = module.meta();
  return cost === undefined ? [] : [[module.relativeModuleId, cost]];
}

function totalOf(rows: readonly CostRow[]): Cost {
  const sumOf = (key: keyof Cost) => rows.reduce((sum, [, cost]) => sum + cost[key], 0);
  return { cpuSeconds: sumOf('cpuSeconds'), wallSeconds: sumOf('wallSeconds') };
}
