import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { testFiles } from './test/groups.ts';
import LongestFirst from './test/longest-first.ts';

export default defineConfig({
  test: {
    reporters: ['default', './test/count-reporter.ts'],
    testTimeout: 20_000,
    hookTimeout: 120_000,
    maxWorkers: 2,
    setupFiles: ['./test/equal-bytes.ts'],
    // Workers and the programs that tests start keep their compiled code there.
    env: { NODE_COMPILE_CACHE: join(import.meta.dirname, 'node_modules/.cache/compiled') },
    sequence: { sequencer: LongestFirst },
    projects: [
      { extends: true, test: { name: 'unit', include: testFiles.unit ?? [], isolate: false } },
      { extends: true, test: { name: 'unit-isolated', include: testFiles['unit-isolated'] ?? [] } },
      {
        extends: true,
        test: {
          name: 'processes',
          include: testFiles.processes ?? [],
          sequence: { groupOrder: 1 },
          globalSetup: './test/build-once.ts',
          maxWorkers: 3,
          testTimeout: 60_000,
        },
      },
    ],
  },
});
