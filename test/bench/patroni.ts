/**
 * `npm run bench -- patroni [--reports FOLDER]`: the drill of docs/operating/drill-probes.md, on PostgreSQL under Patroni.
 * Killing Synod's leader must pass. Cutting off the primary's node must fail, by about the gap between the table's rows.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { createManagedCluster, type ManagedCluster } from '../clients/managed-cluster.ts';
import { missing, password, startPatroni } from '../clients/patroni.ts';
import { ended } from '../engine/engine-under-test.ts';
import { until } from '../fixtures/until.ts';

const MANUAL = new URL('../../docs/operating/drill-probes.md', import.meta.url);
const LONGEST_GAP =
  'select extract(epoch from max(gap)) from (select at - lag(at) over (order by at) as gap from drill) gaps';
/** The probe's interval and its timeout. */
const TOLERANCE_SECONDS = 4;

const sql = async (query: string) => (await promisify(execFile)('psql', ['-Atc', query])).stdout;

export async function benchPatroni(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { reports: { type: 'string' } } });
  if (missing !== null) throw new Error(missing);
  const cleanUp: (() => unknown)[] = [];
  try {
    await measure(values.reports, cleanUp);
  } finally {
    for (const step of cleanUp.toReversed()) await step();
  }
}

async function measure(reports: string | undefined, cleanUp: (() => unknown)[]): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), 'synod-patroni-'));
  cleanUp.push(() => rmSync(dir, { recursive: true, force: true }));
  const cluster = await createManagedCluster();
  cleanUp.push(cluster.close);
  const { endpoints } = await cluster.client.clusters.access({ clusterId: cluster.clusterId });
  const tls = { protocol: 'https', cacert: 'ca.pem', cert: 'client.pem', key: 'client.key' };
  const storeOf = (at: number) => ({ etcd3: { hosts: new URL(endpoints[at] ?? '').host, use_proxies: true, ...tls } });
  const { sqlPorts, restPorts, stop } = await startPatroni(dir, { files: cluster.files, storeOf });
  cleanUp.push(stop);
  Object.assign(process.env, {
    PGHOST: '127.0.0.1,127.0.0.1',
    PGPORT: sqlPorts.join(),
    PGUSER: 'postgres',
    PGPASSWORD: password,
    PGTARGETSESSIONATTRS: 'read-write',
  });
  const isReplica = async (port: number) => (await fetch(`http://127.0.0.1:${port}/replica`, { method: 'OPTIONS' })).ok;
  const primary = await until(
    'a replica',
    async () => {
      const replicas = await Promise.all(restPorts.map(isReplica));
      return replicas.includes(true) && `node-${replicas.indexOf(false) + 1}`;
    },
    120_000,
  );
  await sql('create table drill (at timestamptz)');
  const cut = /```yaml\n(.*?)```/s.exec(readFileSync(MANUAL, 'utf8'))?.[1]?.replace('node-1', primary) ?? '';
  const kill = `name: leader-killed\nsteps: [{failover: node-3}, {kill: leader, for: 22 s}]\n${cut.slice(cut.indexOf('probes:'))}`;
  const verdicts = [await judge(cluster, kill, reports), await judge(cluster, cut, reports)];
  if (verdicts.join() !== 'pass,fail') process.exitCode = 1;
}

/** Returns the verdict, or null if the database disagrees with the probe. */
async function judge({ client, clusterId }: ManagedCluster, text: string, reports: string | undefined) {
  await sql('truncate drill');
  const started = await client.drills.run({
    clusterId,
    text,
    source: 'the manual',
    seed: 1,
    mayStopWrites: true,
    allowCommands: true,
  });
  await ended(client, started.operationId);
  const report = await client.drills.report(started);
  if (reports) writeFileSync(join(reports, `${report.drill}.json`), JSON.stringify(report));
  const gapSeconds = Number(await sql(LONGEST_GAP));
  process.stdout.write(`${report.drill}: ${report.summary} Longest gap between rows: ${gapSeconds.toFixed(1)} s.\n`);
  const badSeconds = (report.figures.probes?.[0]?.longestBadMs ?? Number.NaN) / 1000;
  if (Math.abs(badSeconds - gapSeconds) <= TOLERANCE_SECONDS) return report.verdict;
  process.stdout.write('They disagree: the probe is wrong, or the database lost rows in a failover.\n');
  return null;
}
