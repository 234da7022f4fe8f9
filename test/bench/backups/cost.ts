/**
 * `npm run bench -- backups`: what a scheduled backup costs. Clients put at a steady rate through all three nodes, first
 * undisturbed, then while a follower takes an encrypted backup, sends it to a folder, and a second node copies it. The
 * p99 of puts may be twice the usual one, and the memory of a node may grow by 100 MB.
 *
 *   --megabytes N     of values; default 500
 *   --json            for machines
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { serializeDuties } from '../../../cluster-node/shared/contract/services/duties.ts';
import type { KvClient } from '../../fixtures/kv-client.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { backUpNow, jobsOf, megabytesOf } from './node-jobs.ts';

const VALUE_BYTES = 50_000;
const PUTS_PER_SECOND = 200;
const USUAL_MS = 10_000;
const DEADLINE_MS = 600_000;
const LIMITS = { ratio: 2, grownMegabytes: 100 };

export async function benchBackups(args: readonly string[]): Promise<void> {
  const options = { megabytes: { type: 'string', default: '500' }, json: { type: 'boolean' } } as const;
  const { values } = parseArgs({ args: [...args], options });
  const keys = Math.ceil((Number(values.megabytes) * 1e6) / VALUE_BYTES);
  if (!(keys > 0)) throw Object.assign(new Error('--megabytes takes a positive number'), { code: 'ERR_PARSE_ARGS' });
  const cluster = await createTestCluster(3, { backupEveryMs: 7 * 86_400_000, electionTimeoutMs: 1000 });
  const clients = cluster.clients();
  try {
    const figures = await measure(cluster, clients, keys);
    const lines = Object.entries(figures).map(([name, figure]) => `${name}: ${figure}`);
    process.stdout.write(`${values.json ? JSON.stringify(figures) : lines.join('\n')}\n`);
    if (figures.ratio > LIMITS.ratio || figures.nodeGrownMegabytes > LIMITS.grownMegabytes) process.exitCode = 1;
  } finally {
    for (const client of clients) client.close();
    await cluster.close();
  }
}

async function measure(cluster: TestCluster, clients: readonly KvClient[], keys: number) {
  const store = { kind: 'folder', path: join(cluster.root, 'store') } as const;
  mkdirSync(store.path);
  const backups = { store, recipients: [await identityToRecipient(await generateX25519Identity())] };
  for (const { dir } of cluster.nodes)
    writeFileSync(join(dir, 'duties.json'), serializeDuties({ duties: { revision: 1, backups }, secrets: {} }));
  const leader = await cluster.begin();
  const filler = clients[cluster.nodes.indexOf(leader)] as KvClient;
  for (let key = 0; key < keys; key++)
    await filler.put(`big/${key}`, randomBytes(VALUE_BYTES / 2).toString('hex'), 30_000);
  await cluster.level();
  await p99While(clients, sleep(USUAL_MS / 2));
  const usualP99Ms = await p99While(clients, sleep(USUAL_MS));

  const follower = cluster.nodes.find((node) => node !== leader) as TestNode;
  const before = cluster.nodes.map(({ pid }) => megabytesOf(pid));
  const most = { grown: 0, job: 0 };
  const watch = setInterval(() => {
    for (const [at, { pid }] of cluster.nodes.entries()) {
      most.grown = Math.max(most.grown, megabytesOf(pid) - (before[at] ?? 0));
      most.job = Math.max(most.job, ...jobsOf(pid).map((job) => megabytesOf(job)));
    }
  }, 100).unref();
  const beganMs = performance.now();
  const backedUp = backUp(cluster, follower);
  const backupP99Ms = await p99While(clients, backedUp);
  clearInterval(watch);
  const tenths = (figure: number) => Number(figure.toFixed(1));
  return {
    backupMegabytes: tenths((await backedUp) / 1e6),
    seconds: tenths((performance.now() - beganMs) / 1000),
    usualP99Ms: tenths(usualP99Ms),
    backupP99Ms: tenths(backupP99Ms),
    ratio: Number((backupP99Ms / usualP99Ms).toFixed(2)),
    nodeGrownMegabytes: tenths(most.grown),
    jobMegabytes: tenths(most.job),
  };
}

/** Resolves with its size, once it is in the store and on two nodes. */
async function backUp(cluster: TestCluster, node: TestNode): Promise<number> {
  const { name, fileBytes } = await backUpNow(node);
  const holders = () => cluster.nodes.filter(({ dir }) => existsSync(join(dir, 'data/backups', `${name}.json`)));
  await until('a second copy', () => holders().length > 1, DEADLINE_MS);
  return fileBytes;
}

/** Puts do not wait for each other, so a stall counts for every put that meets it. */
async function p99While(clients: readonly KvClient[], work: Promise<unknown>): Promise<number> {
  const puts: Promise<number>[] = [];
  const load = setInterval(() => {
    const beganMs = performance.now();
    const put = (clients[puts.length % clients.length] as KvClient).put(`small/${puts.length % 100}`, 'value', 30_000);
    puts.push(put.then(() => performance.now() - beganMs));
  }, 1000 / PUTS_PER_SECOND);
  await work.finally(() => clearInterval(load));
  const latencies = (await Promise.all(puts)).sort((a, b) => a - b);
  return latencies[Math.floor(latencies.length * 0.99)] ?? Number.NaN;
}
