import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { NOW } from '../../../monitoring/status/observed-under-test.ts';
import { storeWithCluster } from '../../../monitoring/telemetry/store-under-test.ts';
import { AuditLog } from '../../../state/audit/audit.ts';
import type { ApplyContext } from '../../install/host/context.ts';
import { AuditLogReplicator } from './audit-copies.ts';

it('fetching the audit log from the hosts reports nothing missing once a host has answered, even if a later fetch gets no answer', async () => {
  const store = storeWithCluster(() => NOW);
  const reads: PromiseWithResolvers<unknown>[] = [];
  const read = () => {
    const answer = Promise.withResolvers();
    reads.push(answer);
    return answer.promise;
  };
  const replicator = new AuditLogReplicator({
    store,
    audit: new AuditLog({ store, clock: () => NOW }),
    log: { debug: () => {} },
    background: { track: (_what: string, work: unknown) => work },
    keysOf: () => ({ authorityHere: async () => ({ certificates: [], pair: null }) }),
    agents: { stateOf: () => ({ kind: 'ready' }) },
    hosts: { get: () => ({ facts: { home: '/home/kim' } }) },
    port: { connect: async () => {}, read },
  } as unknown as ApplyContext);

  const first = replicator.readAll();
  await setImmediate();
  reads[0]?.resolve({ kind: 'added', text: '' });
  await setImmediate();
  const second = replicator.readAll();
  await setImmediate();
  for (const { reject } of reads) reject(new Error('connection lost'));
  expect([await first, await second]).toEqual([[], store.listClusters().map(({ name }) => name)]);
});
