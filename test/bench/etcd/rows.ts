/** The rows of the comparison, in the order in which they run. Each finds the data that the earlier ones have left. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Figures, measureLoad } from '../load/measure.ts';
import { measureNeighbours, putFlood } from '../neighbours/suite.ts';
import type { BenchCluster, BenchNode } from '../node/clusters.ts';
import { residentBytesOf, threadCpuMsOf } from '../node/process-usage.ts';

/** `scale` multiplies its size or duration. */
export type Workload = (cluster: BenchCluster, scale: number) => Promise<Figures>;

export interface Row {
  readonly name: string;
  /** Rows with the same workload share one measurement. */
  readonly workload: Workload;
  /** Which of the workload's figures the row shows. */
  readonly figure: string;
  /** A number in braces is multiplied by the scale. */
  readonly description: string;
  readonly isHigherBetter: boolean;
  /** It waits until the nodes have run for 45 s. */
  readonly isIdle?: boolean;
}

export const INITIAL_OBJECTS = 2000;
const CREATED_OBJECTS = 10_000;
const OBJECTS = INITIAL_OBJECTS + CREATED_OBJECTS;
const IDLE_MS = 4000;
const FLOOD_SECONDS = 1.5;

/** A workload of the Go program in ../load. */
function go(name: string, count: number): Workload {
  return (cluster, scale) => measureLoad(cluster, name, Math.ceil(count * scale));
}

/** Waits and the quiet rows keep their length down to half the scale, because they are short already. */
export const quietScaleOf = (scale: number): number => Math.max(scale, Math.min(1, 2 * scale));

function quiet(name: string, count: number): Workload {
  return (cluster, scale) => go(name, count)(cluster, quietScaleOf(scale));
}

function meanResidentMib(nodes: readonly BenchNode[]): number {
  return nodes.reduce((sum, node) => sum + residentBytesOf(node.pid()), 0) / nodes.length / 2 ** 20;
}

const idle: Workload = async ({ nodes }, scale) => {
  const threads = () => nodes.flatMap((node) => [...threadCpuMsOf(node.pid())]);
  const [before, beganMs] = [new Map(threads()), performance.now()];
  await sleep(IDLE_MS * quietScaleOf(scale));
  const cpuMs = threads().reduce((sum, [thread, ms]) => sum + ms - (before.get(thread) ?? 0), 0);
  const seconds = (performance.now() - beganMs) / 1000;
  return { cpuMsPerSecond: cpuMs / seconds / nodes.length, mib: meanResidentMib(nodes) };
};

/** `finishedSnapshots` shows whether the measurement included what it is meant to. */
const snapshot: Workload = async (cluster, scale) => {
  const slots = () => Promise.all(cluster.nodes.flatMap((node) => node.snapshotSlot?.() ?? []));
  const before = await slots();
  const figures = await go('snapshot', 250)(cluster, scale);
  const finishedSnapshots = (await slots()).filter((slot) => slot > Math.max(...before)).length;
  return { ...figures, mib: meanResidentMib(cluster.nodes), ...(before.length > 0 && { finishedSnapshots }) };
};

const flood: Workload = async (cluster, scale) => {
  const figures = await measureNeighbours(cluster, putFlood, Math.max(0.5, FLOOD_SECONDS * scale));
  // A quick refusal must not count as a low latency.
  if (figures['failures'] !== 0) throw new Error(`${figures['failures']} requests of the quiet client failed`);
  return figures;
};

const sparse = quiet('sparse', 36);
const leases = go('leases', 2500);
const kill = go('kill', 40);

type Source = readonly [workload: Workload, figure?: string];

function rate(name: string, [workload, figure = 'perSecond']: Source, description: string): Row {
  return { name, workload, figure, description, isHigherBetter: true };
}

function cost(name: string, [workload, figure = 'ms']: Source, description: string): Row {
  return { name, workload, figure, description, isHigherBetter: false };
}

