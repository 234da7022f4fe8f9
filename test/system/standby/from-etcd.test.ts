/** The manual's commands move a three-member etcd to a standby. etcdctl judges both sides, with the files that it had for etcd. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { root } from '../../fixtures/cli/synod.ts';
import { hasEtcd, hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { WITHOUT_IP_AS_NAME } from '../../fixtures/kv-client.ts';
import { sectionsIn } from '../../fixtures/runbooks/page.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import {
  acceptsWrites,
  AS_ROOT,
  awaitStatus,
  contentsOf,
  endpointsOf,
  type Etcdctl,
  etcdctlAt,
  FOLLOWS,
  metricOf,
  REVISION,
  startSecureEtcd,
  WAIT_MS,
} from './source.ts';

const HOSTS = ['db1', 'db2', 'db3'];
const HELD_LEASE_SECONDS = 3;

describe.runIf(hasEtcd && hasEtcdctl)('a standby cluster that replicates etcd', { timeout: 400_000 }, () => {
  const site = new Site(HOSTS);
  let source: Awaited<ReturnType<typeof startSecureEtcd>>;
  let standby: Etcdctl;
  let nodes: string[] = [];
  let metricsPort = 0;
  let keptLease = '';

  const from = () => source.members[0]?.endpoint ?? '';
  const probe = (path: string) => fetch(`http://${new URL(nodes[0] ?? '').hostname}:${metricsPort}${path}`);
  const revisionOf = async (etcdctl: Etcdctl) => Number(/"revision":(\d+)/.exec(await etcdctl('get a -w json'))?.[1]);

  async function follow(heading: string): Promise<string> {
    const sections = sectionsIn(readFileSync(join(root, 'docs/start/coming-from-etcd.md'), 'utf8'));
    let said = '';
    for (const { line } of sections.find((one) => one.heading === heading)?.commands ?? []) {
      const placed = line.replace('https://etcd1:2379', from()).replace('2381', `${metricsPort}`).replace('…', AS_ROOT);
      const ran = await site.run(placed.replace('\\\n', '').replace('standby create', '$& --yes'));
      expect(ran.code, ran.said).toBe(0);
      said += ran.said;
    }
    return said.replaceAll(/\s+/g, ' ');
  }

  /** Asks the nodes' metrics, so that no console is needed. */
  async function awaitCaughtUp(): Promise<void> {
    const revision = await revisionOf(source.etcdctl);
    const revisions = () => Promise.all(nodes.map((node) => metricOf(node, metricsPort, REVISION)));
    await until(`revision ${revision}`, async () => (await revisions()).includes(revision), WAIT_MS);
  }

  beforeAll(async () => {
    [metricsPort = 0] = await freePorts(1);
    await site.openPlain();
    source = await startSecureEtcd(site, '3.5');
    for (const words of ['put app/a 1', 'put app/b 1', 'put app/a 2', 'del app/b']) await source.etcdctl(words);
  }, 300_000);

  afterAll(async () => {
    await Promise.all(source.members.map((member) => member.stop()));
    await site.close();
  });

  it('is refused with the cause if its source is unsuitable, before anything is installed', async () => {
    const refusal = async (options: string, stdin = '') => {
      const { code, said } = await site.run(
        `echo ${stdin} | synod standby create orders --hosts db1,db2,db3 --yes ${options}`,
      );
      expect(code, said).toBe(1);
      return said.replaceAll(/\s+/g, ' ');
    };
    const [closed] = await freePorts(1);
    const asApp = '--cacert ca.crt --cert app.crt --key app.key';
    expect(await refusal(`--from https://127.0.0.1:${closed} ${AS_ROOT}`)).toMatch(
      /db1 cannot use the source.*refused/,
    );
    expect(await refusal(`--from ${from()} ${asApp}`)).toMatch(/permission denied.*root role/);
    expect(await refusal(`--from ${from()} ${asApp} --user root`, 'wrong')).toContain('invalid user ID or password');
    expect(await refusal(`--from ${from()} --cacert app.crt --cert root.crt --key root.key`)).toMatch(/certificate/);
    await site.succeeds(
      `for n in $(seq 10); do head -c 900000 /dev/zero | tr '\\0' x | ${source.etcdctl.line} put large/$n; done`,
    );
    expect(await refusal(`--from ${from()} ${AS_ROOT} --quota 8MiB`)).toMatch(/The source holds .* but the quota is 8/);
    await source.etcdctl('del large/ --prefix');
    expect(site.homes.flatMap((home) => globSync(join(home, '.synod/nodes/*')))).toEqual([]);
  });

  it('is created without a change to the source, and serves no client', async () => {
    const before = await contentsOf(source.etcdctl);
    expect(await follow('Create a standby')).toMatch(/orders is a standby of 127\S+, \d\.\d s behind/);
    expect(await contentsOf(source.etcdctl)).toBe(before);
    nodes = await endpointsOf(site, 'orders');
    standby = etcdctlAt(site, nodes, AS_ROOT);
    await awaitStatus(site, 'orders', FOLLOWS);
    for (const words of ['get app/a', 'get app/a --consistency s', 'put app/a 3', 'lease grant 5'])
      await expect(standby(`${words} --command-timeout 1s`)).rejects.toThrow('no connection available');
    const codes = await Promise.all(['/readyz', '/health', '/livez'].map(async (path) => (await probe(path)).status));
    expect(codes).toEqual([503, 503, 200]);
    expect(await metricOf(nodes[0] ?? '', metricsPort, 'synod_standby_lag_seconds')).toBeLessThan(10);
    expect(await metricOf(nodes[0] ?? '', metricsPort, 'synod_standby_stopped')).toBe(0);
    const key = readFileSync(join(site.dir, 'root.key'), 'utf8').split('\n')[1] ?? '';
    const stored = globSync(join(site.stateDir, '*.db*')).map((path) => readFileSync(path, 'latin1'));
    expect(stored.filter((text) => text.includes(key))).toEqual([]);
  });

  it('keeps replicating without a console, through failures on both sides', async () => {
    const leader = /node-\d(?=.* leader)/.exec((await site.run('synod status orders')).stdout)?.[0];
    await site.succeeds(`synod node kill ${leader} --yes`);
    await site.closeConsole();
    keptLease = /lease (\w+)/.exec(await source.etcdctl('lease grant 900'))?.[1] ?? '';
    for (const [at, member] of source.members.entries()) {
      await member.kill();
      await until('a write', () => source.etcdctl(`put app/kept${at} ${at} --lease ${keptLease}`), WAIT_MS);
      await site.succeeds(`printf '\\nput t/a${at} 1\\nput t/b 2\\ndel app/a\\n\\n\\n' | ${source.etcdctl.line} txn`);
      await awaitCaughtUp();
      member.start();
      await until('the member', async () => (await fetch(`http://127.0.0.1:${member.healthPort}/health`)).ok, WAIT_MS);
    }
    await source.etcdctl('user add late:comer');
    await source.etcdctl('user grant-role late app');
    await source.etcdctl('compact 4');
    await site.startConsole();
    await site.run(`synod node start ${leader} --yes`);
    await awaitStatus(site, 'orders', FOLLOWS);
  });

  it('takes over with the same contents, history, users and leases', async () => {
    const read = (name: string) => readFileSync(join(site.dir, name));
    const stayer = new Etcd3({
      grpcOptions: WITHOUT_IP_AS_NAME,
      hosts: from(),
      credentials: { rootCertificate: read('ca.crt'), certChain: read('root.crt'), privateKey: read('root.key') },
    });
    const lease = stayer.lease(HELD_LEASE_SECONDS);
    lease.on('lost', () => undefined);
    await lease.put('app/lock').value('stayer').exec();
    await source.etcdctl('put app/last 1');

    expect(await follow('Promote it')).toMatch(
      /serves clients after a pause of \d+ ms, and no write was lost.* Next, stop etcd/,
    );
    expect(await acceptsWrites(source.etcdctl)).toBe(false);
    expect(await contentsOf(standby)).toBe(await contentsOf(source.etcdctl));
    expect(await contentsOf(standby, '--rev 4')).toBe(await contentsOf(source.etcdctl, '--rev 4'));
    await expect(standby('get app/a --rev 3')).rejects.toThrow('compacted');
    expect(await standby(`lease timetolive ${keptLease} --keys`)).toMatch(/TTL\(900s\).*kept0.*kept1.*kept2/);
    expect(await standby('get app/last --user late:comer')).toBe('app/last\n1\n');
    await expect(standby('get t/b --user late:comer')).rejects.toThrow('permission denied');
    expect((await probe('/readyz')).status).toBe(200);

    // A lease without keys measures the time, and leaves the revision alone.
    const timer = /lease (\w+)/.exec(await standby(`lease grant ${3 * HELD_LEASE_SECONDS}`))?.[1];
    await until('the timer', async () => (await standby(`lease timetolive ${timer}`)).includes('expired'), WAIT_MS);
    expect(await standby('get app/lock')).toBe('app/lock\nstayer\n');
    lease.release();
    stayer.close();
    await until('the end of the lock', async () => (await standby('get app/lock')) === '', WAIT_MS);
    expect(await acceptsWrites(standby)).toBe(true);
  });

  it("blocks etcd's writes again after taking over if the blocking alarm is disarmed, until the standby is destroyed", async () => {
    await source.etcdctl('alarm disarm');
    await until('the alarm', async () => (await source.etcdctl('alarm list')).includes('CORRUPT'), WAIT_MS);
    await follow('Before the first write');
    expect(await acceptsWrites(source.etcdctl)).toBe(true);
  });
});

if (!hasEtcd || !hasEtcdctl) it('skipped: needs etcd and etcdctl', ({ skip }) => skip());
