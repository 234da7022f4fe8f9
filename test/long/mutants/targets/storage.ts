import type { Target } from './target.ts';

export const storage: Target = {
  sources: ['cluster-node/storage/**/*.ts'],
  tests: [
    'cluster-node/storage/**/*.test.ts',
    'cluster-node/main/{exits,power-cut}.test.ts',
    'cluster-node/programs/inspect/auxiliary-files.test.ts',
    'cluster-node/programs/inspect/salvage/*.test.ts',
    'cluster-node/server/admin/node-faults.test.ts',
    'cluster-node/server/members/known-disks.test.ts',
    'cluster-node/server/state/{file-guard,late-check,snapshots}.test.ts',
  ],
  lastTests: [],
  writesFiles: true,
};
