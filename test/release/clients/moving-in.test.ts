/**
 * Three members of etcd and their standby are behind the manual's HAProxy. kube-apiserver, Patroni, a password client, a
 * lock and a watcher work through the promotion, and none of them is touched.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { expect, test } from 'vitest';
import { missing, startPatroni } from '../../fixtures/clients/patroni.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../../system/runbooks/site.ts';
import { AS_ROOT, endpointsOf, etcdctlAt, startSecureEtcd } from '../../system/standby/source.ts';
import { HAPROXY } from '../site/data-centre.ts';
import { documentedBalancer, programsIn, skipWithout, WAIT_MS } from './client-site.ts';
import { MAPS, type Resource, startApiServer } from './kube-apiserver.ts';

/** Longer than Patroni's lease and the lock's. */
const OUTLASTS_SECONDS = 25;

test.for(['3.4', '3.5'] as const)(
  'running clients move from etcd %s to a Synod standby cluster that replaces it, without a restart',
  { timeout: 600_000 },
  async (release, context) => {
    skipWithout('kube-apiserver', context);
    context.skip(missing !== null, missing ?? '');
    const site = new Site(['db1', 'db2', 'db3']);
    const dir = mkdtempSync(join(tmpdir(), 'synod-patroni-'));
    context.onTestFinished(() => site.close().then(() => rmSync(dir, { recursive: true, force: true })));
    await site.openPlain();
    // Patroni has only a password, and etcd's gateway refuses a certificate that names a user.
    const { members, company } = await startSecureEtcd(site, release);
    context.onTestFinished(async () => void (await Promise.all(members.map((member) => member.stop()))));
    company.make('nameless', { by: 'ca', subject: '/O=clients', extensions: ['extendedKeyUsage=clientAuth'] });
    const [port = 0, metricsPort = 0] = await freePorts(2);
    const balancer = `127.0.0.1:${port}`;
    const programs = programsIn(site.dir, context);
    const configure = (nodes: readonly string[]) => {
      const servers = [...members, ...nodes.map((endpoint) => ({ endpoint, healthPort: metricsPort }))];
      programs.write('haproxy.cfg', documentedBalancer(balancer, servers));
    };
    configure([]);
    const haproxy = programs.start(`${HAPROXY} -W -f haproxy.cfg`);
    context.onTestFinished(async () => void haproxy.kill('SIGTERM'));
    const etcdctl = etcdctlAt(site, [`https://${balancer}`], AS_ROOT);
    await until('the load balancer', () => etcdctl('put app/first 1'), WAIT_MS);

    const filesOf = (name: string) => ({
      'ca.pem': company.text('ca.pem'),
      'client.pem': company.text(`${name}.pem`),
      'client.key': company.text(`${name}.key`),
    });
    const tls = { protocol: 'https', cacert: 'ca.pem', cert: 'client.pem', key: 'client.key' };
    const store = { etcd3: { hosts: [balancer], use_proxies: true, ...tls, username: 'app', password: 'sesame' } };
    const patroni = await startPatroni(dir, { files: filesOf('nameless'), storeOf: () => store });
    context.onTestFinished(async () => void (await patroni.stop()));
    const endpoints = async () => [balancer, balancer, balancer];
    const { api } = await startApiServer({ files: filesOf('root'), endpoints }, context);
    const postgres = async () => {
      const all = await Promise.all(patroni.restPorts.map((rest) => fetch(`http://127.0.0.1:${rest}/primary`)));
      const response = all.find(({ ok }) => ok);
      if (response === undefined) return null;
      const { postmaster_start_time, timeline } = (await response.json()) as Record<string, unknown>;
      return { at: all.findIndex(({ ok }) => ok), postmaster_start_time, timeline };
    };
    const primary = await until('a primary', postgres, WAIT_MS);

    const read = (name: string) => Buffer.from(company.text(name));
    const app = new Etcd3({
      hosts: `https://localhost:${port}`,
      credentials: {
        rootCertificate: read('ca.pem'),
        certChain: read('nameless.pem'),
        privateKey: read('nameless.key'),
      },
      auth: { username: 'app', password: 'sesame' },
    });
    const end = new AbortController();
    context.onTestFinished(() => {
      end.abort();
      app.close();
    });
    const [written, created, watched, announced]: [string[], string[], string[], string[]] = [[], [], [], []];
    const revision = /"revision":(\d+)/.exec(await etcdctl('put app/first 2 -w json'))?.[1];
    const watcher = programs.start(`${etcdctl.line} watch app/n/ --prefix --rev ${revision}`);
    if (watcher.stdout)
      createInterface(watcher.stdout).on('line', (line) => line.startsWith('app/') && watched.push(line));
    // An informer also begins at version 0.
    const maps = await api.open('GET', `${MAPS}?watch=1&resourceVersion=0`);
    expect(maps.statusCode).toBe(200);
    createInterface(maps.on('error', () => undefined))
      .on('line', (line) => announced.push((JSON.parse(line) as { object: Resource }).object.metadata.name))
      .on('error', () => undefined);
    const holder = programs.start(`${etcdctl.line} lock app/lock --ttl 10`);
    await until('the lock', () => programs.output().includes('app/lock/'), WAIT_MS);
    let rivalHasLock = false;
    programs.start(`${etcdctl.line} lock app/lock --ttl 10`).stdout?.on('data', () => (rivalHasLock = true));
    const repeat = async (write: (name: string) => Promise<unknown>, everyMs: number) => {
      for (let count = 0; !end.signal.aborted; await pause(everyMs)) await write(`${count++}`).catch(() => undefined);
    };
    const load = Promise.all([
      repeat(
        (name) =>
          app
            .put(`app/n/${name}`)
            .value('')
            .then(() => written.push(`app/n/${name}`)),
        20,
      ),
      repeat((name) => api.create(`map${name}`).then(() => created.push(`map${name}`)), 200),
    ]);

    await site.succeeds('synod ca import etcd ca.crt ca.key');
    const create = `synod standby create orders --hosts db1,db2,db3 --ca etcd --listen-metrics ${metricsPort}`;
    const { code, said } = await site.run(`${create} --from ${members[0]?.endpoint} ${AS_ROOT} --yes`);
    expect([code, said]).toEqual([0, expect.stringMatching(/Kubernetes uses the source.*Patroni uses the source/s)]);
    configure(await endpointsOf(site, 'orders'));
    haproxy.kill('SIGUSR2');
    const outlast = async (seconds: number) => {
      const timer = /lease (\w+)/.exec(await until('a lease', () => etcdctl(`lease grant ${seconds}`), WAIT_MS))?.[1];
      await until('its end', async () => (await etcdctl(`lease timetolive ${timer}`)).includes('expired'), WAIT_MS);
    };
    await outlast(3);
    await site.succeeds('synod standby promote orders --confirm orders');
    const before = [written.length, created.length];
    await until(
      'writes',
      () => written.length > (before[0] ?? 0) + 1 && created.length > (before[1] ?? 0) + 1,
      WAIT_MS,
    );
    await Promise.all(members.map((member) => member.kill()));
    await outlast(OUTLASTS_SECONDS);
    end.abort();
    await load;

    const stored = (await etcdctl('get app/n/ --prefix --keys-only --sort-by CREATE')).split('\n').filter(Boolean);
    expect(stored).toEqual(expect.arrayContaining(written));
    await until("etcdctl's events", () => watched.includes(stored.at(-1) ?? ''), WAIT_MS);
    await until("Kubernetes' events", () => announced.includes(created.at(-1) ?? ''), WAIT_MS);
    expect([...new Set(watched)]).toEqual(stored);
    expect(announced).toEqual(expect.arrayContaining(created));
    expect({ rivalHasLock, holderExit: holder.exitCode }).toEqual({ rivalHasLock: false, holderExit: null });
    expect(patroni.logs()).not.toMatch(/demot/i);
    expect(await postgres()).toEqual(primary);
  },
);
