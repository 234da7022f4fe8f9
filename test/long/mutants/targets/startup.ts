import type { Target } from './target.ts';

/** What a node believes after a start: its configuration, certificates, seed and recovered state. */
export const startup: Target = {
  sources: ['cluster-node/server/startup/*.ts'],
  tests: ['cluster-node/server/startup/*.test.ts'],
  lastTests: ['cluster-node/main/power-cut.test.ts'],
  writesFiles: true,
};
