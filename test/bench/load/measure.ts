/** Runs one measurement of the Go program, and stops or starts nodes when it asks. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { atRest, type BenchCluster, type BenchNode, caughtUp, endpointOf, leaderOf } from '../node/clusters.ts';
import { LOAD_PROGRAM, loadArguments } from './program.ts';

const DEADLINE_MS = 120_000;
const MAX_REST_MS = 60_000;

export const figuresSchema = z.record(z.string(), z.number());
export type Figures = z.infer<typeof figuresSchema>;

/** What a workload may `ask` for. */
const requests: Readonly<Record<string, (node: BenchNode, cluster: BenchCluster) => Promise<unknown>>> = {
  rest: (_, { nodes }) => atRest(nodes, MAX_REST_MS),
  kill: (node) => node.kill(),
  pause: async (node) => process.kill(node.pid(), 'SIGSTOP'),
  resume: (node, cluster) => {
    process.kill(node.pid(), 'SIGCONT');
    return caughtUp(cluster, node, DEADLINE_MS);
  },
  start: (node, cluster) => {
    node.start();
    return caughtUp(cluster, node, DEADLINE_MS);
  },
};

export async function measureLoad(cluster: BenchCluster, workload: string, count: number): Promise<Figures> {
  const leader = await leaderOf(cluster);
  assert(leader.clientFiles, `${cluster.name} was started without TLS for clients`);
  const nodes = [leader, ...cluster.nodes.filter((node) => node !== leader)];
  const access = { endpoints: nodes.map(endpointOf), tls: leader.clientFiles };
  const child = spawn(LOAD_PROGRAM, loadArguments(access, workload, count), {
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout: DEADLINE_MS,
    // The client shares its cores with the nodes, so it should collect garbage rarely.
    env: { ...process.env, GOGC: '400' },
  });
  const stop = () => child.kill();
  process.once('exit', stop);
  // The exit status below explains a closed pipe.
  child.stdin.on('error', stop);
  const closed = once(child, 'close');
  try {
    for await (const line of createInterface(child.stdout)) {
      const [word = '', at] = line.split(' ');
      const request = requests[word];
      if (request === undefined) return figuresSchema.parse(JSON.parse(line));
      await request(nodes[Number(at)] as BenchNode, cluster);
      child.stdin.write('done\n');
    }
    const [code, signal] = await closed;
    throw new Error(
      child.killed ? `no result within ${DEADLINE_MS / 1000} s` : `the client ended with ${code ?? signal}`,
    );
  } finally {
    stop();
    process.off('exit', stop);
    await closed;
  }
}
