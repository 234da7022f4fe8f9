/**
 * The order of the test files that start processes. The files of each folder are spread over the run, so that those that mostly wait
 * run beside those that keep a core busy, and so are the files without a turn (turns.ts). Folders with long files end early, so that all workers end together.
 */
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { groupOf } from './groups.ts';
import { needsTurn } from './turns.ts';

/** These take minutes, and start first. */
const LONGEST = /\/(shipped-drills|installed|members|rolling|rotation|moved-host|site)\.test\.ts$/;
const WITH_LONG_FILES = /^(hosts|lab|engine|cli|e2e|desktop|clients|bench|without a turn)$/;
/** The share of the run in which they start. */
const LONG_ONES_WITHIN = 0.7;

export default class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const { unit = [], system = [] } = Object.groupBy(sorted, ({ project }) =>
      project.name === 'system' ? 'system' : 'unit',
    );
    const folders = Map.groupBy(system, ({ moduleId }) =>
      needsTurn(moduleId) ? groupOf(relative(process.cwd(), moduleId)) : 'without a turn',
    );
    const spread = [...folders].flatMap(([folder, ofFolder]) => {
      const within = WITH_LONG_FILES.test(folder) ? LONG_ONES_WITHIN : 1;
      return ofFolder.map((file, at) => ({
        file,
        startsAt: LONGEST.test(file.moduleId) ? -1 : (within * at) / ofFolder.length,
      }));
    });
    return [...unit, ...spread.toSorted((one, other) => one.startsAt - other.startsAt).map(({ file }) => file)];
  }
}
