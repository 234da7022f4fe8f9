import type { Target } from './target.ts';

/** Transactions, leases and watches, with the files that they execute through. */
export const machine: Target = {
  sources: [
    'cluster-node/kv/{transaction,txn-work,check,overlaps,range,scan,steps,put-request}.ts',
    'cluster-node/kv/{leases,lease-request,watches,cursors,key-change,revision-index,range-index}.ts',
    'cluster-node/kv/{machine,execute,sessions,store}.ts',
  ],
  tests: [
    'cluster-node/kv/**/*.test.ts',
    'cluster-node/server/api/services/{watch/watch-service,basics/wait-until-applied}.test.ts',
  ],
  lastTests: [],
  writesFiles: false,
};