export const rows: readonly Row[] = [
  { ...cost('idle', [idle, 'cpuMsPerSecond'], 'CPU time of an idle node, ms per second'), isIdle: true },
  { ...cost('idle-memory', [idle, 'mib'], 'resident memory of an idle node, MiB'), isIdle: true },
  cost('sparse', [sparse, 'medianMs'], 'median latency at ten puts per second, ms'),
  cost('sparse-watch', [sparse, 'watchersMs'], 'until watchers on all nodes have such a put, ms'),
  // Synod lengthens its election timeout after delays, so this precedes the rows that overload the machine.
  cost('silence', [go('silence', 40), 'downtimeMs'], 'write downtime after the leader stops responding, ms'),
  cost('busy-8', [quiet('busy-8', 30), 'medianMs'], 'median latency at ten puts per second beside 8 busy loops, ms'),
  cost('busy-40', [quiet('busy-40', 30), 'medianMs'], 'the same beside 40 busy loops, ms'),
  rate('create', [go('create', CREATED_OBJECTS)], '4 kB objects created per second, 64 callers'),
  cost('list', [go('list', OBJECTS)], 'listing {12000} objects in pages of 500, ms'),
  cost('beside-list', [go('beside-list', OBJECTS), 'slowestMs'], 'slowest put beside a list in pages of 10,000, ms'),
  cost('resume', [go('resume', OBJECTS)], 'a watcher reads {12000} past revisions, ms'),
  rate('puts-256', [go('puts-256', 8000)], 'puts per second, 256 callers'),
  rate('puts-64', [go('puts-64', 5000)], 'puts per second, 64 callers'),
  rate('puts-16', [go('puts-16', 2500)], 'puts per second, 16 callers'),
  rate('single', [go('puts-1', 500)], 'puts per second, one caller'),
  rate('reads', [go('reads', 8000)], 'linearizable reads per second, 64 callers'),
  cost(
    'stale-reads',
    [go('stale-reads', 300), 'stale'],
    "serializable reads of {300} that miss another node's last put",
  ),
  rate('fan-out', [go('fan-out', 500)], 'events per second, 1,000 watchers of one prefix'),
  rate('prefixes', [go('prefixes', 3000)], 'puts per second, {3000} watchers of separate prefixes'),
  rate('grant', [leases, 'grantsPerSecond'], 'lease grants per second, 64 callers'),
  rate('renew', [leases, 'renewalsPerSecond'], 'lease renewals per second, 64 callers'),
  cost('quiet', [flood, 'put median ms'], "a quiet client's median put beside 1,000 callers, ms"),
  cost('kill', [kill, 'downtimeMs'], 'write downtime after `kill -9` of the leader, ms'),
  cost('restart', [kill, 'returnMs'], 'that node restarts and catches up, ms'),
  cost('join', [go('join', 2000)], '{2000} clients connect and each put a key with a lease, ms'),
  cost('catch-up', [go('catch-up', 100_000)], 'a node catches up on {100000} puts while 16 callers write, ms'),
  rate('snapshot', [snapshot, 'worstPerSecond'], 'puts per second in the worst 3 s, 64 callers, {250} MB stored'),
  rate('snapshot-median', [snapshot, 'medianPerSecond'], 'the same in the median 3 s'),
  rate('after-burst', [snapshot, 'singleWorstPerSecond'], 'then one caller: puts per second in the worst 2 s'),
  rate('after-burst-median', [snapshot, 'singleMedianPerSecond'], 'the same in the median 2 s'),
  cost('after-burst-slowest', [snapshot, 'singleSlowestMs'], "that caller's slowest put, ms"),
  cost('memory', [snapshot, 'mib'], 'resident memory of a node after that load, MiB'),
  rate('large', [go('large', 32)], '1 MB puts per second, 4 callers'),
  cost('rejoin', [go('rejoin', 600)], 'a node catches up after missing most of {600} MB, ms'),
];
