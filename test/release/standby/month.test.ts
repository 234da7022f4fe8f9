/**
 * A month in the life of a source and its standby, with three nodes each, behind the manual's HAProxy. Applications
 * work throughout, and get new files only for the new CA. After each step, every node is tried with every identity.
 */
import { once } from 'node:events';
import { existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, test, type TestContext } from 'vitest';
import { copyWithSmallRuntime } from '../../fixtures/light.ts';
import { hasReleased, PREVIOUS_RELEASE, releasedCommand } from '../../fixtures/released-bundle.ts';
import { until } from '../../fixtures/until.ts';
import { serviceChecks } from '../../system/standby/service.ts';
import { awaitStatus } from '../../system/standby/source.ts';
import { WAIT_MS } from '../clients/client-site.ts';
import { ETCDCTL, HAPROXY } from '../site/data-centre.ts';
import { PASSWORD_USER } from './applications.ts';
import { putAs } from './gateway.ts';
import { FIRST, METRICS_PORT, SECOND, SPARE, TwoSites } from './two-sites.ts';

const PASSPHRASE = 'echo a long passphrase |';

test('a standby cluster that takes over after a month of changes to its source cluster admits the same clients and has the same writes', {
  timeout: 1_800_000,
}, async (context) => {
  const missing = [HAPROXY, ETCDCTL].find((path) => !existsSync(path));
  context.skip(missing !== undefined, `${missing} is missing`);
  context.skip(!hasReleased(), 'needs the history of the repository');
  await using pair = await TwoSites.create(context);
  const { site, synod, hosts, admitted, refused } = pair;
  const { filesOf, serviceOf } = serviceChecks(site);
  const share = join(site.dir, 'share');
  const isShared = (secret: string) =>
    globSync(join(share, '**')).some(
      (path) => statSync(path, { throwIfNoEntry: false })?.isFile() && readFileSync(path).includes(secret),
    );

  // The previous release creates the pair, so the upgrade is the first step.
  const released = join(site.dir, 'released');
  copyWithSmallRuntime(dirname(dirname(releasedCommand(PREVIOUS_RELEASE))), released);
  await site.openPlain(released);
  mkdirSync(share, { mode: 0o777 });
  await synod(`cluster create orders --hosts ${FIRST.join()} --listen-metrics ${METRICS_PORT}`);
  await synod('auth role add app --yes');
  await synod('auth role grant-permission app readwrite app/ --prefix --yes');
  for (const user of ['shop', 'leaver']) await synod(`auth user add ${user} --role app --yes`);
  const { username, password } = PASSWORD_USER;
  await site.succeeds(`echo ${password} | synod auth user add ${username} --role app --password-stdin --yes`);
  await synod('auth enable --yes --refuse-clients');
  await synod(
    'cluster configure orders --client-certificates optional --heartbeat 250 --election-timeout 2000 --apply --yes',
  );
  await synod(`backup configure orders --to ${share}`);
  await synod(`standby create orders-b --hosts ${SECOND.join()} --of orders --yes`);
  const handOutFiles = async () => {
    const files = await filesOf('orders', 'shop');
    admitted.set('leaver', await filesOf('orders', 'leaver'));
    await pair.startApplications(files);
    return files;
  };
  pair.startBalancer();
  const first = await handOutFiles();
  await pair.check('the creation', 'orders');

  await site.startConsole();
  await synod('cluster apply orders-b --yes');
  await pair.check("the standby's upgrade", 'orders');
  await synod('cluster apply orders --yes');
  await pair.check("the source's upgrade", 'orders');
  await pair.awaitCurrent('orders-b');

  for (const host of SECOND) await site.cutPower(host);
  await synod('cluster rotate-certificates orders --authority --yes');
  await pair.check('the start of the rotation', 'orders');
  const files = await handOutFiles();
  expect(await synod('cluster rotate-certificates orders --finish --yes')).toContain('orders-b is out of date');
  // It trusts both CAs, so that only a node can refuse it.
  refused.set('a certificate of the old CA', { ...first, ca: first.ca + files.ca });
  await pair.check('the rotation', 'orders');
  for (const host of SECOND) await site.powerOn(host);
  for (const node of ['node-1', 'node-2', 'node-3'])
    await until(node, () => site.succeeds(`synod node start ${node} --cluster orders-b --yes`), WAIT_MS);
  await awaitStatus(site, 'orders-b', /lacks changes to the CA of orders.*cluster apply orders-b/);
  await pair.check('the return of the standby', 'orders');
  await synod('cluster apply orders-b --yes');
  await pair.awaitCurrent('orders-b');

  const leaver = admitted.get('leaver') ?? {};
  writeFileSync(join(site.dir, 'leaver.pem'), leaver.cert ?? '');
  await synod('auth revoke --file leaver.pem --cluster orders --yes');
  refused.set('a revoked certificate', leaver);
  admitted.delete('leaver');
  await pair.check('the revocation', 'orders');

  await until('a put', () => putAs(files, pair.balancer, 'app/secret', 'before the encryption').then(() => true));
  await until('the archived log', () => isShared('before the encryption'), WAIT_MS);
  await synod(`backup configure orders --encrypt-to ${await identityToRecipient(await generateIdentity())} --yes`);
  await until('a put', () => putAs(files, pair.balancer, 'app/secret', 'after the encryption').then(() => true));
  await pair.check('the encryption', 'orders');

  const receiver = await startReceiver(context);
  await synod(`alert add orders --name chat --webhook ${receiver.url}`);
  await pair.check('the receiver', 'orders');

  for (const [at, host] of SPARE.entries()) {
    await synod(`cluster replace-node orders node-${at + 1} ${host} --yes`);
    hosts.orders[at] = host;
    await pair.check(`the replacement of node-${at + 1}`, 'orders');
  }
  await pair.awaitCurrent('orders-b');
  const service = await serviceOf('orders');

  for (const [standby, source] of [
    ['orders-b', 'orders'],
    ['orders', 'orders-b'],
  ] as const) {
    expect(await synod(`standby promote ${standby} --confirm ${standby}`)).toContain('no write was lost');
    await pair.check(`the promotion of ${standby}`, standby);
    expect(await serviceOf(standby)).toEqual(service);
    expect(await synod(`kv changes app/secret --cluster ${standby}`)).toContain('shop at');
    await synod(`standby create ${source} --of ${standby} --confirm ${source}`);
    await pair.check(`making ${source} the standby`, standby);
  }
  await pair.awaitCurrent('orders-b');
  // The lock was taken anew only when the applications got the new CA, and the watch has never lost its place.
  expect(pair.applications.counts).toEqual({ listings: 1, lockGrants: 2 });

  await site.succeeds(`${PASSPHRASE} synod cluster export-keys orders --out orders.keys --passphrase-stdin`);
  await site.openNewConsole();
  await pair.loseSource();
  await site.succeeds(`${PASSPHRASE} synod cluster import-keys orders.keys --passphrase-stdin`);
  await site.addHosts(SECOND);
  await synod('cluster adopt --host db4 --yes');
  await synod('standby promote orders-b --accept-loss --confirm orders-b');
  await until('a new holder of the lock', () => pair.applications.counts.lockGrants > 2, WAIT_MS);
  await pair.check('the promotion from a second console', 'orders-b');
  expect(pair.applications.counts).toEqual({ listings: 2, lockGrants: 3 });
  expect(await serviceOf('orders-b')).toEqual(service);
  receiver.bodies.length = 0;
  await synod('alert test orders-b');
  expect(receiver.bodies.join()).toContain('orders-b');
  expect(globSync(join(share, 'orders-b.*.backup.age'))).not.toEqual([]);
  expect(isShared('after the encryption')).toBe(false);
});

async function startReceiver({ onTestFinished }: TestContext) {
  const bodies: string[] = [];
  const server = createServer(
    (request, response) => void text(request).then((body) => response.end(`${bodies.push(body)}`)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { bodies, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook` };
}
