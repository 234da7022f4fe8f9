/** Closed loops of callers: operations a second, latency, and CPU per operation of each role and of the client. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type BenchCluster, type BenchNode, leaderOf, revisionAt, statusOf } from './clusters.ts';
import type { Sample } from './figures.ts';
import type { LoadClient } from './load-client.ts';
import type { LoadResult } from './load-messages.ts';
import { cpuMsOf } from './process-usage.ts';
import type { Workload, WorkloadKind } from './workload.ts';

/**
 * Where callers connect. `leader` is the headline: no request takes a detour, so it compares the two programs and not the
 * placement of clients (etcd's own published benchmarks do so too). `all` is what etcd's Go client does with three endpoints.
 */
export type Target = 'leader' | 'all';

export interface Scenario {
  readonly kind: WorkloadKind;
  readonly callers: number;
  readonly target: Target;
}

export interface ThroughputOptions {
  readonly rounds: number;
  readonly seconds: number;
  readonly valueBytes: number;
  readonly keys: number;
}

const WARM_UP_MS = 700;
/** At rest a node takes less than this share of a core on average, with its probes of the others. */
const REST_LOAD = 0.075;
const REST_LOOK_MS = 500;
const REST_DEADLINE_MS = 60_000;
const names: Record<WorkloadKind, string> = {
  put: 'puts',
  linearizableRead: 'linearizable reads',
  serializableRead: 'serializable reads',
  mixed: 'mixed, 80 % reads',
};

export interface Bench {
  /** The Go client loads all clusters at once, and not in turn. */
  readonly isTogether?: boolean;
  readonly clusters: readonly BenchCluster[];
  readonly client: LoadClient;
  readonly progress: (line: string) => void;
}

/** Callers of both kinds of call before anything is measured, so that compilers have seen what is to come. */
const FIRST_WARM_UP = [64, 1, 64, 1];

/** Writes every key once, so that reads find something. */
export async function fill({ client }: Bench, cluster: BenchCluster, workload: Workload): Promise<void> {
  const leader = await leaderOf(cluster);
  const job = { ports: [leader.clientPort], callers: 256, workload, seed: 1, warmUpMs: 0, measureMs: 600_000 };
  const { putsAcknowledged } = await client.load({ ...job, total: workload.keys });
  if (putsAcknowledged !== workload.keys)
    throw new Error(`only ${putsAcknowledged} of ${workload.keys} keys were written`);
}

export async function warmUp(bench: Bench, cluster: BenchCluster, options: ThroughputOptions): Promise<void> {
  const { valueBytes, keys, seconds } = options;
  await fill(bench, cluster, { kind: 'put', valueBytes, keys });
  const job = { workload: { kind: 'mixed', valueBytes, keys }, seed: 1, total: null, warmUpMs: 0 } as const;
  const ports = cluster.nodes.map((node) => node.clientPort);
  for (const callers of FIRST_WARM_UP) await bench.client.load({ ...job, callers, ports, measureMs: seconds * 1000 });
}

/** Every round goes through all scenarios, and through the clusters turn about: only one is under load at a time. */
export async function measureThroughput(
  bench: Bench,
  scenarios: readonly Scenario[],
  options: ThroughputOptions,
): Promise<Sample[]> {
  const samples: Sample[] = [];
  for (const cluster of bench.clusters) await warmUp(bench, cluster, options);
  for (let round = 0; round < options.rounds; round++)
    for (const [index, scenario] of scenarios.entries()) {
      const inTurn = (round + index) % 2 === 0 ? bench.clusters : bench.clusters.toReversed();
      for (const cluster of inTurn) {
        await atRest(bench.clusters);
        samples.push(...(await measureOnce(bench, cluster, { ...options, scenario, round })));
      }
    }
  return samples;
}

