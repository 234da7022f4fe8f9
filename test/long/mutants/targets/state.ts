import type { Target } from './target.ts';

/** Snapshots, the trimming of the log, and the comparison of replicas. */
export const state: Target = {
  sources: ['cluster-node/server/state/*.ts'],
  tests: ['cluster-node/server/state/*.test.ts', 'cluster-node/server/startup/recover.test.ts'],
  lastTests: [],
  writesFiles: true,
};
