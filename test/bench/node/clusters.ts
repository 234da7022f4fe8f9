/**
 * The two clusters that are compared: by default three processes each on loopback, all data in one folder (so on one file system), every
 * write synced before it is answered (neither program is told otherwise), mutual TLS between nodes with certificates of the
 * same authority, clients in the clear unless asked otherwise, and each program's own defaults for everything else. etcd gets a larger quota,
 * since a benchmark writes more than its 2 GiB, and the snapshot interval of version 3.6.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { StatusResponse } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
  operatorLeafRequest,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { createTestCluster, LOOPBACK, type TestHost, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { peerEtcd } from '../peer-etcd.ts';
import type { ClientFiles } from '../load/program.ts';
import { cpuMsOf } from './process-usage.ts';

const SIZE = 3;
/** Three processes start at once, on a machine that may have much else to do. */
const FIRST_LEADER_MS = 60_000;
const TMPFS_MAGIC = 0x01021994;
const ETCD_QUOTA_BYTES = 16 * 2 ** 30;
/** A node is at rest while it uses less than this share of a core, and writes no snapshot. */
const REST = { coreShare: 0.08, intervalMs: 200 };
/** Synod may begin a snapshot after a pause of 500 ms. Once one node has written a snapshot, the next may wait for its turn. */
const QUIET_MS = { usual: 600, afterSnapshot: 1600 };
/** A Synod node begins its warm-up within `beginsMs` after its start, and ends it within `endsMs`. */
const WARM_UP = { beginsMs: 6000, endsMs: 30_000 };

export interface BenchNode {
  readonly name: string;
  readonly dir: string;
  readonly address: string;
  readonly clientPort: number;
  /** What a client needs for the port; null: it is in the clear. */
  readonly clientFiles: ClientFiles | null;
  pid(): number;
  /** The slot of its newest snapshot. Only Synod reports it. */
  snapshotSlot?(): Promise<number>;
  /** True if the process has exited or was killed. */
  hasEnded(): boolean;
  start(): void;
  /** kill -9; done when the process is gone. */
  kill(): Promise<void>;
}

export interface BenchCluster {
  readonly name: 'synod' | 'etcd' | 'floor';
  readonly nodes: readonly BenchNode[];
  /** Issues the certificates of its clients. */
  readonly authority: KeyPair;
  close(): Promise<void>;
}

interface ClusterOptions {
  /** Clients use mutual TLS. */
  readonly hasClientTls?: boolean;
  /** Each node gets its own session, and so its own share of the CPUs, as a service does. */
  readonly hasOwnSessions?: boolean;
  /** One for each node. Absent: loopback. */
  readonly hosts?: readonly TestHost[];
}

interface SynodOptions extends ClusterOptions {
  readonly bundle?: string;
  readonly isRecording?: boolean;
}

/** Rejects when the data would not be on a disk. */
export async function startSynodCluster(
  size = SIZE,
  { hasClientTls, hasOwnSessions, hosts, bundle, isRecording }: SynodOptions = {},
): Promise<BenchCluster> {
  const cluster = await createTestCluster(size, {}, hosts);
  refuseMemory(cluster.root);
  for (const node of cluster.nodes) {
    if (hasOwnSessions) node.startsWith = ['setsid', ...node.startsWith];
    node.editConfig((config) => {
      if (!hasClientTls) (config['tls'] as { client: unknown }).client = null;
      if (isRecording) config['recordChanges'] = true;
    });
  }
  for (const node of cluster.nodes) node.start(node.configPath, bundle);
  const clientFiles = hasClientTls ? await writeClientFiles(cluster.root, cluster.authority) : null;
  const nodes = cluster.nodes.map((node) => synodNode(node, clientFiles, bundle));
  return led({ name: 'synod', nodes, authority: cluster.authority, close: () => cluster.close() });
}

/** The cluster once it has a leader. One that finds none is ended: nobody else could. */
async function led(cluster: BenchCluster): Promise<BenchCluster> {
  try {
    await leaderOf(cluster, FIRST_LEADER_MS);
    return cluster;
  } catch (cause) {
    const ended = cluster.nodes.filter((node) => node.hasEnded()).map(({ name }) => name);
    await cluster.close();
    throw ended.length === 0 ? cause : new Error(`ended by themselves: ${ended.join(', ')}`, { cause });
  }
}

export async function writeClientFiles(root: string, authority: KeyPair): Promise<ClientFiles> {
  const files = { ca: join(root, 'ca.pem'), cert: join(root, 'operator.pem'), key: join(root, 'operator.key') };
  writeFileSync(files.ca, authority.certificate);
  writePair(join(root, 'operator'), await issueCertificate(authority, operatorLeafRequest(), Date.now()));
  return files;
}

