import type { Target } from './target.ts';

/** Transactions, leases and watches, with the files that they execute through. */
export const machine: Target = {
  sources: [
    'cluster-node/machine/{transaction,txn-work,check,overlaps,range,scan,steps,put-request}.ts',
    'cluster-node/machine/{leases,lease-request,watches,cursors,key-change,revision-index,range-index}.ts',
    'cluster-node/machine/{machine,execute,sessions,store}.ts',
  ],
  tests: ['cluster-node/machine/**/*.test.ts', 'cluster-node/api/{watch-service,settled}.test.ts'],
  lastTests: [],
  writesFiles: false,
};
