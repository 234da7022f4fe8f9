/** The runbook for a lost site, on a new console and on the one that knows the cluster. Then a copy, and no CA key. */
import { once } from 'node:events';
import { globSync, mkdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { admitted } from '../../fixtures/engine/client-files.ts';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { sectionsOf } from '../../fixtures/runbooks/page.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from './site.ts';

const LOST = ['db1', 'db2', 'db3'];
const NEW = ['db4', 'db5', 'db6'];
const WAIT_MS = 90_000;

type Files = Record<'ca' | 'cert' | 'key', string>;

describe.runIf(hasEtcdctl)('a cluster that has lost all its hosts', { timeout: 400_000 }, () => {
  const site = new Site([...LOST, ...NEW]);
  const backups = join(site.dir, 'backups');
  const hookPaths: string[] = [];
  const hook = createServer((request, response) => {
    hookPaths.push(request.url ?? '');
    response.end();
  });
  const hookUrl = () => `http://127.0.0.1:${(hook.address() as AddressInfo).port}/secret-of-the-hook`;
  let [app, leaver]: Files[] = [];
  let [before, firstState] = [{}, ''];

  async function filesOf(user: string): Promise<Files> {
    const { tls } = await site.useAccess(`synod cluster access orders --user ${user}`);
    return {
      ca: readFileSync(tls.ca, 'utf8'),
      cert: readFileSync(tls.cert, 'utf8'),
      key: readFileSync(tls.key, 'utf8'),
    };
  }

  async function admits(cluster: string, files: Files | undefined) {
    const { endpoints } = await site.useAccess(`synod cluster access ${cluster}`);
    return [...new Set(await admitted({ endpoints, ca: '', cert: '', key: '', ...files }))];
  }

  const fileOf = async (cluster: string) => ({
    ...parse(await site.succeeds(`synod cluster file ${cluster}`)),
    hosts: [],
  });
  const withPassphrase = (line: string) => `echo 'a long passphrase' | ${line} --passphrase-stdin`;

  /** Returns all that the commands have printed. */
  async function follow(...headings: string[]): Promise<string> {
    let all = '';
    for (const { commands } of sectionsOf('site-lost').filter(({ heading }) => headings.includes(heading)))
      for (const { line } of commands) {
        const typed = line.replace('/mnt/backups', backups);
        const { code, said } = await site.run(line.includes('import-keys') ? withPassphrase(typed) : typed);
        expect(code, said).toBe(0);
        all += said;
      }
    return all.replaceAll(/\s+/g, ' ');
  }

  async function expectServiceAsBefore(): Promise<void> {
    expect([await admits('orders', app), await admits('orders', leaver)]).toEqual([[true], [false]]);
    expect(await site.succeeds('etcdctl get --print-value-only last')).toBe('write\n');
    expect(await fileOf('orders')).toEqual(before);
    expect(
      await until('the limit', async () => /noisy/.exec(await site.succeeds('synod clients --cluster orders'))),
    ).not.toBeNull();
  }

  beforeAll(async () => {
    await once(hook.listen(0, '127.0.0.1'), 'listening');
    mkdirSync(backups);
    await site.openPlain();
    firstState = site.stateDir;
    await site.succeeds(
      'synod cluster create orders --hosts db1,db2,db3 --auto-compaction off --tls-san lb.example.org',
    );
    await site.succeeds(`synod backup configure orders --to ${backups}`);
    await site.succeeds(`synod alert add orders --name chat --webhook ${hookUrl()}`);
    await site.succeeds('synod clients limit noisy --rate 5 --ttl 1h --yes');
    await site.succeeds(withPassphrase('synod cluster export-keys orders --out orders.keys'));
    [app, leaver] = [await filesOf('app'), await filesOf('leaver')];
    await site.succeeds('synod backup test orders');
    // No backup is due now, so only the revocation itself can cause the one that has it.
    await site.succeeds('synod auth revoke --user leaver --yes');
    await site.useAccess();
    await site.succeeds('etcdctl put last write');
    const texts = () => globSync(join(backups, '*.backup')).map((path) => readFileSync(path, 'latin1'));
    await until('a backup with the revocation', () => texts().some((text) => text.includes('"serial"')), WAIT_MS);
    await site.succeeds('synod backup test orders');
    expect(texts().filter((text) => /secret-of-the-hook|PRIVATE KEY/.test(text))).toEqual([]);
    before = await fileOf('orders');
  }, 300_000);

  afterAll(async () => {
    hook.close();
    await site.close();
  });

  it('cannot be restored elsewhere while one of its hosts responds', async () => {
    const { code, said } = await site.run(
      `synod cluster restore ${backups} --at latest --name orders --hosts db4 --confirm orders`,
    );
    expect([code, said]).toEqual([1, expect.stringMatching(/is not lost: db1, db2 and db3\s+respond/)]);
  });

  it('has a status that names the site-lost runbook and the point up to which backups can restore it', async () => {
    for (const host of LOST) await site.cutPower(host);
    const said = await until('the advice', async () => /.*runbook site-lost/.exec(await follow('Symptoms')), WAIT_MS);
    expect(said[0]).toContain('The recovery point is');
  });

  it('is restored from a new admin console, which says how to add the missing secret of the alert webhook', async () => {
    await site.openNewConsole();
    await site.addHosts(NEW);
    const said = await follow('1. Prepare', '2. Restore', '3. Move the clients', 'Verify the result');
    expect(said).toContain('Clients keep their files');
    await expectServiceAsBefore();
    const [command = ''] = /synod alert add orders --name chat --webhook -/.exec(said) ?? [];
    await site.succeeds(`echo ${hookUrl()} | ${command}`);
    hookPaths.length = 0;
    await site.succeeds('synod alert test orders');
    expect(hookPaths).toContain('/secret-of-the-hook');
    await site.succeeds('synod cluster destroy orders --confirm orders --accept-loss');
  });

  it('keeps a later certificate revocation when it is restored to an earlier revision', async () => {
    const [first = ''] = globSync(join(backups, '*.backup')).toSorted((a, b) => (a.slice(-28) < b.slice(-28) ? -1 : 1));
    expect(readFileSync(first, 'latin1')).not.toContain('"serial"');
    const { revision } = JSON.parse(readFileSync(`${first}.json`, 'utf8')) as { revision: number };
    const { said } = await site.run(`synod cluster restore ${first} --revision ${revision} --name past --hosts db4`);
    expect(said).toMatch(/settings and 1 revocation/);
    await site.succeeds('synod cluster destroy past --confirm past');
  });

  it('is restored without the CA key, and the output names the new CA file that clients need', async () => {
    await site.openNewConsole();
    await site.addHosts(NEW);
    const [backup] = globSync(join(backups, '*.backup')).toSorted((a, b) => (a.slice(-28) < b.slice(-28) ? 1 : -1));
    const restore = `synod cluster restore ${backup} --name orders --hosts db4 --confirm orders`;
    expect(await site.run(restore)).toMatchObject({ code: 1, said: expect.stringContaining('--accept-loss') });
    const { said } = await site.run(`${restore} --accept-loss`);
    const ca = readFileSync(/new\s+CA\s+file\s+(\S+pem)/.exec(said)?.[1] ?? said, 'utf8');
    const verdicts = [app, app && { ...app, ca }, leaver && { ...leaver, ca }].map(
      (files) => () => admits('orders', files),
    );
    expect([await verdicts[0]?.(), await verdicts[1]?.(), await verdicts[2]?.()]).toEqual([[false], [true], [false]]);

    const [cert = '', key = ''] = ['pem', 'key'].map((type) =>
      readFileSync(join(site.nodeDirOn('db1'), `tls/peer.${type}`), 'utf8'),
    );
    expect(await admits('orders', { ca, cert, key })).toEqual([false]);

    await site.succeeds(`synod cluster restore ${backup} --name copy --hosts db5`);
    const { backups: destination, alerts, settings } = await fileOf('copy');
    expect({ destination, alerts, settings }).toEqual({ settings: Reflect.get(before, 'settings') });
    for (const name of ['orders', 'copy'])
      await site.succeeds(`synod cluster destroy ${name} --confirm ${name} --accept-loss`);
  });

  it('is restored from its original admin console, which stops the lost nodes when they return', async () => {
    await site.useConsole(firstState);
    expect((await site.run(`synod cluster restore db4:${backups} --at latest --name orders --hosts db4`)).code).toBe(2);
    expect(await follow('2. Restore', 'Verify the result')).not.toContain('alert add');
    await expectServiceAsBefore();
    for (const host of LOST) await site.powerOn(host);
    const fences = () => LOST.flatMap((host) => globSync(join(site.dataDirOn(host), 'superseded*')));
    await until('the fences', () => fences().length === LOST.length, WAIT_MS);
    expect(await site.succeeds('synod cluster apply orders --yes')).toMatch(/^Nothing to do/);
    expect(fences()).toHaveLength(LOST.length);
  });
});

if (!hasEtcdctl) it('skipped: needs etcdctl', ({ skip }) => skip());
