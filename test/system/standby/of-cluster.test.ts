/** Two sites take turns: a planned promotion, the way back, a disaster, and a source that goes back in time. */
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { admitted } from '../../fixtures/engine/client-files.ts';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { sectionsOf } from '../../fixtures/runbooks/page.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import {
  acceptsWrites,
  awaitStatus,
  contentsOf,
  endpointsOf,
  etcdctlOf,
  FOLLOWS,
  metricOf,
  REVISION,
  WAIT_MS,
} from './source.ts';

describe.runIf(hasEtcdctl)('a standby cluster that replicates a source cluster', { timeout: 400_000 }, () => {
  const site = new Site(['db1', 'db4']);
  const alerts: string[] = [];
  const hook = createServer(
    (request, response) => void text(request).then((body) => response.end(`${alerts.push(body)}`)),
  );
  const synod = async (line: string) => (await site.succeeds(`synod ${line}`)).replaceAll(/\s+/g, ' ');
  const settingsOf = async (name: string) => parse(await site.succeeds(`synod cluster file ${name}`)).settings;
  const awaitAlert = (words: string) => until(words, () => alerts.some((body) => body.includes(words)), WAIT_MS);

  async function filesOf(user: string) {
    const { tls } = await site.useAccess(`synod cluster access orders --user ${user}`);
    const read = (path: string) => readFileSync(path, 'utf8');
    return { ca: read(tls.ca), cert: read(tls.cert), key: read(tls.key) };
  }

  beforeAll(async () => {
    await once(hook.listen(0, '127.0.0.1'), 'listening');
    await site.openPlain();
    await synod(
      'cluster create orders --hosts db1 --listen-metrics 2381 --auto-compaction off --tls-san lb.example.org',
    );
    await synod(`alert add orders --name chat --webhook http://127.0.0.1:${(hook.address() as AddressInfo).port}/hook`);
    await synod('kv put app/a 1');
    await synod('cluster backup orders --to first.backup');
  }, 300_000);

  afterAll(async () => {
    hook.close();
    await site.close();
  });

  it("takes over the source's settings, later certificate revocations and every write when it is promoted", async () => {
    const [app, leaver] = [await filesOf('app'), await filesOf('leaver')];
    await synod('standby create orders-b --hosts db4 --of orders --yes');
    await awaitStatus(site, 'orders-b', FOLLOWS);
    expect(await settingsOf('orders-b')).toEqual(await settingsOf('orders'));
    await synod('auth revoke --user leaver --cluster orders --yes');
    const source = await etcdctlOf(site, 'orders');
    await source(`put app/b 2 --lease ${/lease (\w+)/.exec(await source('lease grant 900'))?.[1]}`);
    const before = await contentsOf(source);

    expect((await site.run('synod standby promote orders-b')).code).toBe(2);
    expect(await synod('standby promote orders-b --confirm orders-b')).toContain('no write was lost');
    expect(await contentsOf(await etcdctlOf(site, 'orders-b'))).toBe(before);
    const admits = async (cluster: string, files: typeof app) =>
      (await admitted({ endpoints: await endpointsOf(site, cluster), ...files }))[0];
    expect([await admits('orders-b', app), await admits('orders-b', leaver)]).toEqual([true, false]);
    expect(await admits('orders', app)).toBe(false);
    await awaitStatus(site, 'orders', /Serves no clients/);
    await expect(synod('kv put app/x 1 --cluster orders')).rejects.toThrow('orders-b has replaced orders');
    await expect(synod('standby promote orders --confirm orders')).rejects.toThrow(
      'standby create orders --of orders-b',
    );
    await expect(synod('drill run leader-alone --cluster orders --yes')).rejects.toThrow('serves no clients');
    await expect(synod('cluster restore first.backup --into orders --confirm orders')).rejects.toThrow(
      'has replaced orders',
    );
    expect(await synod('standby promote orders-b --confirm orders-b')).toContain('already promoted');
    expect(alerts).toEqual([]);
  });

  it('can fail back after a promotion, by making the former source its standby', async () => {
    await (await etcdctlOf(site, 'orders-b'))('put app/c 3');
    expect(await synod('standby create orders --of orders-b --confirm orders')).toContain('set aside');
    await awaitStatus(site, 'orders', FOLLOWS);
    const before = await contentsOf(await etcdctlOf(site, 'orders-b'));
    await synod('standby promote orders --confirm orders');
    expect(await contentsOf(await etcdctlOf(site, 'orders'))).toBe(before);
    await synod('standby create orders-b --of orders --confirm orders-b');
    expect(await acceptsWrites(await etcdctlOf(site, 'orders'))).toBe(true);
  });

  it('does not replace a cluster that serves clients, unless the outage is accepted', async () => {
    await synod('cluster create other --hosts db4 --peer-port 3380 --client-port 3379');
    const { code, said } = await site.run('synod standby create other --of orders --confirm other');
    expect([code, said]).toEqual([2, expect.stringContaining('--accept-outage')]);
    await synod('cluster destroy other --confirm other');
  });

  it('stops replicating and alerts when the source is restored from a backup, and resumes only when asked', async () => {
    await synod('cluster backup orders --to old.backup');
    await synod('kv put app/d 4 --cluster orders');
    await synod('cluster restore old.backup --into orders --confirm orders');
    await awaitStatus(site, 'orders-b', /has stopped following/);
    await awaitAlert('orders-b');
    await expect(synod('standby promote orders-b --confirm orders-b')).rejects.toThrow('--accept-loss');
    await synod('standby create orders-b --confirm orders-b');
    await awaitStatus(site, 'orders-b', FOLLOWS);
  });

  it("is promoted by the runbook when the source is lost, and blocks the source's writes when it returns", async () => {
    const source = await etcdctlOf(site, 'orders');
    const lease = /lease (\w+)/.exec(await source('lease grant 900'))?.[1];
    const revision = Number(/"revision":(\d+)/.exec(await source(`put app/e 5 --lease ${lease} -w json`))?.[1]);
    const [node = ''] = await endpointsOf(site, 'orders-b');
    await until('the write', async () => (await metricOf(node, 2381, REVISION)) === revision, WAIT_MS);
    await site.cutPower('db1');
    await awaitStatus(site, 'orders-b', /is falling behind/);
    await awaitStatus(site, 'orders', /standby promote orders-b/);
    const { code, said } = await site.run('synod standby promote orders-b --confirm orders-b');
    expect([code, said.replaceAll(/\s+/g, ' ')]).toEqual([1, expect.stringMatching(/is \d+ s old.*--accept-loss/)]);

    const section = sectionsOf('site-lost').find(({ heading }) => heading === 'If you have a standby');
    for (const { line, exitCode } of section?.commands ?? []) {
      const ran = await site.run(line);
      expect(ran.code, ran.said).toBe(exitCode);
    }
    const promoted = await etcdctlOf(site, 'orders-b');
    expect(await promoted('get app/e')).toBe('app/e\n5\n');
    await expect(promoted(`get app/e --rev ${revision}`)).rejects.toThrow('compacted');
    await expect(promoted(`lease keep-alive --once ${lease}`)).rejects.toThrow('not found');
    await awaitStatus(site, 'orders-b', /is not frozen yet/);

    await site.powerOn('db1');
    await until('the node', () => synod('node start node-1 --cluster orders --yes'), WAIT_MS);
    await awaitStatus(site, 'orders', /Serves no clients/);
    expect([await acceptsWrites(source), await acceptsWrites(promoted)]).toEqual([false, true]);
    expect(globSync(join(site.dataDirOn('db4'), 'source-snapshot*'))).toEqual([]);
  });
});

if (!hasEtcdctl) it('skipped: needs etcdctl', ({ skip }) => skip());
