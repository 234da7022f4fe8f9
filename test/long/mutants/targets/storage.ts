import type { Target } from './target.ts';

export const storage: Target = {
  sources: ['cluster-node/storage/**/*.ts'],
  tests: ['cluster-node/storage/**/*.test.ts'],
  lastTests: [],
  writesFiles: true,
};
