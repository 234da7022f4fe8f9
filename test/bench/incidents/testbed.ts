/** Three hosts of the lab with a cluster under systemd, and a console that can be closed. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Writer } from '../../../electron/cli/demo/writer.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { EtcdClient } from '../../../electron/engine/etcd/client.ts';
import {
  type Client,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
  succeeded,
} from '../../engine/engine-under-test.ts';
import { until } from '../../fixtures/until.ts';
import { addLabHost, buildLightResources } from '../../hosts/lab-fleet.ts';
import type { LabHost } from '../../lab/host.ts';
import type { Lab } from '../../lab/lab.ts';

export const PEER_PORT = 7380;
/** In a host: holds the seconds that are added to the wall clock of the node's process. */
export const CLOCK_FILE = '/etc/node-clock';
const OWN_CLOCK = `[Service]
Environment=LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1 DONT_FAKE_MONOTONIC=1 FAKETIME_CACHE_DURATION=1 FAKETIME_TIMESTAMP_FILE=${CLOCK_FILE}`;

export interface TestbedNode {
  readonly nodeId: string;
  readonly name: string;
  readonly unit: string;
  readonly host: LabHost;
  readonly connect: () => EtcdClient;
}

export class Testbed {
  readonly lab: Lab;
  clusterId = '';
  nodes: TestbedNode[] = [];
  readonly #stateDir = makeStateDir();
  readonly #resources: Promise<EngineResources> = buildLightResources(join(this.#stateDir, 'dist'));
  #under: EngineUnderTest | null = null;

  constructor(lab: Lab) {
    this.lab = lab;
  }

  /** Opens the console if it is closed. */
  async console(): Promise<Client> {
    this.#under ??= await startEngine(this.#stateDir, await this.#resources);
    return this.#under.client;
  }

  async closeConsole(): Promise<void> {
    await this.#under?.engine.close();
    this.#under = null;
  }

  async provision(): Promise<void> {
    const client = await this.console();
    const { hosts } = this.lab;
    const hostIds = await Promise.all(hosts.map((host) => addLabHost(client, host, { name: host.name, user: 'root' })));
    const dataFolders = Object.fromEntries(hostIds.map((hostId) => [hostId, '/srv/data']));
    const { clusterId, operationId } = await client.clusters.create({
      name: 'bench',
      hostIds,
      place: 'system',
      dataFolders,
      peerPort: PEER_PORT,
      clientPort: null,
    });
    await succeeded(client, operationId);
    this.clusterId = clusterId;
    const { endpoints, tls: paths } = await client.clusters.access({ clusterId });
    const read = (path = '') => readFileSync(path, 'utf8');
    const tls = { ca: read(paths?.ca), cert: read(paths?.cert), key: read(paths?.key) };
    this.nodes = ((await client.fleet.get()).clusters[0]?.nodes ?? []).map(({ nodeId, name, hostId }, at) => ({
      nodeId,
      name,
      unit: `synod-${nodeId}.service`,
      host: hosts[hostIds.indexOf(hostId)] as LabHost,
      connect: () => new EtcdClient({ endpoint: endpoints[at] ?? '', tls }),
    }));
    await Promise.all(this.nodes.map(giveOwnClock));
  }

  /** Waits until all nodes hear each other and are level. Returns the leader. */
  async whole(): Promise<TestbedNode> {
    const client = await this.console();
    const since = Date.now();
    const leader = async () => {
      const [cluster] = (await client.fleet.get()).clusters;
      const samples =
        cluster?.nodes.map(({ sample, observedAtUnixMs }) => ((observedAtUnixMs ?? 0) > since ? sample : null)) ?? [];
      const isWell = samples.every(
        (one) =>
          one?.votes &&
          one.behind === null &&
          one.peers.every(({ heardMsAgo }) => heardMsAgo !== null && heardMsAgo < 150),
      );
      return isWell && this.nodes.find((_, at) => samples[at]?.role === 'leader');
    };
    return until('the cluster is whole', leader, 90_000);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.closeConsole();
    rmSync(this.#stateDir, { recursive: true, force: true });
  }
}

async function giveOwnClock({ host, unit }: TestbedNode): Promise<void> {
  const folder = `/etc/systemd/system/${unit}.d`;
  await host.root(`set -e; echo +0 > ${CLOCK_FILE}; mkdir ${folder}; echo '${OWN_CLOCK}' > ${folder}/clock.conf
    sync ${CLOCK_FILE} ${folder}/clock.conf ${folder}; systemctl daemon-reload; systemctl restart ${unit}`);
}

/** Each writer changes a key of its own through this node. Returns the function that ends the load. */
export function startLoad(
  node: TestbedNode,
  { writers, restMs, valueBytes }: { readonly writers: number; readonly restMs: number; readonly valueBytes: number },
): () => Promise<void> {
  const client = node.connect();
  const value = 'v'.repeat(valueBytes);
  const writer = new Writer([client], { pauseMs: restMs, entryOf: (worker) => [`load/${worker}`, value] });
  writer.start(writers);
  return async () => {
    const stopped = writer.stop();
    client.close();
    await stopped;
  };
}
