/** Orders the system test files by their measured cost. */
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { COMMITTED_COSTS, type Cost, readCosts } from './costs/table.ts';
import { needsCore } from './core-semaphore.ts';

/** Assumed for a file that has not been measured. It starts early, in case it is long. */
const UNKNOWN_WALL_SECONDS = 60;

export default class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { unit = [], system = [] } = Object.groupBy(await super.sort(files), ({ project }) =>
      project.name === 'system' ? 'system' : 'unit',
    );
    const costs = readCosts(COMMITTED_COSTS);
    return [...unit, ...orderByCost(system, ({ moduleId }) => costs.get(relative(this.ctx.config.root, moduleId)))];
  }
}

/**
 * The longest files start first, so that all workers end together. The files that need no core (core-semaphore.ts) are spread over
 * the run, so that they wait while the others keep the cores busy.
 */
export function orderByCost<File>(files: readonly File[], costOf: (file: File) => Cost | undefined): File[] {
  const secondsOf = (file: File) => costOf(file)?.wallSeconds ?? UNKNOWN_WALL_SECONDS;
  const longestFirst = files.toSorted((one, other) => secondsOf(other) - secondsOf(one));
  const queues = Map.groupBy(longestFirst, (file) => needsCore(costOf(file)));
  const placed = [...queues.values()].flatMap((queue) => {
    const secondsBefore = (end: number) => queue.slice(0, end).reduce((sum, file) => sum + secondsOf(file), 0);
    return queue.map((file, at) => ({ file, startRatio: secondsBefore(at) / (secondsBefore(queue.length) || 1) }));
  });
  return placed.sort((one, other) => one.startRatio - other.startRatio).map(({ file }) => file);
}