function writePair(stem: string, { certificate, key }: KeyPair): void {
  writeFileSync(`${stem}.pem`, certificate);
  writeFileSync(`${stem}.key`, key, { mode: 0o600 });
}

function synodNode(node: TestNode, clientFiles: ClientFiles | null, bundle?: string): BenchNode {
  return {
    clientFiles,
    name: node.member.name,
    dir: node.dir,
    address: node.member.address,
    clientPort: node.member.clientPort,
    hasEnded: () => node.hasEnded,
    pid: () => node.pid,
    snapshotSlot: async () => (await node.sample()).snapshotSlot,
    start: () => node.start(node.configPath, bundle),
    kill: () => node.kill(),
  };
}

/** Rejects when the data would not be on a disk. */
export async function startEtcdCluster(
  size = SIZE,
  { hasClientTls, hasOwnSessions = false, hosts = [] }: ClusterOptions = {},
): Promise<BenchCluster> {
  const root = mkdtempSync(join(tmpdir(), 'synod-bench-etcd-'));
  refuseMemory(root);
  const ports = await freePorts(size * 2);
  const authority = await createCertificateAuthority('c-bench001', Date.now());
  writeFileSync(join(root, 'ca.pem'), authority.certificate);
  const clientFiles = hasClientTls ? await writeClientFiles(root, authority) : null;
  const hostOf = (index: number) => hosts[index] ?? LOOPBACK;
  const peerUrl = (index: number) => `https://${hostOf(index).address}:${ports[index * 2]}`;
  const members = Array.from({ length: size }, (_, index) => `etcd-${index + 1}=${peerUrl(index)}`).join(',');
  const nodes: EtcdNode[] = [];
  for (let index = 0; index < size; index++) {
    const name = `etcd-${index + 1}`;
    const dir = join(root, name);
    const { address, startsWith } = hostOf(index);
    mkdirSync(dir);
    writePair(join(dir, 'peer'), await issueCertificate(authority, peerLeafRequest(name, address), Date.now()));
    writePair(join(dir, 'client'), await issueCertificate(authority, clientApiLeafRequest(name, address), Date.now()));
    const data = join(dir, 'data');
    const clientPort = ports[index * 2 + 1] as number;
    const args = etcdArgs({ dir, data, name, address, clientPort, clientFiles, members, peerUrl: peerUrl(index) });
    const command = [...startsWith, peerEtcd(), ...args];
    nodes.push(new EtcdNode({ name, dir, address, clientPort, clientFiles, command, hasOwnSession: hasOwnSessions }));
  }
  for (const node of nodes) node.start();
  const close = async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    rmSync(root, { recursive: true, force: true });
  };
  return led({ name: 'etcd', nodes, authority, close });
}

function etcdArgs(of: {
  dir: string;
  data: string;
  name: string;
  address: string;
  clientPort: number;
  clientFiles: ClientFiles | null;
  members: string;
  peerUrl: string;
}): string[] {
  const client = endpointOf(of);
  const tls = [`--cert-file=${of.dir}/client.pem`, `--key-file=${of.dir}/client.key`, '--client-cert-auth'];
  const peerTls = [
    `--peer-cert-file=${of.dir}/peer.pem`,
    `--peer-key-file=${of.dir}/peer.key`,
    `--peer-trusted-ca-file=${join(of.dir, '../ca.pem')}`,
    '--peer-client-cert-auth',
  ];
  return [
    `--name=${of.name}`,
    `--data-dir=${of.data}`,
    '--snapshot-count=10000',
    '--logger=zap',
    '--log-level=error',
    `--quota-backend-bytes=${ETCD_QUOTA_BYTES}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${of.peerUrl}`,
    `--initial-advertise-peer-urls=${of.peerUrl}`,
    `--initial-cluster=${of.members}`,
    ...peerTls,
    ...(of.clientFiles ? [...tls, `--trusted-ca-file=${of.clientFiles.ca}`] : []),
  ];
}

class EtcdNode implements BenchNode {
  readonly name: string;
  readonly dir: string;
  readonly address: string;
  readonly clientPort: number;
  readonly clientFiles: ClientFiles | null;
  readonly #command: readonly string[];
  readonly #hasOwnSession: boolean;
  #process: ChildProcess | null = null;
  #gone: Promise<void> = Promise.resolve();

  constructor(
    parts: Pick<BenchNode, 'name' | 'dir' | 'address' | 'clientPort' | 'clientFiles'> & {
      command: readonly string[];
      hasOwnSession: boolean;
    },
  ) {
    this.name = parts.name;
    this.dir = parts.dir;
    this.address = parts.address;
    this.clientPort = parts.clientPort;
    this.clientFiles = parts.clientFiles;
    this.#command = parts.command;
    this.#hasOwnSession = parts.hasOwnSession;
  }

