/**
 * `npm run test:long -- patroni [--reports FOLDER]`: the drill of docs/operating/drills.md, on PostgreSQL under Patroni in the
 * lab (needs root). Killing Synod's leader must pass. Cutting the primary off from the cluster must fail, by about the time in
 * which an independent client could not write.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { missing, password, startPatroni } from '../../fixtures/clients/patroni.ts';
import { ended } from '../../fixtures/engine/engine-under-test.ts';
import { until } from '../../fixtures/until.ts';
import { Testbed } from './incidents/testbed.ts';

const MANUAL = new URL('../../../docs/operating/drills.md', import.meta.url);
const LEADER_KEY = Buffer.from('/service/orders/leader');
const WRITE_EVERY_MS = 500;
/** The probe's interval and its timeout. */
const TOLERANCE_MS = 4000;

const sql = async (query: string, timeout = 30_000) =>
  (await promisify(execFile)('psql', ['-Atc', query], { timeout })).stdout;

export async function benchPatroni(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { reports: { type: 'string' } } });
  if (missing !== null) throw new Error(missing);
  await using cleanUp = new AsyncDisposableStack();
  const testbed = await Testbed.start({ autoCompaction: { mode: 'periodic', retentionMs: 3_600_000 } });
  cleanUp.defer(() => testbed.down());
  const primary = await startDatabase(testbed, cleanUp);
  await sql('create table drill (at timestamptz); create table witness (id int)');
  const cut =
    /```yaml\n(name: primary-cut-off.*?)```/s.exec(readFileSync(MANUAL, 'utf8'))?.[1]?.replace('db1', primary) ?? '';
  const kill = `name: leader-killed\nsteps: [{kill: leader, for: 35 s}]\n${cut.slice(cut.indexOf('probes:'))}`;
  assert.equal(await judge(testbed, kill, values.reports), 'pass');
  assert.equal(await judge(testbed, cut, values.reports), 'fail');
}

/** Its members run beside two of the nodes, and know all three. Returns the name of the primary's host. */
async function startDatabase({ lab, nodes, access }: Testbed, cleanUp: AsyncDisposableStack): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), 'synod-patroni-'));
  cleanUp.defer(() => rmSync(dir, { recursive: true, force: true }));
  const files = Object.fromEntries(
    (['ca', 'cert', 'key'] as const).map((name) => [name, readFileSync(access[name], 'utf8')]),
  );
  const endpoints = nodes.map(({ endpoint }) => new URL(endpoint).host);
  const etcd3 = { hosts: endpoints, protocol: 'https', cacert: 'ca', cert: 'cert', key: 'key' };
  const hosts = lab.hosts.slice(0, 2);
  const { sqlPorts, restPorts, stop } = await startPatroni(dir, {
    files,
    storeOf: () => ({ etcd3 }),
    hosts,
    leaseSeconds: 30,
  });
  cleanUp.defer(async () => void (await stop()));
  Object.assign(process.env, {
    PGHOST: hosts.map(({ address }) => address).join(),
    PGPORT: sqlPorts.join(),
    PGUSER: 'postgres',
    PGPASSWORD: password,
    PGTARGETSESSIONATTRS: 'read-write',
  });
  const primary = async () => {
    const answers = await Promise.all(
      hosts.map(({ address }, at) => fetch(`http://${address}:${restPorts[at]}/replica`, { method: 'OPTIONS' })),
    );
    return answers.some(({ ok }) => ok) && hosts[answers.findIndex(({ ok }) => !ok)]?.name;
  };
  return until('a replica', primary, 120_000);
}

/** Returns the verdict. Throws if the independent client disagrees with the probe. */
async function judge(testbed: Testbed, text: string, reports: string | undefined) {
  const client = await testbed.console();
  await testbed.whole();
  await sql('truncate witness');
  const order = { clusterId: testbed.clusterId, text, source: 'the manual', seed: 1, mayStopWrites: false };
  const started = await client.drills.run({ ...order, allowCommands: true });
  const over = new AbortController();
  const [{ written, gapMs }] = await Promise.all([
    writeUntil(over.signal),
    ended(client, started.operationId).finally(() => over.abort()),
  ]);
  const report = await client.drills.report(started);
  if (reports) writeFileSync(join(reports, `${report.drill}.json`), JSON.stringify(report));
  const kept = (await until('the rows', () => sql('select id from witness'), 60_000)).split('\n');
  const lost = written.filter((id) => !kept.includes(String(id)));
  const leaders = await historyOfLeaderKey(testbed);
  process.stdout.write(`${report.drill}: ${report.summary}
  independent client: no write for ${(gapMs / 1000).toFixed(1)} s; ${lost.length} of ${written.length} rows lost
  Patroni's leader key: ${leaders.map((name) => name ?? 'absent').join(', ')}\n`);
  assert.ok(
    Math.abs((report.figures.probes?.[0]?.longestBadMs ?? Number.NaN) - gapMs) <= TOLERANCE_MS,
    'the probe is wrong',
  );
  if (leaders.some((name, at) => name && leaders[at - 1]))
    process.stdout.write("  A member overwrote the other's key, as Patroni does before 3.0.3. That loses rows.\n");
  else assert.deepEqual(lost, [], 'rows were lost, although the leader key changed hands in order');
  return report.verdict;
}

/** Goes by acknowledgements, because the table's rows cannot tell an outage from a loss. */
async function writeUntil(signal: AbortSignal): Promise<{ written: number[]; gapMs: number }> {
  const written: number[] = [];
  let [lastMs, gapMs] = [performance.now(), 0];
  for (let id = 1; !signal.aborted; id++, await delay(WRITE_EVERY_MS)) {
    const answer = await sql(`insert into witness values (${id})`, 3000).catch(() => null);
    gapMs = Math.max(gapMs, performance.now() - lastMs);
    if (answer === null) continue;
    written.push(id);
    lastMs = performance.now();
  }
  return { written, gapMs };
}

/** Its values in order. null: it was absent. */
async function historyOfLeaderKey(testbed: Testbed): Promise<(string | null)[]> {
  const etcd = (await testbed.whole()).connect();
  const names: (string | null)[] = [];
  try {
    for (let revision = (await etcd.status()).header?.revision ?? 0n; revision > 0n;) {
      const [found] = (await etcd.range({ key: LEADER_KEY, revision })).kvs;
      const name = found ? Buffer.from(found.value).toString() : null;
      if (name !== names[0]) names.unshift(name);
      revision = (found?.modRevision ?? revision) - 1n;
    }
    return names;
  } finally {
    etcd.close();
  }
}
