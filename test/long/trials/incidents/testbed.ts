/** Three hosts of the lab with a cluster under systemd, a console that can be closed, and an independent client. */
import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runChange } from '../../../../electron/contract/change-kinds.ts';
import type { ClusterSettings } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import type { EngineResources } from '../../../../electron/engine/engine.ts';
import { EtcdClient } from '../../../../electron/engine/hosts/etcd/client.ts';
import {
  issueCertificate,
  type KeyPair,
  userLeafRequest,
} from '../../../../electron/engine/state/certificates/certificates.ts';
import {
  type Client,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
  succeeded,
} from '../../../fixtures/engine/engine-under-test.ts';
import { until } from '../../../fixtures/until.ts';
import { addLabHost, buildLightResources } from '../../../fixtures/hosts/lab-fleet.ts';
import { run } from '../../../lab/command.ts';
import type { LabHost } from '../../../lab/host.ts';
import { type Lab, startLab } from '../../../lab/lab.ts';
import { Pager } from './pager.ts';
import { Witness } from './witness.ts';

export const PEER_PORT = 7380;
export const CLIENT_PORT = 2379;
export const QUOTA_BYTES = 32 * 2 ** 20;
/** In a host: holds the seconds that are added to the wall clock of the node's process. */
export const CLOCK_FILE = '/etc/node-clock';
const OWN_CLOCK = `[Service]
Environment=LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1 DONT_FAKE_MONOTONIC=1 FAKETIME_CACHE_DURATION=1 FAKETIME_TIMESTAMP_FILE=${CLOCK_FILE}`;

export interface TestbedNode {
  readonly nodeId: string;
  readonly name: string;
  readonly unit: string;
  readonly host: LabHost;
  readonly endpoint: string;
  /** As the application `batch`, so that a limit on a troublemaker does not hit the independent client. */
  readonly connect: () => EtcdClient;
}

export class Testbed {
  readonly lab: Lab;
  readonly pager = new Pager();
  clusterId = '';
  nodes: TestbedNode[] = [];
  readonly stateDir = makeStateDir();
  readonly #resources: Promise<EngineResources> = buildLightResources(join(this.stateDir, 'dist'));
  #under: EngineUnderTest | null = null;
  #witness: Witness | null = null;
  /** The operator's certificate files. */
  access = { ca: '', cert: '', key: '' };
  /** The credentials of `connect`. */
  batchTls = { ca: '', cert: '', key: '' };

  private constructor(lab: Lab) {
    this.lab = lab;
  }

  /** `spareHosts` come last in the lab, and get no node. */
  static async start(settings: ClusterSettings = {}, { spareHosts = 0, hasSlowCables = false } = {}): Promise<Testbed> {
    const host = { dataDiskMiB: 1024, ...(hasSlowCables && ({ cable: 'slow' } as const)) };
    const testbed = new Testbed(await startLab({ hosts: Array.from({ length: 3 + spareHosts }, () => host) }));
    try {
      await testbed.#provision(settings);
      return testbed;
    } catch (error) {
      await testbed.down();
      throw error;
    }
  }

  get witness(): Witness {
    this.#witness ??= new Witness(
      this.nodes.map(({ endpoint }) => endpoint),
      this.access,
    );
    return this.#witness;
  }

  get authority(): KeyPair {
    const { ca } = this.access;
    return { certificate: readFileSync(ca, 'utf8'), key: readFileSync(join(dirname(ca), 'ca.key'), 'utf8') };
  }

  async credentialsOf(application: string): Promise<Testbed['batchTls']> {
    const { certificate: cert, key } = await issueCertificate(this.authority, userLeafRequest(application), Date.now());
    return { ca: this.authority.certificate, cert, key };
  }

  /** Adds the first spare host to the fleet, and returns its name. undefined: there is none. */
  async addSpareHost(): Promise<string | undefined> {
    const host = this.lab.hosts[this.nodes.length];
    if (host) await addLabHost(await this.console(), host, { name: host.name, user: 'root' });
    return host?.name;
  }

  etcdctl(...words: string[]): Promise<string> {
    const { ca, cert, key } = this.access;
    const endpoints = this.nodes.map(({ endpoint }) => endpoint).join();
    const login = ['--endpoints', endpoints, '--cacert', ca, '--cert', cert, '--key', key];
    return run([
      'env',
      'ETCDCTL_API=3',
      'etcdctl',
      ...login,
      '--dial-timeout',
      '30s',
      '--command-timeout',
      '30s',
      ...words,
    ]);
  }

  /** Opens the console if it is closed. */
  async console(): Promise<Client> {
    this.#under ??= await startEngine(this.stateDir, await this.#resources);
    return this.#under.client;
  }

  /** The engine of the console, which is opened if it is closed. */
  async engine(): Promise<EngineUnderTest['engine']> {
    this.#under ??= await startEngine(this.stateDir, await this.#resources);
    return this.#under.engine;
  }

  async closeConsole(): Promise<void> {
    await this.#under?.engine.close();
    this.#under = null;
  }

  async #provision(settings: ClusterSettings): Promise<void> {
    const client = await this.console();
    const hosts = this.lab.hosts.slice(0, 3);
    const hostIds = await Promise.all(hosts.map((host) => addLabHost(client, host, { name: host.name, user: 'root' })));
    const dataFolders = Object.fromEntries(hostIds.map((hostId) => [hostId, '/srv/data']));
    const { clusterId, operationId } = await runChange(client, {
      kind: 'clusterCreate',
      name: 'bench',
      hostIds,
      place: 'system',
      dataFolders,
      peerPort: PEER_PORT,
      clientPort: CLIENT_PORT,
      settings: { quotaBytes: QUOTA_BYTES, autoCompaction: { mode: 'periodic', retentionMs: 60_000 }, ...settings },
    });
    await succeeded(client, operationId);
    this.clusterId = clusterId;
    const { endpoints, tls: paths } = await client.clusters.access({ clusterId });
    this.access = paths ?? this.access;
    this.batchTls = await this.credentialsOf('batch');
    this.nodes = ((await client.fleet.get()).clusters[0]?.nodes ?? []).map(({ nodeId, name, hostId }, at) => ({
      nodeId,
      name,
      unit: `synod-${nodeId}.service`,
      host: hosts[hostIds.indexOf(hostId)] as LabHost,
      endpoint: endpoints[at] ?? '',
      connect: () => new EtcdClient({ endpoint: endpoints[at] ?? '', tls: this.batchTls }),
    }));
    await Promise.all(this.nodes.map(giveOwnClock));
  }

  async connectPager(): Promise<void> {
    const client = await this.console();
    const url = await this.pager.listen(`10.77.${this.lab.subnet}.1`);
    const changes = [{ kind: 'add', receiver: { kind: 'webhook', url } } as const];
    await succeeded(
      client,
      (await runChange(client, { kind: 'alertSettings', clusterId: this.clusterId, changes })).operationId,
    );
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
    return until('the cluster is whole', leader, 60_000);
  }

  async down(): Promise<void> {
    this.#witness?.stop();
    this.pager.close();
    await this.closeConsole();
    await this.lab.down();
    rmSync(this.stateDir, { recursive: true, force: true });
  }
}

async function giveOwnClock({ host, unit }: TestbedNode): Promise<void> {
  const folder = `/etc/systemd/system/${unit}.d`;
  await host.root(`set -e; echo +0 > ${CLOCK_FILE}; mkdir ${folder}; echo '${OWN_CLOCK}' > ${folder}/clock.conf
    sync ${CLOCK_FILE} ${folder}/clock.conf ${folder}; systemctl daemon-reload; systemctl restart ${unit}`);
}
