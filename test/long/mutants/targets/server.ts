import type { Target } from './target.ts';

/** What lies between the client API and the core: the loop, waiting calls, lease expiry, renewals and checked writes. */
export const server: Target = {
  sources: [
    'cluster-node/server/{loop,clients}/*.ts',
    'cluster-node/server/api/{services/kv/write-if-unchanged,services/lease/revoke-{client-leases,if-unchanged},backend/lease-renewals}.ts',
  ],
  tests: [
    'cluster-node/server/{loop,clients}/*.test.ts',
    'cluster-node/server/api/{services/kv/write-if-unchanged,services/lease/revoke-{client-leases,if-unchanged},backend/lease-renewals}.test.ts',
    'test/**/scenarios/{refusal-after-write,revoke-many-leases}.test.ts',
  ],
  lastTests: ['test/**/simulation/{leases/leases,server/server}.test.ts'],
  writesFiles: true,
};
