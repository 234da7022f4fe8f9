/** A colleague's console changes the source, and does not have the standby. The standby's nodes are on their own. */
import { once } from 'node:events';
import { globSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import { CURRENT, serviceChecks } from './service.ts';
import { awaitStatus, WAIT_MS } from './source.ts';

describe('a standby whose source cluster another console has changed', { timeout: 400_000 }, () => {
  const site = new Site(['db1', 'db2', 'db4']);
  const { synod, serviceOf, openColleague } = serviceChecks(site);
  const share = join(site.dir, 'share');
  const alerts: string[] = [];
  const hook = createServer(
    (request, response) => void text(request).then((body) => response.end(`${alerts.push(body)}`)),
  );
  const consoles = { first: '', colleague: '' };
  const files = (pattern = '**') => globSync(pattern, { cwd: share }).map((name) => join(share, name));
  const leaks = () => files().filter((path) => statSync(path).isFile() && readFileSync(path).includes('open sesame'));

  beforeAll(async () => {
    await once(hook.listen(0, '127.0.0.1'), 'listening');
    await site.openPlain();
    mkdirSync(share, { mode: 0o777 });
    await synod('cluster create orders --hosts db1');
    await synod('standby create orders-b --hosts db4 --of orders --yes');
    await synod(`backup configure orders --to ${share}`);
    await until("the standby's backup", () => files('orders-b.*.backup').length > 0, WAIT_MS);
    consoles.first = site.stateDir;
    await openColleague('db1', ['db1', 'db2']);
    consoles.colleague = site.stateDir;
  }, 400_000);

  afterAll(async () => {
    hook.close();
    await site.close();
  });

  it("is reported by its source if it lacks the source's alert receiver, and gets the receiver when its definition file is applied", async () => {
    await synod(`alert add orders --name chat --webhook http://127.0.0.1:${(hook.address() as AddressInfo).port}/hook`);
    await until(
      'the alert',
      () => alerts.some((body) => body.includes('orders-b lacks changes to the alert')),
      WAIT_MS,
    );
    await site.useConsole(consoles.first);
    await awaitStatus(site, 'orders', /has an out-of-date standby.*cluster apply orders-b/);
    await site.succeeds('synod cluster file orders-b > orders-b.yaml');
    expect((await site.run('synod cluster plan --file orders-b.yaml')).said).toContain('Bring orders-b up to date');
    expect(await synod('cluster apply --file orders-b.yaml --yes')).toContain('has the alert receivers of orders');
    expect(await serviceOf('orders-b')).toEqual(await serviceOf('orders'));
    await awaitStatus(site, 'orders', /orders \S+ Ready for writes\. /);
    await site.useConsole(consoles.colleague);
  });

  it('alerts, and writes no unencrypted backup once its source encrypts, even when its node stops', async () => {
    const said = await synod(
      `backup configure orders --encrypt-to ${await identityToRecipient(await generateX25519Identity())} --yes`,
    );
    expect(said).toContain('does not have the standby orders-b');
    await synod('kv put password "open sesame"');
    await until(
      'the alert',
      () => alerts.some((body) => body.includes('lacks changes to the backup settings')),
      WAIT_MS,
    );
    await site.useConsole(consoles.first);
    await expect(synod('backup test orders-b')).rejects.toThrow(/writes\s+nothing/);
    await synod('node restart node-1 --cluster orders-b --yes');
    expect(leaks()).toEqual([]);
  });

  it('is brought up to date by "apply", and then sends encrypted backups', async () => {
    expect((await site.run('synod cluster plan orders-b')).said).toMatch(/lacks\s+the\s+backup\s+settings/);
    await synod('cluster apply orders-b --yes');
    await awaitStatus(site, 'orders-b', CURRENT);
    expect(await serviceOf('orders-b')).toEqual(await serviceOf('orders'));
    await until('an encrypted backup', () => files('orders-b.*.backup.age').length > 0, WAIT_MS);
    expect(leaks()).toEqual([]);
  });

  it('keeps replicating when the only node of its source is replaced', async () => {
    await site.useConsole(consoles.colleague);
    await synod('cluster replace-node orders node-1 db2 --yes --accept-outage');
    await synod('backup configure orders --keep 12h');
    await site.openNewConsole();
    await site.succeeds('echo a long passphrase | synod cluster import-keys orders.keys --passphrase-stdin');
    await site.addHosts(['db4']);
    await synod('cluster adopt --host db4 --yes');
    expect(await awaitStatus(site, 'orders-b', /lacks changes to the backup settings/)).not.toContain('latest writes');
  });

  it('can take over from a lost source only with --refuse-clients if its console does not know those changes', async () => {
    await site.cutPower('db2');
    await synod('node restart node-1 --cluster orders-b --yes');
    const promote = 'standby promote orders-b --accept-loss --confirm orders-b';
    await expect(synod(promote)).rejects.toThrow(/backup\s+settings.*--refuse-clients/s);
    await synod(`${promote} --refuse-clients`);
    await synod('kv put app/a 1');
  });
});
