/**
 * The main job as an operator does it: the launcher, the shipped build with its runtime and timeouts, and three hosts over
 * SSH. The judge is a client with another gRPC implementation, which writes all the time.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { StatusRequest, StatusResponse } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { DemoWriter } from '../../../electron/cli/demo/writer.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { findLabProcesses } from '../../../electron/engine/hosts/lab/lab-processes.ts';
import { root } from '../../fixtures/built.ts';
import { KvClient } from '../../fixtures/kv-client.ts';
import { DEADLINE_MS, until } from '../../fixtures/until.ts';

const WRITES_PER_STEP = 100;

interface ClusterNode {
  readonly name: string;
  readonly client: KvClient;
}

const folder = mkdtempSync(join(tmpdir(), 'job-'));
const stateDir = join(folder, 'state');

/** Rejects unless the command succeeds. */
async function synod<Result>(line: string): Promise<Result> {
  const words = [join(root, 'electron/cli/launch.js'), '--state', stateDir, '--json', ...line.split(' ')];
  return JSON.parse((await promisify(execFile)(process.execPath, words, { cwd: folder })).stdout) as Result;
}

const status = async () => (await synod<{ clusters: [ClusterView] }>('cluster status orders')).clusters[0];

async function connect(): Promise<ClusterNode[]> {
  const { tls } = await synod<{ tls: Record<'ca' | 'cert' | 'key', string> }>('cluster access orders');
  const read = (file: keyof typeof tls) => readFileSync(tls[file], 'utf8');
  return (await status()).nodes.map(({ name, address, clientPort }) => {
    const client = new KvClient(`${address}:${clientPort}`, read('ca'), {
      certificate: read('cert'),
      key: read('key'),
    });
    onTestFinished(() => client.close());
    return { name, client };
  });
}

function leaderAmong(nodes: readonly ClusterNode[]): Promise<ClusterNode> {
  const codecs = { request: StatusRequest, response: StatusResponse };
  return until(`one of ${nodes.map(({ name }) => name).join(', ')} leads`, async () => {
    for (const node of nodes) {
      const { header, leader } = await node.client.call('/etcdserverpb.Maintenance/Status', codecs, {}, DEADLINE_MS);
      if (leader === header?.memberId) return node;
    }
    return null;
  });
}

/** A node's own copy of the keys, after a linearizable read has shown that it is caught up. */
async function keysOf({ name, client }: ClusterNode): Promise<Map<string, string>> {
  await until(`${name} serves`, () => client.get('any').then(() => true));
  return client.all();
}

test('three nodes keep every write through a failover, a partition, a backup and a restore', {
  timeout: 900_000,
}, async () => {
  await synod('lab up --hosts 3');
  await synod('cluster create orders --hosts host-1,host-2,host-3');
  const nodes = await connect();
  expect(nodes).toHaveLength(3);
  const besides = (node: ClusterNode) => nodes.filter((other) => other !== node);
  const writer = new DemoWriter(
    nodes.map(({ client }) => client),
    { pauseMs: 20 },
  ).start(nodes.length);
  onTestFinished(() => writer.stop());
  const writesGoOn = () => writer.progress(WRITES_PER_STEP, DEADLINE_MS);
  await writesGoOn();

  const [successor] = besides(await leaderAmong(nodes)) as [ClusterNode];
  await Promise.all([synod(`failover ${successor.name} --yes`), leaderAmong([successor])]);
  await writesGoOn();

  const isolated = await leaderAmong(nodes);
  await synod(`fault inject --isolate ${isolated.name} --ttl 600 --yes`);
  const { client } = await leaderAmong(besides(isolated));
  await expect(isolated.client.put('minority', 'unacknowledged')).rejects.toThrow(/UNAVAILABLE|DEADLINE_EXCEEDED/);
  await writesGoOn();
  await synod('fault heal');
  await writesGoOn();
  await writer.stop();

  const lostFrom = (keys: Map<string, string>) =>
    [...writer.acknowledged].filter(([key, value]) => keys.get(key) !== value);
  for (const node of nodes) expect(lostFrom(await keysOf(node)), node.name).toEqual([]);

  await synod('cluster backup orders --to orders.backup');
  await until('a write after the backup', () => client.put('late', 'not in the backup').then(() => true));
  await synod('cluster restore orders.backup --into orders --confirm orders');
  for (const node of nodes) {
    const keys = await keysOf(node);
    expect({ lost: lostFrom(keys), late: keys.get('late') }, node.name).toEqual({ lost: [], late: undefined });
  }
  await until('a write after the restore', () => client.put('restored', 'yes').then(() => true));

  await synod('lab down --yes');
  expect(await findLabProcesses(labRootFor(stateDir))).toEqual([]);
});
