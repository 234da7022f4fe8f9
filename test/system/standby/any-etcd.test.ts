/** Standbys of unusual but valid etcd set-ups, checked with etcdctl and etcd's own metrics. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { etcdReleases, hasEtcd, hasEtcdctl, startEtcd, startEtcdMembers } from '../../fixtures/etcd/real-etcd.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import {
  awaitStatus,
  contentsOf,
  endpointsOf,
  etcdctlAt,
  FOLLOWS,
  metricOf,
  putManyKeys,
  REVISION,
  WAIT_MS,
} from './source.ts';

const RELEASES = ['3.4', '3.5'] as const;
const AS_ROOT = '--user root:top';

/** A TCP load balancer that takes turns among `targets`. */
async function startBalancer(targets: readonly string[]) {
  const open = new Set<Socket>();
  let count = 0;
  const server = createServer((near) => {
    const { port } = new URL(targets[count++ % targets.length] ?? '');
    open.add(near);
    pipeline(near, connect(Number(port), '127.0.0.1'), near, () => open.delete(near));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const close = () => {
    server.close();
    for (const socket of open) socket.destroy();
  };
  return { endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, open, close };
}

describe.runIf(hasEtcd && hasEtcdctl)('a standby cluster', { timeout: 400_000 }, () => {
  const site = new Site(['db1']);
  beforeAll(() => site.openPlain(), 300_000);
  afterAll(() => site.close());

  async function said(line: string, code: number): Promise<string> {
    const ran = await site.run(line);
    expect(ran.code, ran.said).toBe(code);
    return ran.said.replaceAll(/\s+/g, ' ');
  }

  async function refusalOf(from: string): Promise<string> {
    const text = await said(`synod standby create refused --hosts db1 --from ${from} --yes`, 1);
    expect(site.homes.flatMap((home) => globSync(join(home, '.synod/nodes/*')))).toEqual([]);
    return text;
  }

  it.for(RELEASES)('of the gRPC proxy of etcd %s is refused', async (release, { onTestFinished }) => {
    const etcd = await startEtcd({ release });
    onTestFinished(() => etcd.stop());
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const options = [`--endpoints=${etcd.endpoint}`, `--listen-addr=${address}`, `--data-dir=${site.dir}/proxy`];
    const proxy = spawn(etcdReleases[release].server, ['grpc-proxy', 'start', ...options], { stdio: 'ignore' });
    onTestFinished(() => void proxy.kill('SIGKILL'));
    await until('the proxy', () => etcdctlAt(site, [address])('put a 1'));
    expect(await refusalOf(`${etcd.endpoint},${address}`)).toContain(`http://${address} is a gRPC proxy`);
  });

  it('of members that are reached only through a load balancer is refused', async ({ onTestFinished }) => {
    const targets: string[] = [];
    const balancer = await startBalancer(targets);
    onTestFinished(balancer.close);
    const members = await startEtcdMembers(2, { flags: [`--advertise-client-urls=${balancer.endpoint}`] });
    onTestFinished(async () => void (await Promise.all(members.map((member) => member.stop()))));
    targets.push(...members.map(({ endpoint }) => endpoint));
    expect(await refusalOf(balancer.endpoint)).toMatch(/may be a load balancer.* an endpoint for each member/);
    const plan = await said(`synod standby create b --hosts db1 --from ${targets.join()} --auto-compaction 1h`, 2);
    expect(plan).not.toMatch(/load balancer|never compacted|larger requests/);
  });

  it.for(RELEASES)(
    'follows etcd %s with short-lived JWTs and high request limits, and can be promoted',
    async (release, { onTestFinished }) => {
      const name = `of-${release.replace('.', '-')}`;
      writeFileSync(join(site.dir, 'jwt.key'), 'secret');
      writeFileSync(join(site.dir, 'large'), 'x'.repeat(1_900_000));
      const flags = [`--auth-token=jwt,priv-key=${site.dir}/jwt.key,sign-method=HS256,ttl=3s`, '--max-txn-ops=1000'];
      const etcd = await startEtcd({ release, flags });
      onTestFinished(() => etcd.stop());
      const client = new EtcdClient({ endpoint: etcd.endpoint, tls: null });
      await putManyKeys(client, `events/${'x'.repeat(60)}`, 30_000).finally(() => client.close());
      for (const words of [
        'put zone/a 1',
        'put zone/b 1',
        'role add root',
        'user add root:top',
        'user grant-role root root',
        'auth enable',
      ])
        await etcdctlAt(site, [etcd.endpoint])(words);
      const source = etcdctlAt(site, [etcd.endpoint], AS_ROOT);
      const balancer = await startBalancer([etcd.endpoint]);
      onTestFinished(balancer.close);
      const [port = 0, peerPort, clientPort] = await freePorts(3);

      const ports = `--listen-metrics ${port} --peer-port ${peerPort} --client-port ${clientPort}`;
      const options = `--hosts db1 --from ${balancer.endpoint} --user root ${ports} --yes`;
      const plan = await said(`echo top | synod standby create ${name} ${options}`, 0);
      expect(plan).toMatch(/no automatic compaction.* sets max-txn-ops to 1024\..* configure \S+ --auto-compaction 1h/);
      await awaitStatus(site, name, FOLLOWS);
      await until('the end of all connections through the load balancer', () => balancer.open.size === 0);
      balancer.close();

      const ofEtcd = (metric: string) => metricOf(etcd.endpoint, etcd.healthPort, metric);
      const callsOf = (method: string) => ofEtcd(`grpc_server_started_total\\{grpc_method="${method}".*\\}`);
      const watches = await callsOf('Watch');
      await source('user add late:comer');
      const logins = await callsOf('Authenticate');
      await until('the expiry of two tokens', async () => (await callsOf('Authenticate')) >= logins + 3, WAIT_MS);
      const [node = ''] = await endpointsOf(site, name);
      async function awaitCaughtUp() {
        const revision = await ofEtcd(REVISION);
        await until(`revision ${revision}`, async () => (await metricOf(node, port, REVISION)) === revision, WAIT_MS);
      }
      await source('del events/ --prefix');
      const cpuSeconds = await ofEtcd('process_cpu_seconds_total');
      await site.succeeds(`printf '\\ndel zone/ --from-key\\nput zone/a 2\\n\\n\\n' | ${source.line} txn`);
      await awaitCaughtUp();
      expect((await ofEtcd('process_cpu_seconds_total')) - cpuSeconds).toBeLessThan(3);
      expect(await callsOf('Watch')).toBe(watches);

      await etcd.kill();
      flags.push(`--max-request-bytes=${3 << 20}`);
      etcd.start();
      await until('etcd', () => source('put config small'), WAIT_MS);
      await awaitCaughtUp();
      await awaitStatus(site, name, FOLLOWS);
      await site.succeeds(`${source.line} put config < large`);
      await source('put config small');
      expect(await said(`synod standby promote ${name} --confirm ${name}`, 0)).toMatch(
        /no write was lost.* max-request-bytes to 4MiB/,
      );
      const { endpoints, tls } = await site.useAccess(`synod cluster access ${name}`);
      const successor = etcdctlAt(site, endpoints, `--cacert ${tls.ca} --cert ${tls.cert} --key ${tls.key} ${AS_ROOT}`);
      expect(await contentsOf(successor)).toBe(await contentsOf(source));
      await site.succeeds(`${successor.line} put config < large`);
      const puts = `seq 1000 | sed 's/.*/put & 1/'`;
      expect(await site.succeeds(`(echo; ${puts}; echo; echo) | ${successor.line} txn`)).toContain('SUCCESS');
      const configs = site.homes.flatMap((home) => globSync(join(home, '.synod/nodes/*/config.json')));
      const settings = configs.map((path) => readFileSync(path, 'utf8')).join();
      expect([settings.includes('maxTxnOps'), settings.includes('autoCompaction')]).toEqual([true, false]);
    },
  );
});

if (!hasEtcd || !hasEtcdctl) it('skipped: needs etcd and etcdctl', ({ skip }) => skip());
