/**
 * `npm run bench -- neighbours`: what a quiet client sees beside a noisy one, on three nodes of Synod and three of etcd.
 * Both clients use etcd's Go client over TLS, each with its own certificate. It exits with 1 if Synod misses a target:
 * the quiet client has no failure and loses no lease, and beside puts at its own nodes, its median put takes at most a fifth of
 * etcd's.
 *
 *   --only ROWS    of puts, puts-at-leader, lists, grants, watches and logins, with commas; all by default
 *   --rounds N, --seconds N   how often each row is measured (3), and how long each time (5)
 *   --alone        without etcd
 *   --json         for machines
 */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { issueCertificate, userLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { buildLoad, LOAD_PROGRAM, loadArguments } from '../load/program.ts';
import {
  atRest,
  type BenchCluster,
  endpointOf,
  leaderOf,
  startEtcdCluster,
  startSynodCluster,
} from '../node/clusters.ts';
import { type Row, rowsOf, type Sample, tableOf } from '../node/figures.ts';
import { parseCount, selectRows } from '../options.ts';
import { peerName } from '../peer-etcd.ts';

const MAX_LATENCY_RATIO = 0.2;
const MAX_REST_MS = 60_000;
/** The noise is in full swing when the quiet client arrives. */
const HEAD_START_MS = 1000;

const WARM_UP_SECONDS = 3;

export const putFlood = { name: 'puts', noisy: 'puts', quiet: 'quiet', atLeader: [] as string[] };
/** Logins come last, because they leave authentication on. */
const scenarios = [
  putFlood,
  { name: 'puts-at-leader', noisy: 'puts', quiet: 'quiet', atLeader: ['noisy'] },
  { name: 'lists', noisy: 'lists', quiet: 'quiet', atLeader: [] },
  { name: 'grants', noisy: 'grants', quiet: 'quiet', atLeader: [] },
  { name: 'watches', noisy: 'watches', quiet: 'quiet', atLeader: ['noisy', 'quiet'] },
  { name: 'logins', noisy: 'logins', quiet: 'quiet-logins', atLeader: ['noisy', 'quiet'] },
];

export async function benchNeighbours(args: readonly string[]): Promise<void> {
  const { chosen, rounds, seconds, alone, json } = parseOptions(args);
  const rows = rowsOf(await measureAll(chosen, { rounds, seconds, alone }));
  const missed = rows.flatMap(missedTarget);
  const peer = alone ? null : peerName();
  const lines = [tableOf(rows), `Medians of ${rounds}${peer ? `, beside ${peer}` : ''}.`, ...missed];
  process.stdout.write(`${json ? JSON.stringify({ peer, rows, missed }) : lines.join('\n')}\n`);
  if (missed.length > 0) process.exitCode = 1;
}

function missedTarget({ scenario, figure, values, ratio }: Row): string[] {
  const isHarmed = (figure === 'failures' || figure === 'lost leases') && values['synod']?.max !== 0;
  const isSlow = scenario === 'puts' && figure === 'put median ms' && (ratio ?? 0) > MAX_LATENCY_RATIO;
  return isHarmed || isSlow ? [`missed: ${scenario}, ${figure}`] : [];
}

interface Run {
  readonly rounds: number;
  readonly seconds: number;
  readonly alone: boolean;
}

async function measureAll(chosen: typeof scenarios, run: Run): Promise<Sample[]> {
  await buildLoad();
  const clusters: BenchCluster[] = [];
  const close = () => Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void close().then(() => process.exit(130)));
  const samples: Sample[] = [];
  try {
    for (const start of run.alone ? [startSynodCluster] : [startSynodCluster, startEtcdCluster])
      clusters.push(await start(3, { hasClientTls: true }));
    // A node that has just started is still compiling its code.
    for (const cluster of clusters) await measureNeighbours(cluster, putFlood, WARM_UP_SECONDS);
    for (const scenario of chosen)
      for (let round = 0; round < run.rounds; round++)
        for (const cluster of round % 2 === 0 ? clusters : clusters.toReversed()) {
          await atRest(
            clusters.flatMap(({ nodes }) => nodes),
            MAX_REST_MS,
          );
          const figures = await measureNeighbours(cluster, scenario, run.seconds);
          process.stderr.write(`${scenario.name}: ${cluster.name}: ${JSON.stringify(figures)}\n`);
          for (const [figure, value] of Object.entries(figures))
            samples.push({ scenario: scenario.name, figure, cluster: cluster.name, value });
        }
  } finally {
    await close();
  }
  return samples;
}

export async function measureNeighbours(cluster: BenchCluster, scenario: (typeof scenarios)[number], seconds: number) {
  using clients = new DisposableStack();
  const leader = await leaderOf(cluster);
  const others = scenario.atLeader.length === 0 ? cluster.nodes : cluster.nodes.filter((node) => node !== leader);
  const start = async (name: 'noisy' | 'quiet') => {
    const { certificate, key } = await issueCertificate(cluster.authority, userLeafRequest(name), Date.now());
    const save = (kind: string, text: string) => {
      const path = join(leader.dir, `../${name}-${kind}.pem`);
      writeFileSync(path, text, { mode: 0o600 });
      return path;
    };
    const tls = {
      ca: save('ca', cluster.authority.certificate),
      cert: save('cert', certificate),
      key: save('key', key),
    };
    const endpoints = (scenario.atLeader.includes(name) ? [leader] : others).map(endpointOf);
    return startRole(name, loadArguments({ endpoints, tls }, `neighbour-${scenario[name]}`), clients);
  };
  const stopNoisy = await start('noisy');
  await sleep(HEAD_START_MS);
  const stopQuiet = await start('quiet');
  await sleep(seconds * 1000);
  return { ...(await stopQuiet()), ...(await stopNoisy()) };
}

/** Returns the function that ends the client and gives its figures. It also ends with this process. */
async function startRole(name: string, args: readonly string[], cleanup: DisposableStack) {
  const child = spawn(LOAD_PROGRAM, args, { stdio: ['pipe', 'pipe', 'inherit'], timeout: 300_000 });
  cleanup.defer(() => void child.kill());
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const nextLine = async () => {
    const line = await lines.next();
    if (line.done) throw new Error(`the ${name} client has failed`);
    return line.value;
  };
  await nextLine();
  return async () => {
    child.stdin.end();
    return z.record(z.string(), z.number()).parse(JSON.parse(await nextLine()));
  };
}

function parseOptions(args: readonly string[]) {
  const text = (value: string) => ({ type: 'string', default: value }) as const;
  const flag = { type: 'boolean', default: false } as const;
  const options = { only: { type: 'string' } as const, rounds: text('3'), seconds: text('5'), alone: flag, json: flag };
  const { values } = parseArgs({ args: [...args], options });
  return {
    ...values,
    chosen: selectRows(scenarios, values.only),
    rounds: parseCount('rounds', values.rounds),
    seconds: parseCount('seconds', values.seconds),
  };
}
