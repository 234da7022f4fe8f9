/**
 * `npm run test:long -- late-writes`: 16 of etcd's Go clients (bench/load/late.go) write through a node that is then isolated.
 * After its error, each client writes a newer value through another node. The partition heals, and a failover follows. The
 * trial fails if a watch sees a key return to an older value, or if an acknowledged write is lost.
 *
 *   --rounds N         how many (50); ten rounds cover each kind of round with small and with 40 kB values
 *   --release VERSION  runs the nodes of a release; 0.5.0 must fail
 *   --json             for machines
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { buildLoad } from '../../bench/load/program.ts';
import { parseCount } from '../../bench/options.ts';
import { nodeBundle } from '../../fixtures/built.ts';
import { failOverTo, isolate } from '../../fixtures/crash/partition.ts';
import { PATIENCE_MS } from '../../fixtures/crash/patience.ts';
import { COMMIT_OF, releasedBundle } from '../../fixtures/released-bundle.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { type GoClient, startGoClient } from './go-client.ts';

const CLIENTS = 16;
const VALUE_BYTES = [20, 40_000];
/** The clients give up this long after the partition began. */
const GIVE_UP_MS = 1000;

const resultSchema = z.object({ errors: z.number(), stepsBack: z.array(z.string()) });

interface Kind {
  readonly isolates: 'leader' | 'follower';
  /** Before the partition heals. */
  readonly restarts?: true;
  /** The failover goes to a node that was not isolated. */
  readonly leadsElsewhere?: true;
}

/** An odd number of them, so that each meets both sizes of values. */
const KINDS: readonly Kind[] = [
  { isolates: 'leader' },
  { isolates: 'follower' },
  { isolates: 'leader', restarts: true },
  { isolates: 'leader' },
  { isolates: 'leader', leadsElsewhere: true },
];

interface Site {
  readonly cluster: TestCluster;
  readonly bundle: string;
  readonly client: GoClient;
}

export async function benchLateWrites(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: { rounds: { type: 'string', default: '50' }, release: { type: 'string' }, json: { type: 'boolean' } },
  });
  const rounds = parseCount('rounds', values.rounds);
  const bundle = values.release === undefined ? nodeBundle : bundleOf(values.release);
  await buildLoad();
  const cluster = await createTestCluster(3);
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void cluster.close().then(() => process.exit(130)));
  const result = await playRounds(cluster, bundle, rounds).finally(() => cluster.close());
  const text = `${rounds} rounds: ${result.errors} writes failed, and ${result.lateWrites} of them overwrote a newer value`;
  process.stdout.write(`${values.json ? JSON.stringify({ rounds, ...result }) : text}\n`);
  if (result.lateWrites > 0) process.exitCode = 1;
}

function bundleOf(version: string): string {
  const commit = new Map(Object.entries(COMMIT_OF)).get(version);
  if (commit === undefined) throw new Error(`--release must be one of ${Object.keys(COMMIT_OF).join(', ')}`);
  return releasedBundle(commit);
}

async function playRounds(cluster: TestCluster, bundle: string, rounds: number) {
  for (const node of cluster.nodes) node.start(node.configPath, bundle);
  await cluster.level(cluster.nodes, PATIENCE_MS);
  using client = await startGoClient(cluster, 'late-writes', CLIENTS);
  const sum = { errors: 0, lateWrites: 0 };
  for (let round = 0; round < rounds; round++) {
    const kind = KINDS[round % KINDS.length] as Kind;
    const bytes = VALUE_BYTES[round % VALUE_BYTES.length] as number;
    const { errors, stepsBack, story } = await playRound({ cluster, bundle, client }, kind, bytes);
    const found = stepsBack.length === 0 ? 'no late write' : `${stepsBack.length} LATE WRITES; ${stepsBack[0]}`;
    process.stderr.write(`${round + 1}. ${story}, values of ${bytes} bytes: ${errors} errors, ${found}\n`);
    sum.errors += errors;
    sum.lateWrites += stepsBack.length;
  }
  return sum;
}

async function playRound({ cluster, bundle, client }: Site, kind: Kind, bytes: number) {
  const { nodes } = cluster;
  const leader = await cluster.leader(nodes, PATIENCE_MS);
  const isolated = kind.isolates === 'leader' ? leader : (nodes.find((node) => node !== leader) as TestNode);
  await client.ask(`${nodes.indexOf(isolated)} ${bytes}`);
  const heal = await isolate(cluster, isolated);
  await sleep(GIVE_UP_MS);
  await client.ask('give-up');
  if (kind.restarts) {
    await isolated.kill();
    isolated.start(isolated.configPath, bundle);
    await isolated.ready();
  }
  await heal();
  await cluster.level(nodes, PATIENCE_MS);
  const successor = await cluster.leader(nodes, PATIENCE_MS);
  const third = nodes.find((node) => node !== isolated && node !== successor) as TestNode;
  const target = kind.leadsElsewhere ? third : isolated;
  await failOverTo(cluster, target);
  const result = resultSchema.parse(JSON.parse(await client.ask('check')));
  const fault = `${kind.isolates} ${isolated.member.name} isolated${kind.restarts ? ' and restarted' : ''}`;
  return { ...result, story: `${fault}, failover to ${target.member.name}` };
}
