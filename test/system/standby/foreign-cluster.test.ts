/** A console that does not have the source makes a standby of it, with its endpoints and an ordinary certificate. */
import { expect, test } from 'vitest';
import { op, txnOf } from '../../../cluster-node/kv/machine-under-test.ts';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { Site } from '../runbooks/site.ts';
import { acceptsWrites, awaitStatus, etcdctlOf, FOLLOWS } from './source.ts';

test('a standby of a cluster that another console manages replicates a deletion of over 64 MiB, and after taking over keeps the source from accepting writes', {
  timeout: 400_000,
}, async (t) => {
  t.skip(!hasEtcdctl, 'needs etcdctl');
  const site = new Site(['db1', 'db4']);
  t.onTestFinished(() => site.close());
  await site.openPlain();
  await site.succeeds('synod cluster create orders --hosts db1');
  const [source, client] = [await etcdctlOf(site, 'orders'), await site.newClient()];
  t.onTestFinished(() => client.close());
  const { endpoints, tls } = await site.useAccess();
  await site.openNewConsole();
  await site.addHosts(['db4']);
  const from = `--from ${endpoints.join()} --cacert ${tls.ca} --cert ${tls.cert} --key ${tls.key}`;
  await site.succeeds(`synod standby create second --hosts db4 ${from} --yes`);

  // The events of their deletion exceed 64 MiB.
  for (let at = 0; at < 70; at++) await client.txn(txnOf({ success: [op.put(`long/${at}/${'x'.repeat(1e6)}`)] }));
  await source('del long/ --prefix');
  await source('put last write');
  await awaitStatus(site, 'second', FOLLOWS);
  expect(await site.succeeds('synod standby promote second --confirm second')).toMatch(/no\s+write\s+was\s+lost/);
  const successor = await etcdctlOf(site, 'second');
  expect((await successor("get '' --prefix --keys-only")).trim()).toBe('last');

  await site.succeeds('synod node restart node-1 --cluster second --yes --accept-outage');
  await awaitStatus(site, 'second', /is frozen, but/);
  expect(await acceptsWrites(source)).toBe(false);
});
