/** The previous release copied the service only when it created a standby. */
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { copyWithSmallRuntime } from '../../fixtures/light.ts';
import { COMMIT_OF, hasReleased, releasedCommand } from '../../fixtures/released-bundle.ts';
import { Site } from '../runbooks/site.ts';
import { CURRENT, serviceChecks } from './service.ts';
import { awaitStatus } from './source.ts';

const site = new Site(['db1', 'db4']);
const { synod, serviceOf, filesOf, admits } = serviceChecks(site);

afterAll(() => site.close());

it("a 0.8.0 standby cluster that has missed its source's new CA and settings gets them when it is upgraded", {
  timeout: 600_000,
}, async ({ skip }) => {
  if (!hasReleased()) skip('needs the history of the repository');
  await site.openPlain();
  const released = join(site.dir, 'released');
  copyWithSmallRuntime(dirname(dirname(releasedCommand(COMMIT_OF['0.8.0']))), released);
  await site.useConsole(join(site.dir, 'state-released'), released);
  await site.addHosts(['db1', 'db4']);
  await synod('cluster create orders --hosts db1');
  await synod('standby create orders-b --hosts db4 --of orders --yes');
  const leaked = await filesOf('orders', 'leaked');
  await synod('cluster rotate-certificates orders --authority --finish --yes');
  await synod('backup configure orders --keep 12h');
  await synod('cluster configure orders --max-txn-ops 256 --apply --yes');
  const app = await filesOf('orders', 'app');

  await site.startConsole();
  await synod('cluster apply orders-b --yes');
  expect(await serviceOf('orders-b')).toEqual(await serviceOf('orders'));
  await awaitStatus(site, 'orders-b', /\d\.\d s behind.*Settings not compared yet/);
  await synod('cluster apply orders --yes');
  await awaitStatus(site, 'orders-b', CURRENT);
  await synod('standby promote orders-b --confirm orders-b');
  expect([await admits('orders-b', app), await admits('orders-b', { ...leaked, ca: app.ca })]).toEqual([true, false]);
});
