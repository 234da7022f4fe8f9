/** The default quota keeps hosts with memory limits working, however a client fills it. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
} from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { NodeView } from '../../../electron/contract/model/model.ts';
import { clusterQuotaOf } from '../../../electron/shared/node-figures.ts';
import { copyClientFiles } from '../../fixtures/engine/client-files.ts';
import {
  type EngineUnderTest,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
} from '../../fixtures/engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { KvClient } from '../../fixtures/kv-client.ts';
import { until } from '../../fixtures/until.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();
const MIB = 2 ** 20;
const LIMITS_MIB = [1536, 1536, 768, 320];
const VALUE = 'x'.repeat(MIB / 2);

describe.skipIf(obstacle !== null)(`hosts with memory limits (skipped: ${obstacle})`, { timeout: 400_000 }, () => {
  const stateDir = makeStateDir();
  const hostIds: string[] = [];
  let lab: Lab;
  let under: EngineUnderTest;
  let clusterId: string;

  const nodes = async () => (await under.client.fleet.get()).clusters[0]?.nodes ?? [];
  const connect = async (at: number) => {
    const { endpoints, ca, cert, key } = await copyClientFiles(under.client, clusterId);
    const client = new KvClient(new URL(endpoints[at] ?? '').host, ca, { certificate: cert, key });
    onTestFinished(() => client.close());
    return client;
  };
  /** Returns the number of MiB that were accepted. */
  const fill = async (client: KvClient, prefix: string) => {
    let count = 0;
    const write = async () => {
      for (;;) await client.put(`${prefix}/${count++}`, VALUE, 30_000);
    };
    await expect(write()).rejects.toThrow('database space exceeded');
    return count / 2;
  };

  beforeAll(async () => {
    lab = await startLab({ hosts: LIMITS_MIB.map(() => ({ systemDiskMiB: 6144 })) });
    under = await startEngine(stateDir, await buildLightResources(join(stateDir, 'dist')));
    for (const [at, host] of lab.hosts.entries()) {
      await host.limits.limitMemory((LIMITS_MIB[at] ?? 0) * MIB);
      hostIds.push(await addLabHost(under.client, host, { name: `db${at + 1}`, user: 'ops' }));
    }
    const request = { name: 'orders', hostIds: hostIds.slice(0, 3), peerPort: null, clientPort: null };
    const created = await runChange(under.client, { kind: 'clusterCreate', ...request });
    await succeeded(under.client, created.operationId);
    ({ clusterId } = created);
  }, 15 * 60_000);
  afterAll(async () => {
    await under.engine.close();
    await lab.down();
    rmSync(stateDir, { recursive: true, force: true });
  });

  it('the node with the least memory determines the storage quota of all nodes, and the status names its host', async () => {
    await snapshotWhere(under.client, ({ clusters }) =>
      (clusters[0]?.nodes ?? []).every(({ sample }) => sample?.store.limitedBy === 3),
    );
    expect(await fill(await connect(0), 'first')).toBeLessThan(0.7 * (768 - 256));
    expect(clusterQuotaOf(await nodes())?.setBy?.hostId).toBe(hostIds[2]);
    expect(await (await connect(2)).get('first/0', { timeoutMs: 20_000 })).toBe(VALUE);
  });

  it('adding a node on a host with too little memory is refused', async () => {
    const node = { hostId: hostIds[3] ?? '', dataFolder: null, peerPort: null, clientPort: null };
    const change = { kind: 'add', clusterId, ...node } as const;
    const { refusals } = await previewChange(under.client, { kind: 'membersChange', change });
    expect(refusals).toEqual([expect.stringContaining('db4 has memory for only 44.8 MiB')]);
  });

  it('a node with little memory catches up without running out of memory after all keys were replaced', async () => {
    const { client } = under;
    const nodeId = (await nodes())[2]?.nodeId ?? '';
    await succeeded(client, (await runChange(client, { kind: 'nodeStop', clusterId, nodeId })).operationId);
    const large = await connect(0);
    for (const prefix of ['second', 'third']) {
      const everything = DeleteRangeRequest.fromPartial({ key: Buffer.alloc(1), rangeEnd: Buffer.alloc(1) });
      const deletion = { request: DeleteRangeRequest, response: DeleteRangeResponse };
      const { header } = await large.call('/etcdserverpb.KV/DeleteRange', deletion, everything, 30_000);
      const compaction = CompactionRequest.fromPartial({ revision: header?.revision ?? 0n, physical: true });
      const compact = { request: CompactionRequest, response: CompactionResponse };
      await large.call('/etcdserverpb.KV/Compact', compact, compaction, 30_000);
      // A snapshot that is being written keeps compacted values in memory, also after the alarm has ended.
      const isEmpty = ({ sample }: NodeView) =>
        sample?.revision === Number(header?.revision) &&
        sample.store.bytes < 50 * MIB &&
        sample.activeAlarms.length === 0;
      await until('room', async () => (await nodes()).slice(0, 2).every(isEmpty), 120_000);
      expect(await fill(large, prefix)).toBeGreaterThan(100);
    }

    await succeeded(client, (await runChange(client, { kind: 'nodeStart', clusterId, nodeId })).operationId);
    const small = await connect(2);
    await until('the catch-up', async () => (await small.get('third/0', { timeoutMs: 5000 })) === VALUE, 120_000);
    const log = await lab.host(3).root('cat /home/ops/.synod/nodes/n-*/log/node.log');
    expect(log).toContain("restarting to load a peer's snapshot");
    expect(log).not.toMatch(/SIGKILL|lack of memory/);
  });
});
