/** A successor keeps etcd frozen, and says so if that has failed. etcdctl judges both sides. */
import { once } from 'node:events';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasEtcd, hasEtcdctl, type RealEtcd, startEtcd } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import {
  acceptsWrites,
  advisedCommandsOf,
  awaitStatus,
  type Etcdctl,
  etcdctlAt,
  etcdctlOf,
  WAIT_MS,
} from './source.ts';

const PASSWORD = 'root-password-of-etcd';

describe.runIf(hasEtcd && hasEtcdctl)('a standby cluster that has taken over from etcd', { timeout: 300_000 }, () => {
  const site = new Site(['db1']);
  const dataDir = mkdtempSync(join(tmpdir(), 'synod-frozen-etcd-'));
  const alerts: string[] = [];
  const hook = createServer(
    (request, response) => void text(request).then((body) => response.end(`${alerts.push(body)}`)),
  );
  let etcd: RealEtcd;
  let old: Etcdctl;
  let successor: Etcdctl;

  const synod = async (line: string) => (await site.succeeds(`synod ${line}`)).replaceAll(/\s+/g, ' ');
  const refusesDeletions = () =>
    old('del no-such-key').then(
      () => false,
      (error: Error) => error.message.includes('corrupt'),
    );
  const filesWithPassword = () =>
    [site.stateDir, join(site.homes[0] ?? '', '.synod/nodes')]
      .flatMap((dir) => globSync(join(dir, '**/*.json')))
      .filter((path) => readFileSync(path, 'utf8').includes(PASSWORD));

  beforeAll(async () => {
    await once(hook.listen(0, '127.0.0.1'), 'listening');
    await site.openPlain();
    etcd = await startEtcd({ dataDir, flags: [`--quota-backend-bytes=${4 << 20}`] });
    old = etcdctlAt(site, [etcd.endpoint]);
    for (const key of ['app/a', 'app/deleted']) await old(`put ${key} 1`);
    for (const key of ['large/1', 'large/2']) await putLarge(key);
    await site.succeeds(
      `echo ${PASSWORD} | synod standby create orders --hosts db1 --from ${etcd.endpoint} --user root --yes`,
    );
    await synod(`alert add orders --name chat --webhook http://127.0.0.1:${(hook.address() as AddressInfo).port}/hook`);
    await expect(synod('standby detach orders')).rejects.toThrow('was not promoted');
    await synod('standby promote orders --confirm orders');
    successor = await etcdctlOf(site, 'orders');
    await successor('del app/deleted');
  }, 300_000);

  afterAll(async () => {
    hook.close();
    await etcd.stop();
    await site.close();
    rmSync(dataDir, { recursive: true, force: true });
  });

  const putLarge = (key: string) => site.run(`head -c 1400000 /dev/zero | tr '\\0' x | ${old.line} put ${key}`);

  it("blocks etcd's writes again when a NOSPACE alarm has replaced the alarm that blocked them, and stays healthy", async () => {
    await putLarge('large/3');
    expect(await old('alarm list')).toContain('NOSPACE');
    await until('the freeze', refusesDeletions, WAIT_MS);
    expect(await synod('status orders --exit-code')).toContain('Stop it once its clients have moved');
  });

  it('alerts about writes that etcd accepted while the standby could not watch it, and the advised commands copy them', async () => {
    await synod('node stop node-1 --yes');
    await old('alarm disarm');
    // The first write makes room for the others.
    for (const words of ['del large/ --prefix', 'compact --physical 6', 'defrag']) await old(words);
    for (const key of ['late/1', 'late/2']) await old(`put ${key} x`);
    await synod('node start node-1');
    await awaitStatus(
      site,
      'orders',
      /has 3 writes that this cluster did not replicate, in revisions 6 to 8\. It is frozen now/,
    );
    expect(await acceptsWrites(old)).toBe(false);
    await until(
      'the alert',
      () => alerts.some((body) => body.includes('SynodStandby') && /revisions 6 to 8/.test(body)),
      WAIT_MS,
    );
    await until(
      'the incident',
      async () => (await synod('incident list')).includes('with unreplicated writes'),
      WAIT_MS,
    );

    const [exporting, importing] = await advisedCommandsOf(site, 'orders');
    await site.succeeds(`env -i PATH="$PATH" ${exporting}`);
    await site.succeeds(`${importing} --yes`);
    const keys = (await successor("get '' --prefix --keys-only")).split(/\s+/).filter(Boolean);
    expect(keys).toEqual(['app/a', 'large/1', 'large/2', 'late/1', 'late/2']);
  });

  it("still reports etcd's unreplicated writes after a restart while etcd is down", async () => {
    await etcd.kill();
    await synod('node restart node-1 --yes');
    expect(await awaitStatus(site, 'orders', /orders \S+ Ready for writes/)).toContain(
      'has 3 writes that this cluster did not replicate',
    );
  });

  it('does not block the writes of a new, empty etcd with the same cluster id', async () => {
    rmSync(join(dataDir, 'member'), { recursive: true });
    etcd.start();
    await awaitStatus(site, 'orders', /finds another etcd in place of its former source/);
    expect([await acceptsWrites(old), await old('alarm list')]).toEqual([true, '']);
  });

  it("is healthy once it is detached from etcd, and no longer stores etcd's password", async () => {
    expect(filesWithPassword()).toHaveLength(2);
    expect(await synod('standby detach orders')).toMatch(/no longer watches .* Only etcd can revoke the password/);
    expect(filesWithPassword()).toEqual([]);
    await awaitStatus(site, 'orders', /^(?!.*former source).*orders \S+ Ready for writes\. /);
    expect(await synod('standby detach orders')).toContain('already detached');
  });
});

if (!hasEtcd || !hasEtcdctl) it('skipped: needs etcd and etcdctl', ({ skip }) => skip());
