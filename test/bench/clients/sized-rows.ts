/** The rows for a store of `--megabytes`: nodes that return, and memory. Objects have 10 kB. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CompactionRequest, DeleteRangeRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { type BenchCluster, type BenchNode, leaderOf, revisionAt, writeThrough } from '../node/clusters.ts';
import type { Sample } from '../node/figures.ts';
import { connectGrpc } from '../node/grpc-connection.ts';
import { levelWithOthers } from '../node/outages.ts';
import { cpuMsOf, residentBytesOf } from '../node/process-usage.ts';
import { atRest, type Bench } from '../node/throughput.ts';
import type { ClientRow, Size } from './rows.ts';

const VALUE_BYTES = 10_000;
const MIB = 2 ** 20;
const ASK_EVERY_MS = 20;
const DEADLINE_MS = 180_000;
/** Memory is read this long after the last request. */
const CALM_MS = 30_000;
/** Time for snapshots and compactions, which may begin late and use too little CPU for `atRest` to see. */
const AFTER_FILL = { ms: 2000, msPerMegabyte: 70 };

type Figures = Record<string, number>;

const objectsOf = ({ megabytes, share }: Size) => Math.ceil((megabytes * 1e6 * share) / VALUE_BYTES);
const filled = new WeakSet<BenchCluster>();

/** Writes every object, and compacts what that replaces. */
async function fill(bench: Bench, { cluster, leader }: { cluster: BenchCluster; leader: BenchNode }, size: Size) {
  const total = objectsOf(size);
  const workload = { kind: 'put', valueBytes: VALUE_BYTES, keys: total } as const;
  const load = { ports: [leader.clientPort], callers: 32, workload, seed: 1, total };
  const { errors } = await bench.client.load({ ...load, warmUpMs: 0, measureMs: 3_600_000 });
  if (errors > total / 100) throw new Error(`${cluster.name} refused ${errors} of ${total} puts`);
  if (filled.has(cluster)) await compact(leader);
  filled.add(cluster);
  await sleep(AFTER_FILL.ms + AFTER_FILL.msPerMegabyte * size.megabytes * size.share);
}

async function fillOnce(bench: Bench, size: Size): Promise<void> {
  for (const cluster of bench.clusters)
    if (!filled.has(cluster)) await fill(bench, { cluster, leader: await leaderOf(cluster, DEADLINE_MS) }, size);
}

async function askLong({ clientPort, clientFiles }: BenchNode, path: string, request: Uint8Array): Promise<void> {
  const connection = await connectGrpc(clientPort, { files: clientFiles });
  await connection.ask(path, request).finally(() => connection.close());
}

async function compact(node: BenchNode): Promise<void> {
  const request = { revision: BigInt(await revisionAt(node)), physical: true };
  await askLong(node, '/etcdserverpb.KV/Compact', CompactionRequest.encode(request).finish());
}

/** Asks at a steady pace, whether or not earlier requests were answered, since one that came too early may hang. */
async function firstAnswer(request: () => Promise<unknown>): Promise<void> {
  const beganMs = performance.now();
  const answer = Promise.withResolvers<boolean>();
  for (let waitedMs = 0; waitedMs < DEADLINE_MS; waitedMs = performance.now() - beganMs) {
    request().then(
      () => answer.resolve(true),
      () => undefined,
    );
    if (await Promise.race([answer.promise, sleep(ASK_EVERY_MS + waitedMs / 100, false)])) return;
  }
  throw new Error(`no answer in ${DEADLINE_MS} ms`);
}

async function timeReturn(nodes: readonly BenchNode[], isBack: () => Promise<unknown>): Promise<Figures> {
  const startedMs = performance.now();
  for (const node of nodes) node.start();
  await isBack();
  const figure = performance.now() - startedMs;
  const pids = await Promise.all(nodes.map((node) => node.pid()));
  return { figure, 'CPU ms of who returns': pids.reduce((sum, pid) => sum + cpuMsOf(pid), 0) };
}

function samplesOf(cluster: BenchCluster, figures: Figures): Sample[] {
  return Object.entries(figures).map(([figure, value]) => ({ scenario: '', figure, cluster: cluster.name, value }));
}

interface Round {
  readonly bench: Bench;
  readonly size: Size;
  readonly cluster: BenchCluster;
  readonly leader: BenchNode;
  readonly follower: BenchNode;
}