/** Waits until no cluster has anything left to do of the load before, such as a snapshot: it would slow both down. */
export async function atRest(clusters: readonly BenchCluster[]): Promise<void> {
  const pids = await Promise.all(clusters.flatMap(({ nodes }) => nodes.map((node) => node.pid())));
  const usedMs = () => pids.reduce((total, pid) => total + cpuMsOf(pid), 0);
  const deadlineMs = performance.now() + REST_DEADLINE_MS;
  for (let before = usedMs(); performance.now() < deadlineMs; before = usedMs()) {
    await sleep(REST_LOOK_MS);
    if (usedMs() - before < REST_LOOK_MS * REST_LOAD * pids.length) return;
  }
}

export async function measureOnce(
  bench: Bench,
  cluster: BenchCluster,
  options: ThroughputOptions & { readonly scenario: Scenario; readonly round: number },
): Promise<Sample[]> {
  const { kind, callers, target } = options.scenario;
  const leader = await leaderOf(cluster);
  const nodes = target === 'leader' ? [leader] : cluster.nodes;
  const cpu = new Map(
    await Promise.all(cluster.nodes.map(async (node) => [node, new CpuClock(await node.pid())] as const)),
  );
  const termBefore = (await statusOf(leader)).raftTerm;
  const revisionBefore = await revisionAt(leader);
  const { valueBytes, keys } = options;
  const job = {
    ports: nodes.map((node) => node.clientPort),
    callers,
    workload: { kind, valueBytes, keys },
    total: null,
  };
  const result = await bench.client.load(
    { ...job, seed: options.round + 1, warmUpMs: WARM_UP_MS, measureMs: options.seconds * 1000 },
    () => cpu.forEach((clock) => clock.mark()),
  );
  const leaderAfter = await leaderOf(cluster);
  const written = (await revisionAt(leaderAfter)) - revisionBefore;
  checkWritten(written, result);
  const scenario = `${names[kind]}, ${callers} callers${target === 'all' ? ', all nodes' : ''}`;
  const elections = (await statusOf(leaderAfter)).raftTerm === termBefore ? 0 : 1;
  const figures = figuresOf(result, { leader, cpu, elections });
  bench.progress(`${scenario}: ${cluster.name}: ${Math.round(figures['operations a second'])}/s`);
  return Object.entries(figures).map(([figure, value]) => ({ scenario, figure, cluster: cluster.name, value }));
}

/** A put raises the revision by one, so the revision tells whether what was acknowledged is there. */
function checkWritten(written: number, { putsAcknowledged, putsUnknown }: LoadResult): void {
  if (written < putsAcknowledged || written > putsAcknowledged + putsUnknown)
    throw new Error(`${putsAcknowledged} puts were acknowledged (${putsUnknown} unknown) but ${written} were done`);
}

function figuresOf(
  result: LoadResult,
  { leader, cpu, elections }: { leader: BenchNode; cpu: ReadonlyMap<BenchNode, CpuClock>; elections: number },
) {
  const perOperation = (ms: number) => (ms * 1000) / Math.max(1, result.operations);
  const leaderMs = cpu.get(leader)?.usedMs ?? 0;
  const allMs = [...cpu.values()].reduce((total, clock) => total + clock.usedMs, 0);
  return {
    'operations a second': (result.operations * 1000) / result.elapsedMs,
    'p50 ms': result.p50Ms,
    'p99 ms': result.p99Ms,
    'leader CPU µs/op': perOperation(leaderMs),
    'a follower CPU µs/op': perOperation((allMs - leaderMs) / Math.max(1, cpu.size - 1)),
    'client CPU µs/op': perOperation(result.clientCpuMs),
    'all nodes CPU µs/op': perOperation(allMs),
    errors: result.errors,
    // Then what is called the leader's was not the leader's all the time.
    'leader changed': elections,
  };
}

class CpuClock {
  readonly #pid: number;
  #marks: number[] = [];

  constructor(pid: number) {
    this.#pid = pid;
  }

  mark(): void {
    this.#marks.push(cpuMsOf(this.#pid));
  }

  /** Between the first and the last mark. */
  get usedMs(): number {
    return (this.#marks.at(-1) ?? 0) - (this.#marks[0] ?? 0);
  }
}
