/** A standby of three nodes follows its source to other CAs, although the source's certificates are from a company. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Company } from '../../fixtures/company-ca.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import { CURRENT, serviceChecks } from './service.ts';
import { awaitStatus, WAIT_MS } from './source.ts';

describe('a standby cluster whose source cluster has an intermediate CA', { timeout: 400_000 }, () => {
  const site = new Site(['db1', 'db2', 'db3', 'db4']);
  const { synod, filesOf, admits } = serviceChecks(site);
  const awaitHealthy = async () => {
    await awaitStatus(site, 'orders-b', CURRENT);
    await until('a healthy standby', () => synod('status orders-b --exit-code'), WAIT_MS);
  };

  beforeAll(async () => {
    await site.openPlain();
    const company = new Company(site.dir).make('root').make('new-root');
    for (const [name, root] of Object.entries({ first: 'root', second: 'root', third: 'new-root' })) {
      company.make(name, { by: root });
      await synod(`ca import ${name} ${name}.pem ${name}.key ${root}.pem`);
    }
    await synod('cluster create orders --hosts db1 --ca first');
    await synod('standby create orders-b --hosts db2,db3,db4 --of orders --yes');
  }, 400_000);

  afterAll(() => site.close());

  it("takes over the source's new intermediate CA under the same root", async () => {
    expect(await synod('cluster rotate-certificates orders --ca second --yes')).toContain('The standby orders-b has');
    await awaitHealthy();
  });

  it("takes over the source's new CA and new root in one command, and then admits only clients of the new CA on every node", async () => {
    const leaked = await filesOf('orders', 'leaked');
    const said = await synod('cluster rotate-certificates orders --authority --ca third --finish --yes');
    expect(said).toContain('The standby orders-b has the CA');
    await awaitHealthy();
    const app = await filesOf('orders', 'app');
    expect(await synod('standby promote orders-b --confirm orders-b')).toContain('no write was lost');
    expect([await admits('orders-b', app), await admits('orders-b', { ...leaked, ca: app.ca })]).toEqual([true, false]);
  });
});
