/** Only a standby or a console can unfreeze a cluster, and its unreplicated writes are never dropped silently. */
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { dutiesFileSchema } from '../../../cluster-node/shared/contract/services/duties.ts';
import { STANDBY_KEY_SECRET_NAME } from '../../../cluster-node/shared/contract/services/standby.ts';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import {
  acceptsWrites,
  advisedCommandsOf,
  awaitStatus,
  type Etcdctl,
  endpointsOf,
  etcdctlAt,
  etcdctlOf,
  WAIT_MS,
} from './source.ts';

describe.runIf(hasEtcdctl)('a cluster that is frozen because its standby took over', { timeout: 300_000 }, () => {
  const site = new Site(['db1', 'db4']);
  const synod = async (line: string) => (await site.succeeds(`synod ${line}`)).replaceAll(/\s+/g, ' ');
  const isAdmitted = (etcdctl: Etcdctl) =>
    etcdctl('alarm list --command-timeout 3s').then(
      () => true,
      () => false,
    );

  /** Calls the cluster with the certificate that the standby on this host has for its source. */
  async function asStandbyOn(host: string, cluster: string): Promise<Etcdctl> {
    const { duties, secrets } = dutiesFileSchema.parse(
      JSON.parse(readFileSync(join(site.nodeDirOn(host), 'duties.json'), 'utf8')),
    );
    const files = { cacert: duties.standby?.ca, cert: duties.standby?.cert, key: secrets[STANDBY_KEY_SECRET_NAME] };
    const options = Object.entries(files).map(([name, pem = '']) => {
      const file = `${randomUUID()}.${name}`;
      writeFileSync(join(site.dir, file), pem);
      return `--${name} ${file}`;
    });
    return etcdctlAt(site, await endpointsOf(site, cluster), options.join(' '));
  }

  beforeAll(async () => {
    await site.openPlain();
    await synod('cluster create orders --hosts db1');
    await synod('kv put app/deleted 1');
    await synod('standby create second --hosts db4 --of orders --yes');
  }, 300_000);

  afterAll(() => site.close());

  it('still refuses writes when it returns from a disaster, and its unreplicated writes are listed and can be copied', async () => {
    const source = await etcdctlOf(site, 'orders');
    await synod('node stop node-1 --cluster second --yes');
    const first = Number(/"revision":(\d+)/.exec(await source('put late/1 x -w json'))?.[1]);
    await source('put late/2 x');
    await synod('node stop node-1 --cluster orders --yes');
    await synod('node start node-1 --cluster second');
    await synod('standby promote second --accept-loss --confirm second');
    await expect(synod('standby detach second')).rejects.toThrow('--accept-loss');
    const successor = await etcdctlOf(site, 'second');
    await successor('del app/deleted');
    // The successor can neither freeze its former source nor count its writes.
    await synod('node stop node-1 --cluster second --yes');
    await synod('node start node-1 --cluster orders');
    expect(await acceptsWrites(source)).toBe(false);
    await until('the freeze', async () => (await source('alarm list')).includes('CORRUPT'), WAIT_MS);
    await expect(synod('cluster destroy orders --confirm orders')).rejects.toThrow(/unknown[^]*--accept-loss/);
    await synod('node start node-1 --cluster second');
    const status = await awaitStatus(site, 'second', /orders has 2 writes that this cluster did not replicate/);
    expect(status).toContain(`in revisions ${first} to ${first + 1}.`);
    await awaitStatus(site, 'orders', /orders has 2 writes that second did not replicate/);
    for (const line of ['standby create orders --of second --yes', 'cluster destroy orders --yes'])
      await expect(synod(line)).rejects.toThrow(/2\s+writes[^]*--accept-loss/);

    const [exporting, importing] = await advisedCommandsOf(site, 'second');
    await site.succeeds(`${exporting}`);
    await site.succeeds(`${importing} --yes`);
    expect((await successor("get '' --prefix --keys-only")).split(/\s+/)).toEqual(['late/1', 'late/2', '']);
  });

  it('cannot be unfrozen by an etcd client, nor by a console while the former standby watches it', async () => {
    const source = await etcdctlOf(site, 'orders');
    for (const etcdctl of [source, await asStandbyOn('db4', 'orders')])
      await expect(etcdctl('alarm disarm')).rejects.toThrow('freeze of a standby');
    await expect(synod('cluster disarm orders --accept-loss')).rejects.toThrow(/keeps\s+it\s+frozen/);
    expect(await acceptsWrites(source)).toBe(false);
  });

  it('stays frozen when the former standby is detached from it, and both then refuse the replication certificate', async () => {
    const callers = [await asStandbyOn('db4', 'orders'), await asStandbyOn('db4', 'second')];
    expect(await Promise.all(callers.map(isAdmitted))).toEqual([true, true]);
    await expect(synod('standby detach orders')).rejects.toThrow('standby detach second');
    expect(await synod('standby detach second')).toContain('is revoked');
    expect(await synod('standby detach second')).toMatch(/already detached\.(?!.*did not confirm)/);
    expect(await Promise.all(callers.map(isAdmitted))).toEqual([false, false]);
    expect(readFileSync(join(site.nodeDirOn('db4'), 'duties.json'), 'utf8')).not.toContain('PRIVATE KEY');
    await awaitStatus(site, 'second', /second \S+ Ready for writes\. /);
    expect(await acceptsWrites(await etcdctlOf(site, 'orders'))).toBe(false);
  });

  it('is reported as an outage once the former standby is destroyed, and the advised command unfreezes it', async () => {
    await synod('cluster destroy second --confirm second --accept-outage');
    await awaitStatus(site, 'orders', /Frozen, and no successor serves its clients.* second was destroyed/);
    expect((await site.run('synod status orders --exit-code')).code).toBe(4);
    await expect(synod('cluster disarm orders')).rejects.toThrow('--accept-loss');
    const [thawing] = await advisedCommandsOf(site, 'orders');
    expect(await site.succeeds(`${thawing}`)).toContain('serves clients again');
    const source = await etcdctlOf(site, 'orders');
    await until('a write', () => acceptsWrites(source), WAIT_MS);
    await awaitStatus(site, 'orders', /orders \S+ Ready for writes\. /);
  });

  it("lists a standby that was created from its endpoints, and refuses that standby's certificates once the standby is destroyed", async () => {
    const { endpoints, tls } = await site.useAccess('synod cluster access orders');
    const from = `--from ${endpoints.join()} --cacert ${tls.ca} --cert ${tls.cert} --key ${tls.key}`;
    await synod(`standby create third --hosts db4 ${from} --yes`);
    await awaitStatus(site, 'orders', /Its standby is third/);
    const callers = [await asStandbyOn('db4', 'orders')];
    await synod('standby create third --yes');
    callers.push(await asStandbyOn('db4', 'orders'));
    expect(await Promise.all(callers.map(isAdmitted))).toEqual([true, true]);
    expect(await synod('cluster destroy third --confirm third')).toContain('is revoked');
    expect(await Promise.all(callers.map(isAdmitted))).toEqual([false, false]);
  });
});

if (!hasEtcdctl) it('skipped: needs etcdctl', ({ skip }) => skip());
