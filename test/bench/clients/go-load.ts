/** Runs a work of load.go against the clusters, turn about, and measures the CPU time of their nodes meanwhile. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { buildGoProgram } from '../go-program.ts';
import { type BenchCluster, type BenchNode, leaderOf } from '../node/clusters.ts';
import type { Sample } from '../node/figures.ts';
import { cpuMsOf } from '../node/process-usage.ts';
import { atRest, type Bench } from '../node/throughput.ts';

export const LOAD_PROGRAM = join(import.meta.dirname, '../../../node_modules/.cache/bench-load');
const DEADLINE_MS = 300_000;

const resultSchema = z
  .object({ figure: z.number(), operations: z.number(), clientCpuMs: z.number() })
  .catchall(z.number());

/** What a work may `ask` for. */
const requests: Readonly<Record<string, (node: BenchNode, cluster: BenchCluster, pid: number) => Promise<unknown>>> = {
  rest: (_, cluster) => atRest([cluster]),
  kill: (node) => node.kill(),
  pause: async (_node, _cluster, pid) => process.kill(pid, 'SIGSTOP'),
  resume: (_, cluster, pid) => {
    process.kill(pid, 'SIGCONT');
    return leaderOf(cluster, DEADLINE_MS);
  },
  start: (node, cluster) => {
    node.start();
    return leaderOf(cluster, DEADLINE_MS);
  },
};

interface Load {
  readonly work: string;
  readonly count: number;
}

export function buildLoad(): Promise<void> {
  const sources = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.go'));
  return buildGoProgram(
    sources.map((name) => join(import.meta.dirname, name)),
    LOAD_PROGRAM,
  );
}

export async function measureLoad(
  bench: Omit<Bench, 'client'>,
  load: Load & { readonly rounds: number },
): Promise<Sample[]> {
  const samples: Sample[] = [];
  const turns = bench.isTogether ? [bench.clusters] : bench.clusters.map((cluster) => [cluster]);
  const measure = async (cluster: BenchCluster) => {
    const figures = await measureOnce(cluster, load);
    bench.progress(`${load.work}: ${cluster.name}: ${Math.round(figures.figure)}`);
    for (const [figure, value] of Object.entries(figures))
      samples.push({ scenario: load.work, figure, cluster: cluster.name, value });
  };
  for (let round = 0; round < load.rounds; round++)
    for (const clusters of round % 2 === 0 ? turns : turns.toReversed()) {
      await atRest(bench.clusters);
      await Promise.all(clusters.map(measure));
    }
  return samples;
}

async function measureOnce(cluster: BenchCluster, { work, count }: Load) {
  const leader = await leaderOf(cluster);
  const files = leader.clientFiles;
  if (files === null) throw new Error(`${cluster.name} was started without TLS for clients`);
  const nodes = [leader, ...cluster.nodes.filter((node) => node !== leader)];
  const pids = await Promise.all(nodes.map((node) => node.pid()));
  const endpoints = nodes.map(({ address = '127.0.0.1', clientPort }) => `https://${address}:${clientPort}`);
  const child = spawn(LOAD_PROGRAM, [files.ca, files.cert, files.key, work, String(count), ...endpoints], {
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout: DEADLINE_MS,
  });
  const stop = () => child.kill();
  process.once('exit', stop);
  const closed = once(child, 'close').finally(() => process.off('exit', stop));
  const cpuMs = () => pids.map((pid) => (existsSync(`/proc/${pid}`) ? cpuMsOf(pid) : null));
  const lines: { text: string; cpuMs: (number | null)[] }[] = [];
  try {
    for await (const text of createInterface(child.stdout)) {
      const [word = '', at] = text.split(' ');
      const request = requests[word];
      if (request === undefined) lines.push({ text, cpuMs: cpuMs() });
      else
        await request(nodes[Number(at)] as BenchNode, cluster, pids[Number(at)] as number).then(() =>
          child.stdin.write('done\n'),
        );
    }
  } catch (error) {
    stop();
    throw error;
  }
  const [code, signal] = await closed;
  const [begin, end] = lines;
  if (code !== 0 || !begin || !end) throw new Error(`the client of ${cluster.name} ended with ${code ?? signal}`);
  const { operations, clientCpuMs, ...figures } = resultSchema.parse(JSON.parse(end.text));
  // A node that was killed does not count.
  const usedMs = end.cpuMs.reduce<number>((sum, ms, at) => sum + (ms === null ? 0 : ms - (begin.cpuMs[at] ?? 0)), 0);
  return {
    ...figures,
    'all nodes CPU µs/op': (usedMs * 1000) / operations,
    // The client's work is the same for every build, so this cancels most of the machine's changing speed.
    "nodes' CPU ÷ client's": usedMs / clientCpuMs,
    'client CPU µs/op': (clientCpuMs * 1000) / operations,
  };
}
