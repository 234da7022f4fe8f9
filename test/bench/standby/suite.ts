/**
 * `npm run bench -- standby`: a standby of three nodes on light lab hosts follows one member of etcd 3.5.
 *
 *   load      its lag and the source's median put at 1,000 puts a second. The two sides get separate processors.
 *   deletion  how long it needs for the deletion of a large prefix, and how much CPU time the source spends on sending it.
 *   pause     how long a client cannot write during a promotion, and during a snapshot and restore of the same data.
 *   silent    how long `standby promote` takes if the source is a Synod cluster whose site drops all packets.
 *
 *   --only ROWS        default: load,deletion,pause,silent
 *   --keys LIST        sizes for the deletion; default 60000,500000
 *   --megabytes LIST   sizes for the pause; default 10,1000
 *
 * It exits with 1 if the lag exceeds 1 s, the put rises by more than a tenth, a deletion takes more than 10 s,
 * or a promotion pauses for more than 3 s. With a silent site, the limit is 15 s.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { EtcdClient, rangeOfPrefix } from '../../../electron/engine/hosts/etcd/client.ts';
import { startEtcd } from '../../fixtures/etcd/real-etcd.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { buildLightDist } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../../system/runbooks/site.ts';
import {
  awaitStatus,
  endpointsOf,
  etcdctlAt,
  etcdctlOf,
  FOLLOWS,
  metricOf,
  putManyKeys,
  REVISION,
} from '../../system/standby/source.ts';
import { parseCount } from '../options.ts';

const LIMITS = { lagMs: 1000, putRatio: 1.1, deletionMs: 10_000, pauseMs: 3000, silentMs: 15_000 };
const HOSTS = ['db1', 'db2', 'db3'];
const VALUE_BYTES = 10_000;
const LOAD_MS = 8000;
/** A node keeps its metrics for a second. */
const FRESH_METRICS_MS = 1050;
const ROUNDS = 3;
/** After this time the standby is behind, so the console also tries to read the source's record. */
const LOST_FOR_MS = 12_000;

const medianOf = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
/** Child processes inherit it. */
const runOn = (cpus: string) => execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', cpus, `${process.pid}`]);

function report(line: string, isWithinLimit: boolean): void {
  process.stdout.write(`${line}\n`);
  if (!isWithinLimit) process.exitCode = 1;
}

export async function benchStandby(args: readonly string[]): Promise<void> {
  const options = {
    only: { type: 'string', default: 'load,deletion,pause,silent' },
    keys: { type: 'string', default: '60000,500000' },
    megabytes: { type: 'string', default: '10,1000' },
  } as const;
  const { values } = parseArgs({ args: [...args], options });
  const sizes = values.megabytes.split(',').map((text) => parseCount('megabytes', text));
  const keyCounts = values.keys.split(',').map((text) => parseCount('keys', text));
  buildLightDist();
  if (values.only.includes('load')) await measureLoad();
  if (values.only.includes('deletion')) for (const count of keyCounts) await measureDeletion(count);
  if (values.only.includes('pause')) for (const megabytes of sizes) await measurePause(megabytes);
  if (values.only.includes('silent')) await measureSilentSite();
}

async function openSite(stack: AsyncDisposableStack, hosts = HOSTS): Promise<Site> {
  const site = stack.adopt(new Site(hosts), (one) => one.close());
  await site.openPlain();
  return site;
}

async function openSource(stack: AsyncDisposableStack) {
  const flags = ['--unsafe-no-fsync=false', `--quota-backend-bytes=${8 * 2 ** 30}`];
  const { endpoint, healthPort } = stack.adopt(await startEtcd({ flags }), (one) => one.stop());
  return { endpoint, healthPort, client: stack.adopt(new EtcdClient({ endpoint, tls: null }), (one) => one.close()) };
}

async function measureLoad(): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const [last, half] = [availableParallelism() - 1, availableParallelism() >> 1];
  stack.defer(() => void runOn(`0-${last}`));
  const [ofSource, ofStandby] = [`0-${Math.max(0, half - 1)}`, `${half}-${last}`];
  runOn(ofSource);
  const [followed, alone] = [await openSource(stack), await openSource(stack)];
  runOn(ofStandby);
  const site = await openSite(stack);
  const [port = 0] = await freePorts(1);
  await site.succeeds(
    `synod standby create orders --hosts ${HOSTS.join()} --from ${followed.endpoint} --listen-metrics ${port} --yes`,
  );
  const [node = ''] = await endpointsOf(site, 'orders');
  await site.closeConsole();
  runOn(ofSource);
  // It is asked during both loads, because that costs the client time.
  const standbyRevision = () => metricOf(node, port, REVISION);
  const rounds = [];
  // The first round warms up.
  for (let round = 0; round <= ROUNDS; round++) {
    const without = await load(alone.client, standbyRevision);
    const { putMs, lagMs } = await load(followed.client, standbyRevision);
    if (round > 0) rounds.push({ ratio: putMs / without.putMs, lagMs });
  }
  const [ratio, lagMs] = [medianOf(rounds.map((one) => one.ratio)), Math.max(...rounds.map((one) => one.lagMs))];
  report(`at 1,000 puts a second, the standby is at most ${Math.round(lagMs)} ms behind`, lagMs <= LIMITS.lagMs);
  report(`the source's median put takes ${ratio.toFixed(2)} times as long as without`, ratio <= LIMITS.putRatio);
}