  start(): void {
    const [program, ...args] = this.#command as [string, ...string[]];
    const child = spawn(program, args, { stdio: 'ignore', detached: this.#hasOwnSession });
    this.#process = child;
    this.#gone = new Promise((resolve) => child.once('close', () => resolve()));
  }

  pid(): number {
    return this.#process?.pid ?? 0;
  }

  hasEnded(): boolean {
    return this.#process === null || this.#process.exitCode !== null || this.#process.signalCode !== null;
  }

  async kill(): Promise<void> {
    this.#process?.kill('SIGKILL');
    await this.#gone;
  }
}

function refuseMemory(path: string): void {
  if (statfsSync(path).type === TMPFS_MAGIC)
    throw new Error(`${path} is in memory, where syncing costs nothing. Set TMPDIR to a folder on a disk.`);
}

export function endpointOf(node: Pick<BenchNode, 'address' | 'clientPort' | 'clientFiles'>): string {
  return `${node.clientFiles ? 'https' : 'http'}://${node.address}:${node.clientPort}`;
}

function clientOf(node: BenchNode): EtcdClient {
  const read = (path: string) => readFileSync(path, 'utf8');
  const files = node.clientFiles;
  const tls = files && { ca: read(files.ca), cert: read(files.cert), key: read(files.key) };
  return new EtcdClient({ endpoint: endpointOf(node), tls });
}

/** What the node itself says. */
export function statusOf(node: BenchNode): Promise<StatusResponse> {
  const client = clientOf(node);
  return client.status().finally(() => client.close());
}

/** The revision of the cluster, read linearizably through this node. */
export async function revisionAt(node: BenchNode): Promise<number> {
  const client = clientOf(node);
  const { header } = await client.range({ key: Buffer.from('bench'), countOnly: true }).finally(() => client.close());
  return Number(header?.revision);
}

/** The node that says that it leads, once all of `among` agree. */
export function leaderOf(cluster: BenchCluster, deadlineMs = 15_000, among = cluster.nodes): Promise<BenchNode> {
  return until(
    `a leader of ${cluster.name}`,
    async () => {
      const statuses = await Promise.all(among.map((node) => statusOf(node)));
      const leader = statuses[0]?.leader;
      const at = statuses.findIndex((status) => status.header?.memberId === leader);
      return statuses.every((status) => status.leader === leader) && among[at];
    },
    deadlineMs,
  );
}

/** Waits until `node` has applied what the others had applied when this was called. */
export async function caughtUp(cluster: BenchCluster, node: BenchNode, deadlineMs: number): Promise<void> {
  const others = await Promise.all(cluster.nodes.filter((other) => other !== node).map(statusOf));
  const goal = Math.max(...others.map(({ raftAppliedIndex }) => Number(raftAppliedIndex)));
  const client = clientOf(node);
  const isOver = async () => node.hasEnded() || (await client.status()).raftAppliedIndex >= goal;
  await until(`${node.name} to catch up`, isOver, deadlineMs).finally(() => client.close());
  if (node.hasEnded()) throw new Error(`${node.name} ended before it had caught up`);
}

/** Waits for the warm-up of nodes that have just started. `scale` shortens the wait. */
export async function warmedUp({ name, nodes }: BenchCluster, scale = 1): Promise<void> {
  if (name !== 'synod') return;
  await sleep(WARM_UP.beginsMs * scale);
  await atRest(nodes, (WARM_UP.endsMs - WARM_UP.beginsMs) * scale);
}

/** Waits until the running nodes have finished their background work. Returns false if that takes more than `maxMs`. */
export async function atRest(nodes: readonly BenchNode[], maxMs: number): Promise<boolean> {
  const running = nodes.filter((node) => !node.hasEnded());
  const usedMs = () => running.reduce((total, node) => total + cpuMsOf(node.pid()), 0);
  const deadlineMs = performance.now() + maxMs;
  let restsAtMs = performance.now() + QUIET_MS.usual;
  while (performance.now() < Math.min(restsAtMs, deadlineMs)) {
    const before = usedMs();
    await sleep(REST.intervalMs);
    const isWriting = running.some(({ dir }) => existsSync(join(dir, 'data/snapshots/writing.tmp')));
    const isBusy = usedMs() - before > REST.intervalMs * REST.coreShare * running.length;
    if (isWriting || isBusy)
      restsAtMs = Math.max(restsAtMs, performance.now() + QUIET_MS[isWriting ? 'afterSnapshot' : 'usual']);
  }
  return restsAtMs <= performance.now();
}
