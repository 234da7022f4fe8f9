/** Three nodes that the engine installs over SSH on local lab hosts, with default settings, and then keeps monitoring. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { hostLayout } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  buildResources,
  type Client,
  cleanUp,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
} from '../../fixtures/engine/engine-under-test.ts';
import { type BenchCluster, type BenchNode, refuseMemory } from '../node/clusters.ts';

/** `bundle`: the node program of another commit. */
export async function startProvisionedCluster(name: string, bundle?: string): Promise<BenchCluster> {
  await using cleanup = new AsyncDisposableStack();
  const stateDir = cleanup.adopt(makeStateDir(), cleanUp);
  refuseMemory(stateDir);
  const resources = await buildResources(join(stateDir, 'dist'));
  const { client, engine } = await startEngine(stateDir, { ...resources, ...(bundle && { nodeBundlePath: bundle }) });
  cleanup.defer(() => engine.close());
  await succeeded(client, (await client.lab.up({ hosts: 3 })).operationId);
  const hostIds = (await client.fleet.get()).hosts.map(({ hostId }) => hostId);
  const created = await client.clusters.create({ name: 'bench', hostIds, peerPort: null, clientPort: null });
  await succeeded(client, created.operationId);
  const nodes = await nodesOf(client, created.clusterId);
  const subscription = new AbortController();
  const following = followFleet(client, subscription.signal);
  cleanup.defer(() => {
    subscription.abort();
    return following;
  });
  const owned = cleanup.move();
  return { name, nodes, transfer: unsupported, close: () => owned.disposeAsync() };
}

/** Reads the stream that an open console reads. */
async function followFleet(client: Client, signal: AbortSignal): Promise<void> {
  try {
    for await (const change of await client.fleet.changes(undefined, { signal })) JSON.stringify(change);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

async function nodesOf(client: Client, clusterId: string): Promise<BenchNode[]> {
  const { tls } = await client.clusters.access({ clusterId });
  const { hosts } = await client.lab.status();
  const fleet = await snapshotWhere(
    client,
    ({ clusters }) => clusters[0]?.nodes.every(({ sample }) => sample) === true,
  );
  return fleet.clusters
    .flatMap(({ nodes }) => nodes)
    .map(({ name, nodeId, address, clientPort, sample }) => {
      const host = hosts.find((one) => one.address === address);
      assert(host && sample);
      return {
        name,
        address,
        clientPort,
        clientFiles: tls,
        dir: join(host.home, hostLayout.nodeDir(nodeId)),
        pid: () => Promise.resolve(sample.pid),
        hasEnded: unsupported,
        start: unsupported,
        kill: unsupported,
      };
    });
}

function unsupported(): never {
  throw new Error('The benchmark does not control the processes of a provisioned cluster.');
}