function returnRow(name: string, work: string, once: (round: Round) => Promise<Figures>): ClientRow {
  const measure = async (bench: Bench, size: Size) => {
    const samples: Sample[] = [];
    for (let round = 0; round < size.rounds; round++)
      for (const cluster of round % 2 === 0 ? bench.clusters : bench.clusters.toReversed()) {
        const leader = await leaderOf(cluster, DEADLINE_MS);
        const follower = cluster.nodes.find((node) => node !== leader) as BenchNode;
        const figures = await once({ bench, size, cluster, leader, follower });
        await leaderOf(cluster, DEADLINE_MS);
        bench.progress(`${name}: ${cluster.name}: ${Object.values(figures).map(Math.round).join(' ms, CPU ')} ms`);
        samples.push(...samplesOf(cluster, figures));
      }
    return samples;
  };
  return { name, work, unit: 'ms', wanted: 1, clusters: 'sized', figure: 'figure', measure };
}

async function killAtRest({ bench, size }: Round, nodes: readonly BenchNode[]): Promise<void> {
  await fillOnce(bench, size);
  await atRest(bench.clusters);
  await Promise.all(nodes.map((node) => node.kill()));
}

/** Measures each cluster's largest node. */
async function calmResidentMib({ clusters }: Bench): Promise<number[]> {
  await sleep(CALM_MS);
  const pids = await Promise.all(clusters.map(({ nodes }) => Promise.all(nodes.map((node) => node.pid()))));
  return pids.map((some) => Math.max(...some.map((pid) => residentBytesOf(pid))) / MIB);
}

/** Once, whatever `--rounds` says. */
async function measureMemory(bench: Bench, size: Size): Promise<Sample[]> {
  await fillOnce(bench, size);
  await atRest(bench.clusters);
  const full = await calmResidentMib(bench);
  const everything = DeleteRangeRequest.fromPartial({ key: Buffer.of(0), rangeEnd: Buffer.of(0) });
  for (const cluster of bench.clusters) {
    const leader = await leaderOf(cluster);
    await askLong(leader, '/etcdserverpb.KV/DeleteRange', DeleteRangeRequest.encode(everything).finish());
    await writeThrough(leader);
    await compact(leader);
    for (const node of cluster.nodes) await askLong(node, '/etcdserverpb.Maintenance/Defragment', Buffer.of());
  }
  const emptied = await calmResidentMib(bench);
  const dataMib = (objectsOf(size) * VALUE_BYTES) / MIB;
  return bench.clusters.flatMap((cluster, at) => {
    const [before = 0, after = 0] = [full[at], emptied[at]];
    return samplesOf(cluster, {
      'full MiB': before,
      '% of 1.15 times the data plus 100 MiB (aim: 100 or less)': (100 * before) / (1.15 * dataMib + 100),
      'emptied MiB': after,
      '% of the data returned (aim: 50 or more)': (100 * (before - after)) / dataMib,
    });
  });
}

const memory = { unit: 'MiB', wanted: 1, clusters: 'memory', measure: measureMemory };

export const sizedRows: readonly ClientRow[] = [
  returnRow('restart', 'first linearizable read of a killed follower', async (round) => {
    await killAtRest(round, [round.follower]);
    return timeReturn([round.follower], () => firstAnswer(() => revisionAt(round.follower)));
  }),
  returnRow('all-killed', 'first write after all nodes were killed', async (round) => {
    const { nodes } = round.cluster;
    await killAtRest(round, nodes);
    let turn = 0;
    return timeReturn(nodes, () => firstAnswer(() => writeThrough(nodes[turn++ % nodes.length] as BenchNode)));
  }),
  returnRow('rejoin', 'a follower that missed a write of every object is caught up', async (round) => {
    const { bench, size, cluster, follower } = round;
    await follower.kill();
    await fill(bench, round, size);
    await atRest(bench.clusters.map((one) => ({ ...one, nodes: one.nodes.filter((node) => node !== follower) })));
    return timeReturn([follower], () => levelWithOthers(cluster, follower, DEADLINE_MS));
  }),
  { ...memory, name: 'memory', work: 'resident memory of a node', figure: 'full MiB' },
  { ...memory, name: 'emptied', work: 'the same after deletion, compaction and defrag', figure: 'emptied MiB' },
];
