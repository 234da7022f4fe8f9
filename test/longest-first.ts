/** The order of test files: of those that start processes, the longest come first, so that all workers end together. */
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** What takes longest comes first; within a folder vitest's own order holds. */
const FOLDERS = ['test/hosts', 'test/engine', 'test/bench', 'test/demo', 'test/e2e', 'test/lab', 'test/crash', 'test'];

export default class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId, project }: TestSpecification) => {
      if (project.name !== 'processes') return -1;
      const rank = FOLDERS.findIndex((folder) => relative(process.cwd(), moduleId).startsWith(`${folder}/`));
      return rank < 0 ? FOLDERS.length : rank;
    };
    return (await super.sort(files)).toSorted((one, other) => rankOf(one) - rankOf(other));
  }
}
