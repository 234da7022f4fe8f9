/**
 * `npm run bench -- neighbours`: what a quiet client sees beside a noisy one, on three nodes of Synod and three of etcd.
 * Both clients use etcd's Go client over TLS, each with its own certificate. It exits with 1 if Synod misses a target:
 * the quiet client has no failure and loses no lease; beside puts at its own nodes, its median put takes at most a fifth of
 * etcd's; and fair sharing costs a client that is alone at most 3 % of its throughput.
 *
 *   --only ROWS    of puts, puts-at-leader, lists, grants, watches, logins and cost, with commas; all by default
 *   --rounds N, --seconds N   how often each row is measured (3), and how long each time (5)
 *   --alone        without etcd
 *   --json         for machines; the row "cost" is a second line
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { issue, userLeaf } from '../../../electron/engine/state/certificates/certificates.ts';
import { nodeBundle } from '../../fixtures/built.ts';
import { buildGoProgram, goObstacle } from '../go-program.ts';
import { type BenchNode, type SignedCluster, leaderOf, startEtcdCluster, startSynodCluster } from '../node/clusters.ts';
import { type Row, rowsOf, type Sample, tableOf } from '../node/figures.ts';
import { comparePuts } from '../node/side-by-side.ts';
import { parseCount } from '../node/suite.ts';
import { atRest } from '../node/throughput.ts';
import { peerName } from '../peer-etcd.ts';

const PROGRAM = join(import.meta.dirname, '../../../node_modules/.cache/bench-neighbours');
const MAX_LATENCY_RATIO = 0.2;
const MAX_COST_PERCENT = 3;
/** The noise is in full swing when the quiet client arrives. */
const HEAD_START_MS = 1000;

const WARM_UP_SECONDS = 3;

const puts = { name: 'puts', noisy: 'puts', quiet: 'quiet', atLeader: [] as string[] };
/** Logins come last, because they leave authentication on. */
const scenarios = [
  puts,
  { name: 'puts-at-leader', noisy: 'puts', quiet: 'quiet', atLeader: ['noisy'] },
  { name: 'lists', noisy: 'lists', quiet: 'quiet', atLeader: [] },
  { name: 'grants', noisy: 'grants', quiet: 'quiet', atLeader: [] },
  { name: 'watches', noisy: 'watches', quiet: 'quiet', atLeader: ['noisy', 'quiet'] },
  { name: 'logins', noisy: 'logins', quiet: 'quiet-logins', atLeader: ['noisy', 'quiet'] },
];

