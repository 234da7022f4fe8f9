/** `npm run test:long -- platforms`: not among the system tests, because Wine takes minutes to set up. */
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['test/long/platforms/*.platform.ts'],
    testTimeout: 600_000,
    hookTimeout: 1_800_000,
    maxWorkers: 1,
    reporters: ['default', './test/run/count-reporter.ts'],
  },
});
