/**
 * The two clusters that are compared: three processes each on loopback, all data in one folder (so on one file system), every
 * write synced before it is answered (neither program is told otherwise), mutual TLS between nodes with certificates of the
 * same authority, clients in the clear unless asked otherwise, and each program's own defaults for everything else. Of etcd only the quota is raised,
 * since a benchmark writes more than its 2 GiB.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  MoveLeaderRequest,
  PutRequest,
  RangeRequest,
  RangeResponse,
  StatusRequest,
  StatusResponse,
} from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import {
  clientApiLeaf,
  createAuthority,
  issue,
  type KeyPair,
  operatorLeaf,
  peerLeaf,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { newClusterSettings } from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { dutiesText } from '../../../cluster-node/shared/contract/services/duties.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { peerEtcd } from '../peer-etcd.ts';
import { type ClientFiles, connectGrpc } from './grpc-connection.ts';
import { PUT, RANGE } from './workload.ts';

const SIZE = 3;
/** Three processes start at once, on a machine that may have much else to do. */
const FIRST_LEADER_MS = 60_000;
const TMPFS_MAGIC = 0x01021994;
const ETCD_QUOTA_BYTES = 16 * 2 ** 30;

export interface BenchNode {
  readonly name: string;
  readonly dir: string;
  /** 127.0.0.1 by default. */
  readonly address?: string;
  readonly clientPort: number;
  /** What a client needs for the port; null: it is in the clear. */
  readonly clientFiles: ClientFiles | null;
  pid(): Promise<number>;
  /** True if the process has exited or was killed. */
  hasEnded(): boolean;
  start(): void;
  /** kill -9; done when the process is gone. */
  kill(): Promise<void>;
}

export interface BenchCluster {
  readonly name: string;
  readonly nodes: readonly BenchNode[];
  /** Hands leadership over; resolves when the program says that it is done. */
  transfer(from: BenchNode, to: BenchNode): Promise<void>;
  close(): Promise<void>;
}

/** Its clients' certificates can be issued by `authority`. */
export type SignedCluster = BenchCluster & { readonly authority: KeyPair };

interface ClusterOptions {
  /** Clients use mutual TLS. */
  readonly hasClientTls?: boolean;
}

interface SynodOptions extends ClusterOptions {
  readonly bundle?: string;
  readonly isRecording?: boolean;
  /** Backups and the log go to a folder. */
  readonly hasStore?: boolean;
}

/** Rejects when the data would not be on a disk. */
export async function startSynodCluster(
  size = SIZE,
  { hasClientTls, bundle, isRecording, hasStore }: SynodOptions = {},
): Promise<SignedCluster> {
  const cluster = await createTestCluster(size);
  refuseMemory(cluster.root);
  for (const node of cluster.nodes) {
    node.editConfig((config) => {
      if (!hasClientTls) (config['tls'] as { client: unknown }).client = null;
      if (isRecording) config['recordChanges'] = true;
      if (hasStore) config['backupEveryMs'] = newClusterSettings.backupEveryMs;
    });
  }
  if (hasStore) giveStore(cluster);
  for (const node of cluster.nodes) node.start(node.configPath, bundle);
  const clientFiles = hasClientTls ? await writeClientFiles(cluster.root, cluster.authority) : null;
  const nodes = cluster.nodes.map((node) => synodNode(node, clientFiles, bundle));
  const transfer = (from: BenchNode, to: BenchNode) => transferSynod(cluster, { from, to });
  return led({ name: 'synod', nodes, authority: cluster.authority, transfer, close: () => cluster.close() });
}

function giveStore({ root, nodes }: TestCluster): void {
  const store = { kind: 'folder', path: join(root, 'store') } as const;
  mkdirSync(store.path);
  const text = dutiesText({ duties: { revision: 1, backups: { store } }, secrets: {} });
  for (const { dir } of nodes) writeFileSync(join(dir, 'duties.json'), text);
}

/** The cluster once it has a leader. One that finds none is ended: nobody else could. */
async function led<Cluster extends BenchCluster>(cluster: Cluster): Promise<Cluster> {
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
  writePair(join(root, 'operator'), await issue(authority, operatorLeaf(), Date.now()));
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
    clientPort: node.member.clientPort,
    hasEnded: () => node.hasEnded,
    pid: () => Promise.resolve(node.pid),
    start: () => node.start(node.configPath, bundle),
    kill: () => node.kill(),
  };
}

async function transferSynod(cluster: TestCluster, { from, to }: { from: BenchNode; to: BenchNode }): Promise<void> {
  const byName = (name: string) => cluster.nodes.find((node) => node.member.name === name) as TestNode;
  const params = { target: byName(to.name).member.memberSlot, timeoutMs: 4000 };
  const { outcome, reason } = await byName(from.name).admin('transferLeadership', params);
  if (outcome !== 'transferred') throw new Error(`the transfer came to ${outcome}: ${reason}`);
}

