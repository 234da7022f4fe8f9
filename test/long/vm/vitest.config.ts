/** `npm run test:long -- vm`: not among the system tests, because each boot takes a minute. */
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['test/long/vm/*.vm.ts'],
    testTimeout: 3_600_000,
    hookTimeout: 3 * 3_600_000,
    expect: { poll: { timeout: 300_000, interval: 2000 } },
    maxWorkers: 1,
    reporters: ['verbose', './test/run/count-reporter.ts'],
  },
});
