/** Tests that misbehave on purpose, for the tests in test/release/test-runner. */
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['test/run/samples/*.sample.ts'],
    reporters: ['./test/run/count-reporter.ts', './test/run/results/reporter.ts'],
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
});
