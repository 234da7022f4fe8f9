import type { Target } from './target.ts';

/** Scheduled backups, the archive of the log, and their verification. */
export const backups: Target = {
  sources: ['cluster-node/services/backups/*.ts'],
  tests: ['cluster-node/services/backups/*.test.ts'],
  lastTests: [],
  writesFiles: true,
};