/** Rejects when the data would not be on a disk. */
export async function startEtcdCluster(
  size = SIZE,
  { hasClientTls, hasPeerTls = true }: ClusterOptions & { readonly hasPeerTls?: boolean } = {},
): Promise<SignedCluster> {
  const root = mkdtempSync(join(tmpdir(), 'synod-bench-etcd-'));
  refuseMemory(root);
  const ports = await freePorts(size * 2);
  const authority = await createAuthority('c-bench001', Date.now());
  writeFileSync(join(root, 'ca.pem'), authority.certificate);
  const clientFiles = hasClientTls ? await writeClientFiles(root, authority) : null;
  const peerUrl = (index: number) => `${hasPeerTls ? 'https' : 'http'}://127.0.0.1:${ports[index * 2]}`;
  const members = Array.from({ length: size }, (_, index) => `etcd-${index + 1}=${peerUrl(index)}`).join(',');
  const nodes: EtcdNode[] = [];
  for (let index = 0; index < size; index++) {
    const name = `etcd-${index + 1}`;
    const dir = join(root, name);
    mkdirSync(dir);
    writePair(join(dir, 'peer'), await issue(authority, peerLeaf(name, '127.0.0.1'), Date.now()));
    writePair(join(dir, 'client'), await issue(authority, clientApiLeaf(name, '127.0.0.1'), Date.now()));
    const data = join(dir, 'data');
    const clientPort = ports[index * 2 + 1] as number;
    const args = etcdArgs({ dir, data, name, clientPort, clientFiles, members, peerUrl: peerUrl(index) });
    nodes.push(new EtcdNode({ name, dir, clientPort, clientFiles, args }));
  }
  for (const node of nodes) node.start();
  const close = async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    rmSync(root, { recursive: true, force: true });
  };
  return led({ name: 'etcd', nodes, authority, transfer: transferEtcd, close });
}

function etcdArgs(of: {
  dir: string;
  data: string;
  name: string;
  clientPort: number;
  clientFiles: ClientFiles | null;
  members: string;
  peerUrl: string;
}): string[] {
  const client = `${of.clientFiles ? 'https' : 'http'}://127.0.0.1:${of.clientPort}`;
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
    '--logger=zap',
    '--log-level=error',
    `--quota-backend-bytes=${ETCD_QUOTA_BYTES}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${of.peerUrl}`,
    `--initial-advertise-peer-urls=${of.peerUrl}`,
    `--initial-cluster=${of.members}`,
    ...(new URL(of.peerUrl).protocol === 'https:' ? peerTls : []),
    ...(of.clientFiles ? [...tls, `--trusted-ca-file=${of.clientFiles.ca}`] : []),
  ];
}

class EtcdNode implements BenchNode {
  readonly name: string;
  readonly dir: string;
  readonly clientPort: number;
  readonly clientFiles: ClientFiles | null;
  readonly #args: readonly string[];
  #process: ChildProcess | null = null;
  #gone: Promise<void> = Promise.resolve();

  constructor(parts: Pick<BenchNode, 'name' | 'dir' | 'clientPort' | 'clientFiles'> & { args: readonly string[] }) {
    this.name = parts.name;
    this.dir = parts.dir;
    this.clientPort = parts.clientPort;
    this.clientFiles = parts.clientFiles;
    this.#args = parts.args;
  }

  start(): void {
    const child = spawn(peerEtcd(), this.#args, { stdio: 'ignore' });
    this.#process = child;
    this.#gone = new Promise((resolve) => child.once('close', () => resolve()));
  }

  pid(): Promise<number> {
    return Promise.resolve(this.#process?.pid ?? 0);
  }

  hasEnded(): boolean {
    return this.#process === null || this.#process.exitCode !== null || this.#process.signalCode !== null;
  }

  async kill(): Promise<void> {
    this.#process?.kill('SIGKILL');
    await this.#gone;
  }
}

async function transferEtcd(from: BenchNode, to: BenchNode): Promise<void> {
  const targetID = (await statusOf(to)).header?.memberId ?? 0n;
  const request = MoveLeaderRequest.encode(MoveLeaderRequest.fromPartial({ targetID })).finish();
  await ask(from, '/etcdserverpb.Maintenance/MoveLeader', request);
}

export function refuseMemory(path: string): void {
  if (statfsSync(path).type === TMPFS_MAGIC)
    throw new Error(`${path} is in memory, where syncing costs nothing. Set TMPDIR to a folder on a disk.`);
}

/** What the node itself says. */
export async function statusOf(node: BenchNode): Promise<StatusResponse> {
  const request = StatusRequest.encode(StatusRequest.fromPartial({})).finish();
  return StatusResponse.decode(await ask(node, '/etcdserverpb.Maintenance/Status', request));
}

/** The revision of the cluster, read linearizably through this node. */
export async function revisionAt(node: BenchNode): Promise<number> {
  const request = RangeRequest.encode(
    RangeRequest.fromPartial({ key: Buffer.from('bench'), countOnly: true }),
  ).finish();
  return Number(RangeResponse.decode(await ask(node, RANGE, request)).header?.revision ?? 0n);
}

/** Resolves when the cluster has acknowledged a small write through this node. */
export async function writeThrough(node: BenchNode): Promise<void> {
  const pair = { key: Buffer.from('bench-probe'), value: Buffer.from('x') };
  await ask(node, PUT, PutRequest.encode(PutRequest.fromPartial(pair)).finish());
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

async function ask(node: BenchNode, path: string, request: Uint8Array): Promise<Buffer> {
  const connection = await connectGrpc(node.clientPort, { host: node.address, files: node.clientFiles });
  const guard = setTimeout(() => connection.close(), 5000);
  try {
    return await connection.ask(path, request);
  } finally {
    clearTimeout(guard);
    connection.close();
  }
}
