/** Tests that misbehave on purpose, for test-run.test.ts. */
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['test/run/samples/*.sample.ts'],
    reporters: ['./test/run/count-reporter.ts'],
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
});
