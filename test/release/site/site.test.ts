/** Sets up a site with the files and commands of its page in the manual. etcdctl checks it through HAProxy. */
import { existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DrillReport } from '../../../electron/contract/drills/drills.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { until } from '../../fixtures/until.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { DataCentre, ETCDCTL, HAPROXY } from './data-centre.ts';

const missing = [HAPROXY, ETCDCTL, '/usr/bin/openssl'].find((path) => !existsSync(path));
const obstacle = labObstacle() ?? (missing === undefined ? null : `${missing} is missing`);
const NODES = ['node-1', 'node-2', 'node-3', 'node-4', 'node-5'];
const PAUSE_MS = 150;

describe.skipIf(obstacle !== null)(`a site behind an SSH bastion (skipped: ${obstacle})`, { timeout: 400_000 }, () => {
  let site: DataCentre;
  const followed: string[] = [];
  const follow = (heading: string) => {
    followed.push(heading);
    return site.follow(heading);
  };
  const json = async <T>(words: string) => JSON.parse(await site.run(`synod --json ${words}`)) as T;
  const view = async () => (await json<{ clusters: [ClusterView] }>('status')).clusters[0];
  /** The page's call of etcdctl, with other words. */
  const etcdctl = (words: string) =>
    site
      .linesOf('Connect a client')
      .join()
      .replace(/put .*/, words);

  beforeAll(() => (site = new DataCentre()).open(), 15 * 60_000);
  afterAll(() => site.close(), 120_000);

  it('gets its cluster from an Ansible inventory, an intermediate CA and a cluster file', async () => {
    await follow('Import the hosts');
    await follow('Import the intermediate CA');
    const [applied, status] = await follow('Create the cluster');
    expect(applied).toContain('orders matches the file.');
    expect(status).toMatch(/survival: .*rack/);
    const { nodes } = await view();
    expect(nodes.map(({ labels }) => labels?.['rack'])).toEqual(['r1', 'r1', 'r2', 'r2', 'r3']);
    for (const { address } of nodes) expect(address).toMatch(/^10\.79\./);
  });

  it("serves a client that trusts only the company's root, under the balancer's name and no other", async () => {
    await follow('Configure the load balancer');
    const { tls } = await json<{ tls: { cert: string; key: string } }>('cluster access orders');
    Object.assign(site.env, { ETCDCTL_CERT: tls.cert, ETCDCTL_KEY: tls.key });
    await until('the balancer passes calls on', () => site.run(etcdctl('get greeting')));
    expect(await follow('Connect a client')).toEqual(['OK\n']);
    // etcdctl does not say why it gives up, and openssl does.
    const misnamed = `${etcdctl('get greeting').replace('etcd.example', 'other.example')} --command-timeout 500ms`;
    await expect(site.run(misnamed)).rejects.toThrow('deadline exceeded');
    const handshake = `openssl s_client -connect ${site.balancer.address}:2379 -CAfile root.pem -verify_return_error`;
    await expect(site.run(`${handshake} -verify_hostname other.example.com`)).rejects.toThrow('hostname mismatch');
  });

  it('has its cluster read, backed up and health-checked through SSH', async () => {
    const [value] = await follow('Read and back up');
    expect(value).toContain('hello');
    await site.run('synod lease list && synod auth status');
    const relayed = async () => (await view()).clients?.paths.filter(({ isThroughSsh }) => isThroughSsh) ?? [];
    await until('all ports answer', async () => (await relayed()).filter(({ state }) => state === 'ok').length === 5);
  });

  it('loses no acknowledged write while a fault drill isolates a rack', async () => {
    const acknowledged: string[] = [];
    const stop = new AbortController();
    const write = async () => {
      for (let count = 0; !stop.signal.aborted; count++) {
        const put = site.run(etcdctl(`put load/${count} ${count} --command-timeout 2s`));
        // A put that fails may or may not have been made.
        await put.then(() => acknowledged.push(`load/${count}\n${count}\n`)).catch(() => null);
        await pause(PAUSE_MS);
      }
    };
    const moreWrites = (before = acknowledged.length) => until('writes', () => acknowledged.length > before + 2);
    const writing = write();
    try {
      await moreWrites();
      const [printed] = await follow('Cut off a rack');
      expect(printed).toContain('The clients connected through SSH to node-1');
      await moreWrites();
    } finally {
      stop.abort();
      await writing;
    }
    const stored = await until('the keys are read', () => site.run(etcdctl('get --prefix load/')));
    expect(acknowledged.filter((entry) => !stored.includes(entry))).toEqual([]);

    const { reports } = await json<{ reports: [DrillReport] }>('drill report');
    const { report } = await json<{ report: DrillReport }>(`drill report ${reports[0].operationId}`);
    expect(report).toMatchObject({ verdict: 'pass', figures: { lostWrites: 0, linearizable: true } });
    expect(report.clientWays).toEqual(NODES.map((node) => ({ node, way: 'ssh' })));
    expect(report.faults.map(({ title }) => title)).toEqual([expect.stringContaining('node-1 and node-2')]);
  });

  it('is unchanged when the same declarative cluster file is applied again', async () => {
    const processes = async () => (await view()).nodes.map(({ service }) => service?.pid);
    const before = await processes();
    const [printed] = await follow('Apply the file again');
    expect(printed).toMatch(/nothing to do/i);
    expect(await processes()).toEqual(before.map(Number));
    expect(followed).toEqual(site.headings);
  });
});