export async function benchNeighbours(args: readonly string[]): Promise<void> {
  const { only, rounds, seconds, alone, json } = parseOptions(args);
  const folder = mkdtempSync(join(tmpdir(), 'synod-neighbours-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const chosen = scenarios.filter(({ name }) => only.includes(name));
  if (chosen.length > 0) {
    const rows = rowsOf(await measureAll(chosen, { folder, rounds, seconds, alone }));
    const missed = rows.flatMap(missedTarget);
    const peer = alone ? null : peerName();
    const lines = [tableOf(rows), `Medians of ${rounds}${peer ? `, beside ${peer}` : ''}.`, ...missed];
    process.stdout.write(`${json ? JSON.stringify({ peer, rows, missed }) : lines.join('\n')}\n`);
    if (missed.length > 0) process.exitCode = 1;
  }
  if (!only.includes('cost')) return;
  const bundle = bundleWithoutSharing(folder);
  await comparePuts(
    { before: () => startSynodCluster(3, { bundle }), today: () => startSynodCluster(), mostPercent: MAX_COST_PERCENT },
    { callers: '64,1000', pairs: String(rounds), rounds: String(seconds), seconds: '1', json },
  );
}

function missedTarget({ scenario, figure, values, ratio }: Row): string[] {
  const isHarmed = (figure === 'failures' || figure === 'lost leases') && values['synod']?.max !== 0;
  const isSlow = scenario === 'puts' && figure === 'put median ms' && (ratio ?? 0) > MAX_LATENCY_RATIO;
  return isHarmed || isSlow ? [`missed: ${scenario}, ${figure}`] : [];
}

interface Run {
  readonly folder: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly alone: boolean;
}

async function measureAll(chosen: typeof scenarios, run: Run): Promise<Sample[]> {
  const obstacle = goObstacle();
  if (obstacle !== null) throw new Error(`${obstacle}; as root, "npm run test:setup" installs them`);
  await buildGoProgram(join(import.meta.dirname, 'neighbours.go'), PROGRAM);
  const clusters: SignedCluster[] = [];
  const close = () => Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void close().then(() => process.exit(130)));
  const samples: Sample[] = [];
  try {
    for (const start of run.alone ? [startSynodCluster] : [startSynodCluster, startEtcdCluster])
      clusters.push(await start(3, { hasClientTls: true }));
    // A node that has just started is still compiling its code.
    for (const cluster of clusters) await measure(cluster, puts, { ...run, seconds: WARM_UP_SECONDS });
    for (const scenario of chosen)
      for (let round = 0; round < run.rounds; round++)
        for (const cluster of round % 2 === 0 ? clusters : clusters.toReversed()) {
          await atRest(clusters);
          const figures = await measure(cluster, scenario, run);
          process.stderr.write(`${scenario.name}: ${cluster.name}: ${JSON.stringify(figures)}\n`);
          for (const [figure, value] of Object.entries(figures))
            samples.push({ scenario: scenario.name, figure, cluster: cluster.name, value });
        }
  } finally {
    await close();
  }
  return samples;
}

async function measure(cluster: SignedCluster, scenario: (typeof scenarios)[number], { folder, seconds }: Run) {
  const leader = await leaderOf(cluster);
  const others = scenario.atLeader.length === 0 ? cluster.nodes : cluster.nodes.filter((node) => node !== leader);
  const start = async (name: 'noisy' | 'quiet') => {
    const { certificate, key } = await issue(cluster.authority, userLeaf(name), Date.now());
    const files = Object.entries({ ca: cluster.authority.certificate, certificate, key }).map(([kind, text]) => {
      const path = join(folder, `${name}-${kind}.pem`);
      writeFileSync(path, text, { mode: 0o600 });
      return path;
    });
    return startRole([...files, scenario[name]], scenario.atLeader.includes(name) ? [leader] : others);
  };
  const stopNoisy = await start('noisy');
  await sleep(HEAD_START_MS);
  const stopQuiet = await start('quiet');
  await sleep(seconds * 1000);
  return { ...(await stopQuiet()), ...(await stopNoisy()) };
}

/** Returns the function that ends the client and gives its figures. It also ends with this process. */
async function startRole(args: readonly string[], nodes: readonly BenchNode[]) {
  const endpoints = nodes.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`);
  const child = spawn(PROGRAM, [...args, ...endpoints], { stdio: ['pipe', 'pipe', 'inherit'], timeout: 300_000 });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const nextLine = async () => {
    const line = await lines.next();
    if (line.done) throw new Error(`the client "${args.at(-1)}" has failed`);
    return line.value;
  };
  await nextLine();
  return async () => {
    child.stdin.end();
    return z.record(z.string(), z.number()).parse(JSON.parse(await nextLine()));
  };
}

/** Requests go straight to their methods, and memory is charged to no client. */
function bundleWithoutSharing(folder: string): string {
  let text = readFileSync(nodeBundle, 'utf8');
  for (const [sharing, without] of [
    [/\bsharing\w*\.wrap\(/, '('],
    [/, account\w*\.share\.bytes\)/, ')'],
  ] as const) {
    if (!sharing.test(text)) throw new Error(`${nodeBundle} no longer contains ${sharing}`);
    text = text.replace(sharing, without);
  }
  const path = join(folder, 'without-sharing.cjs');
  writeFileSync(path, text);
  return path;
}

function parseOptions(args: readonly string[]) {
  const names = [...scenarios.map(({ name }) => name), 'cost'];
  const text = (value: string) => ({ type: 'string', default: value }) as const;
  const flag = { type: 'boolean', default: false } as const;
  const options = { only: text(names.join()), rounds: text('3'), seconds: text('5'), alone: flag, json: flag };
  const { values } = parseArgs({ args: [...args], options });
  const only = values.only.split(',');
  const unknown = only.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`--only ${unknown}: the rows are ${names.join(', ')}`);
  return {
    ...values,
    only,
    rounds: parseCount('rounds', values.rounds),
    seconds: parseCount('seconds', values.seconds),
  };
}
