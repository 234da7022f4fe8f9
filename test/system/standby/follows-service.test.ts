/** Changes of a source's service reach its standby: with the same command, with a later apply, or with the promotion. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import { CURRENT, serviceChecks } from './service.ts';
import { awaitStatus, WAIT_MS } from './source.ts';

describe.runIf(hasEtcdctl)("a standby cluster's copy of its source's settings and CAs", { timeout: 400_000 }, () => {
  const site = new Site(['db1', 'db4']);
  const { synod, serviceOf, filesOf, admits } = serviceChecks(site);

  beforeAll(async () => {
    await site.openPlain();
    await synod('cluster create orders --hosts db1');
    await synod('standby create orders-b --hosts db4 --of orders --yes');
  }, 300_000);

  afterAll(() => site.close());

  it('cannot be given different settings when the standby is created', async () => {
    await expect(synod('standby create orders-c --hosts db4 --of orders --max-txn-ops 512 --yes')).rejects.toThrow(
      /cannot\s+have\s+its\s+own/,
    );
  });

  it("is updated by the commands that change the source's settings or rotate its CA", async () => {
    const said = await synod('cluster configure orders --max-txn-ops 256 --tls-san lb.example.org --apply --yes');
    expect(said).toContain('The standby orders-b has the settings of orders');
    expect(await serviceOf('orders-b')).toEqual(await serviceOf('orders'));
    await synod('cluster rotate-certificates orders --authority --yes');
    expect(await awaitStatus(site, 'orders-b', CURRENT)).not.toContain('--finish');
    await synod('cluster rotate-certificates orders --finish --yes');
    await awaitStatus(site, 'orders-b', CURRENT);
    expect(await synod('cluster apply orders-b --yes')).toContain('Nothing to do');
  });

  it('is reported as out of date after a missed CA rotation, and updated when the standby takes over', async () => {
    const leaked = await filesOf('orders', 'leaked');
    await site.cutPower('db4');
    const said = await synod('cluster rotate-certificates orders --authority --finish --yes');
    expect(said).toContain('The standby orders-b is out of date');
    const [app, blocked] = [await filesOf('orders', 'app'), await filesOf('orders', 'batch')];
    await synod('clients limit batch --rate 0 --ttl 1h --cluster orders --yes');
    await synod('kv put app/a 1 --cluster orders');
    await site.powerOn('db4');
    await until('the node', () => synod('node start node-1 --cluster orders-b --yes'), WAIT_MS);
    await awaitStatus(site, 'orders-b', /lacks changes to the CA of orders.*cluster apply orders-b/);

    expect(await synod('standby promote orders-b --confirm orders-b')).toContain('no write was lost');
    expect(await synod('kv get app/a --cluster orders-b')).toContain('1');
    const asLeaked = { ...leaked, ca: app.ca };
    expect(await Promise.all([app, asLeaked, blocked].map((files) => admits('orders-b', files)))).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('is taken from the cluster that had taken over when service switches back, including its new CA and a revoked client', async () => {
    const before = await filesOf('orders-b', 'before');
    await synod('auth revoke --user app --cluster orders-b --yes');
    await synod('cluster rotate-certificates orders-b --authority --finish --yes');
    await synod('backup configure orders-b --keep 12h');
    const app = await filesOf('orders-b', 'app');
    await synod('standby create orders --of orders-b --confirm orders');
    await awaitStatus(site, 'orders', CURRENT);
    expect(await serviceOf('orders')).toEqual(await serviceOf('orders-b'));
    await synod('standby promote orders --confirm orders');
    expect([await admits('orders', app), await admits('orders', { ...before, ca: app.ca })]).toEqual([true, false]);
  });
});

if (!hasEtcdctl) it('skipped: needs etcdctl', ({ skip }) => skip());