/** `lagMs`: the greatest age of an acknowledged write that the standby lacked. */
async function load(client: EtcdClient, standbyRevision: () => Promise<number>) {
  const [times, lags, puts]: [number[], number[], Promise<unknown>[]] = [[], [], []];
  const answeredAtMs = new Map<number, number>();
  const beganAtMs = performance.now();
  const put = async (key: string) => {
    const sentAtMs = performance.now();
    const { header } = await client.put(key, 'x'.repeat(256));
    times.push(performance.now() - sentAtMs);
    answeredAtMs.set(Number(header?.revision), performance.now());
  };
  const watchLag = async () => {
    for (; performance.now() - beganAtMs < LOAD_MS; await sleep(FRESH_METRICS_MS)) {
      const revision = await standbyRevision();
      lags.push(Number.isNaN(revision) ? Infinity : performance.now() - (answeredAtMs.get(revision + 1) ?? Infinity));
    }
  };
  const watching = watchLag();
  for (; puts.length < LOAD_MS; await sleep(1))
    while (puts.length < performance.now() - beganAtMs) puts.push(put(`load/${puts.length % 1000}`));
  await Promise.all([watching, ...puts]);
  return { putMs: medianOf(times), lagMs: Math.max(0, ...lags) };
}

async function measureDeletion(count: number): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const [site, { endpoint, healthPort, client }] = [await openSite(stack), await openSource(stack)];
  const prefix = '/registry/events/default/';
  await putManyKeys(client, prefix, count);
  const [port = 0] = await freePorts(1);
  await site.succeeds(
    `synod standby create orders --hosts ${HOSTS.join()} --from ${endpoint} --listen-metrics ${port} --yes`,
  );
  await awaitStatus(site, 'orders', FOLLOWS, 600_000);
  const [node = ''] = await endpointsOf(site, 'orders');
  await site.closeConsole();
  const patient = stack.adopt(new EtcdClient({ endpoint, tls: null }, { callMs: 60_000, connectMs: 5000 }), (one) =>
    one.close(),
  );
  const { header } = await patient.deleteRange(rangeOfPrefix(Buffer.from(prefix)));
  const beganAtMs = performance.now();
  const cpuSeconds = () => metricOf(endpoint, healthPort, 'process_cpu_seconds_total');
  const before = await cpuSeconds();
  await until('the deletion', async () => (await metricOf(node, port, REVISION)) >= Number(header?.revision), 600_000);
  const [tookMs, spent] = [performance.now() - beganAtMs, (await cpuSeconds()) - before];
  report(
    `a deletion of ${count} keys reaches the standby after ${(tookMs / 1000).toFixed(1)} s, and costs the source ${spent.toFixed(1)} s of CPU time`,
    tookMs <= LIMITS.deletionMs,
  );
}

async function measurePause(megabytes: number): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const [site, { endpoint, client }] = [await openSite(stack), await openSource(stack)];
  let keys = 0;
  const fill = async () => {
    while (keys * VALUE_BYTES < megabytes * 1e6) await client.put(`data/${keys++}`, randomBytes(VALUE_BYTES));
  };
  await Promise.all(Array.from({ length: 32 }, fill));

  const beganAtMs = performance.now();
  await etcdctlAt(site, [endpoint])('snapshot save etcd.db --command-timeout 10m');
  await site.succeeds(`synod cluster restore etcd.db --name orders --hosts ${HOSTS.join()} --bump-revision 0`);
  const restoreSeconds = (performance.now() - beganAtMs) / 1000;
  await site.succeeds('synod cluster destroy orders --confirm orders --accept-loss');

  await site.succeeds(`synod standby create orders --hosts ${HOSTS.join()} --from ${endpoint} --yes`);
  await awaitStatus(site, 'orders', FOLLOWS, 600_000);
  const standby = stack.adopt(await site.newClient(), (one) => one.close());
  const promotion = site.succeeds('synod standby promote orders --confirm orders');
  const pauseMs = await Promise.race([
    longestGapMs(client, standby),
    promotion.then(() => sleep(60_000, Infinity, { ref: false })),
  ]);
  await promotion;
  report(
    `${megabytes} MB: a promotion pauses writes for ${Math.round(pauseMs)} ms, a snapshot and restore for ${restoreSeconds.toFixed(0)} s`,
    pauseMs <= LIMITS.pauseMs,
  );
}

/** Writes to whichever side accepts, until that is the standby. */
async function longestGapMs(source: EtcdClient, standby: EtcdClient): Promise<number> {
  const accepts = (side: EtcdClient) =>
    side.put('probe', '').then(
      () => side,
      () => null,
    );
  for (let [longestMs, lastAtMs] = [0, performance.now()]; ; await sleep(5)) {
    const side = (await accepts(source)) ?? (await accepts(standby));
    if (side === null) continue;
    [longestMs, lastAtMs] = [Math.max(longestMs, performance.now() - lastAtMs), performance.now()];
    if (side === standby) return longestMs;
  }
}

/** No console runs, so the command starts an engine that does not know yet that the site is lost. */
async function measureSilentSite(): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const site = await openSite(stack, [...HOSTS, 'lost']);
  await site.succeeds('synod cluster create orders --hosts lost');
  await site.succeeds(`synod standby create orders-b --hosts ${HOSTS.join()} --of orders --yes`);
  await awaitStatus(site, 'orders-b', FOLLOWS);
  const [source = ''] = await endpointsOf(site, 'orders');
  const standby = await etcdctlOf(site, 'orders-b');
  await site.closeConsole();
  await site.dropPackets('lost', Number(new URL(source).port));
  await sleep(LOST_FOR_MS);
  const beganAtMs = performance.now();
  await site.succeeds('synod standby promote orders-b --accept-loss --confirm orders-b');
  const tookMs = performance.now() - beganAtMs;
  await standby('put probe 1');
  report(`with a silent site, a promotion takes ${(tookMs / 1000).toFixed(1)} s`, tookMs <= LIMITS.silentMs);
}
