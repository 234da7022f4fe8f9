import type { Target } from './target.ts';

export const paxos: Target = {
  sources: ['cluster-node/paxos/**/*.ts'],
  tests: [
    'cluster-node/paxos/**/*.test.ts',
    'cluster-node/server/loop/core-loop.test.ts',
    'test/**/scenarios/scenarios.test.ts',
  ],
  lastTests: ['test/**/simulation/simulation.test.ts'],
  writesFiles: false,
};
