import type { Target } from './target.ts';

export const storage: Target = {
  sources: ['cluster-node/storage/**/*.ts'],
  tests: [
    'cluster-node/storage/**/*.test.ts',
    'cluster-node/{exits,power-cut}.test.ts',
    'cluster-node/inspect/beside-the-log.test.ts',
    'cluster-node/inspect/salvage/*.test.ts',
    'cluster-node/runtime/faults/node-faults.test.ts',
    'cluster-node/runtime/members/known-disks.test.ts',
    'cluster-node/runtime/state/{file-guard,late-check,snapshots}.test.ts',
  ],
  lastTests: [],
  writesFiles: true,
};
