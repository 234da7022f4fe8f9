/**
 * `npm run bench -- team [--consoles 20] [--seconds 30]`: one `synod serve` watches a lab cluster of three nodes.
 *
 * It is measured without a console, with the consoles, and with one more console that has stopped reading. A console is a
 * connection with the streams and the polls of the fleet, a cluster's overview and charts, and the audit log, all at
 * once and at the rate of an active window. Half are viewers, and half operators. The exit code is 1 if a limit is missed.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { metricsOf } from '../../../electron/contract/monitoring/metrics.ts';
import { total } from '../../../electron/shared/statistics.ts';
import { resultOf } from '../../fixtures/aged/aged-cluster.ts';
import { builtCommand } from '../../fixtures/built.ts';
import { startSynod } from '../../fixtures/cli/synod.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { connectTab, type Tab, useLink } from '../../fixtures/serve/browser-client.ts';
import { followUsage } from './engine-usage.ts';

/** For the engine to connect and to read the hosts' records. */
const SETTLE_MS = 15_000;
const POLL_MS = 5000;
/** The samples' sizes and the phases of periodic work vary by this much between two periods. */
const TRAFFIC_NOISE = 1.1;

interface Bench {
  readonly pid: number;
  readonly seconds: number;
  readonly cluster: ClusterView;
  readonly connect: (name: string, role: 'viewer' | 'operator') => Promise<Tab>;
}

export async function benchTeam(args: readonly string[]): Promise<void> {
  const options = { consoles: { type: 'string', default: '20' }, seconds: { type: 'string', default: '30' } } as const;
  const { values } = parseArgs({ args: [...args], options });
  const folder = mkdtempSync(join(tmpdir(), 'sy-'));
  const synod = new Synod(builtCommand, folder);
  try {
    await resultOf(synod, 'lab up --hosts 3');
    await resultOf(synod, 'cluster create c --hosts host-1,host-2,host-3');
    const serve = startSynod(['--state', join(folder, 'state'), '--json', 'serve'], { HOME: folder });
    try {
      const { origin } = new URL((await serve.firstObject)['url'] as string);
      const [cluster] = (await resultOf<{ clusters: [ClusterView] }>(synod, 'status')).clusters;
      const connect: Bench['connect'] = async (name, role) => {
        const { url } = await resultOf<{ url: string }>(synod, `people add ${name} --role ${role}`);
        return await connectTab(origin, await useLink(url));
      };
      const bench = { pid: serve.process.pid as number, seconds: Number(values.seconds), cluster, connect };
      await compare(bench, Number(values.consoles));
    } finally {
      serve.process.kill('SIGINT');
      await serve.exited;
    }
  } finally {
    await synod.callQuickly(['lab', 'down', '--confirm', 'lab']);
    synod.close();
    rmSync(folder, { recursive: true });
  }
}

async function compare(bench: Bench, consoles: number): Promise<void> {
  const probe = await bench.connect('probe', 'viewer');
  await sleep(SETTLE_MS);
  const alone = await measure(bench, probe);

  const tabs: Tab[] = [];
  for (let at = 0; at < consoles; at++) tabs.push(await bench.connect(`person-${at}`, at % 2 ? 'operator' : 'viewer'));
  for (const tab of tabs) {
    await showScreens(tab, bench.cluster);
    await sleep(POLL_MS / consoles);
  }
  const shared = await measure(bench, probe);

  const stalled = await bench.connect('stalled', 'operator');
  await showScreens(stalled, bench.cluster);
  stalled.socket.pause();
  // Enough unread data to fill the system's buffers, which would otherwise hide the stall.
  const charts = { keys: seriesOf(bench.cluster), windowMs: 3_600_000 };
  for (let at = 0; at < 10; at++) {
    stalled.client.history.live(charts).catch(() => undefined);
    await sleep(1000);
  }
  const beside = await measure(bench, probe);

  if (beside.unreadKB === 0) throw new Error('the stalled console has not filled the buffers');
  const lost = tabs.filter(({ socket }) => socket.readyState !== socket.OPEN).length;
  for (const { socket } of [probe, stalled, ...tabs]) socket.terminate();
  process.stdout.write(`${JSON.stringify({ consoles, alone, shared, besideStalled: beside }, null, 2)}\n`);
  const limits = {
    'the consoles add no SSH traffic': shared.sshBytesPerSecond <= alone.sshBytesPerSecond * TRAFFIC_NOISE,
    'the engine stays under half a core': Math.max(shared.cpuPercent, beside.cpuPercent) < 50,
    'a stalled console delays nobody': lost === 0 && beside.callP99Ms <= Math.max(50, 2 * shared.callP99Ms),
  };
  for (const [limit, isKept] of Object.entries(limits))
    process.stdout.write(`${isKept ? 'kept' : 'MISSED'}: ${limit}\n`);
  if (Object.values(limits).includes(false)) process.exitCode = 1;
}

/** `probe` makes twenty small calls a second, and shows no screen. */
async function measure({ pid, seconds }: Bench, probe: Tab) {
  const [usage, before, fromMs] = [followUsage(pid), socketsOf(pid), performance.now()];
  const callsMs: number[] = [];
  while (performance.now() - fromMs < seconds * 1000) {
    const askedAtMs = performance.now();
    await probe.client.console.me();
    callsMs.push(performance.now() - askedAtMs);
    await sleep(50);
  }
  const [after, tookSeconds] = [socketsOf(pid), (performance.now() - fromMs) / 1000];
  const { cpuPercent, residentBytes } = usage.end();
  const percentile = (share: number) => callsMs.toSorted((a, b) => a - b)[Math.ceil(callsMs.length * share) - 1] ?? NaN;
  return {
    sshBytesPerSecond: Math.round((after.sshBytes - before.sshBytes) / tookSeconds),
    cpuPercent: Math.round(cpuPercent),
    residentMB: Math.round(residentBytes / 1e6),
    callP50Ms: Number(percentile(0.5).toFixed(1)),
    callP99Ms: Number(percentile(0.99).toFixed(1)),
    unreadKB: Math.round(after.unreadBytes / 1000),
  };
}

/** The kernel's counts. The connections that the engine has opened itself are its SSH connections. */
function socketsOf(pid: number) {
  const rowsOf = (state: string) =>
    execFileSync('ss', ['-tinpHO', 'state', state], { encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.includes(`pid=${pid},`))
      .map((line) => ({ line, columns: line.trim().split(/\s+/) }));
  const served = new Set(rowsOf('listening').map(({ columns }) => columns[2]));
  const all = rowsOf('established');
  const ssh = all.filter(({ columns }) => !served.has(columns[2]));
  if (ssh.length === 0) throw new Error('the engine has no SSH connection');
  const counts = ssh.flatMap(({ line }) => [...line.matchAll(/\bbytes_(?:sent|received):(\d+)/g)]);
  return {
    sshBytes: total(counts, ([, bytes]) => Number(bytes)),
    unreadBytes: total(all, ({ columns }) => Number(columns[1])),
  };
}

function seriesOf({ clusterId, nodes }: ClusterView): string[] {
  const charted = (id: string, kind: 'cluster' | 'node' | 'host') =>
    metricsOf(kind).flatMap(([name, { title }]) => (title === undefined ? [] : `${id}/${name}`));
  return [
    ...charted(clusterId, 'cluster'),
    ...nodes.flatMap(({ nodeId, hostId }) => [...charted(nodeId, 'node'), ...charted(hostId, 'host')]),
  ];
}

/** Lasts until the tab is closed. A call that fails before that closes it. */
async function showScreens({ client, socket, closed }: Tab, cluster: ClusterView): Promise<void> {
  const { clusterId } = cluster;
  const streams: AsyncIterable<unknown>[] = await Promise.all([
    client.fleet.changes({ intervalMs: 250 }),
    client.health.changes(),
    client.incidents.changes(),
    client.events.watch({ clusterId, limit: 60 }),
    client.history.live({ keys: seriesOf(cluster), windowMs: 300_000 }),
  ]);
  const fail = () => socket.terminate();
  const read = async (stream: AsyncIterable<unknown>) => {
    for await (const _ of stream);
  };
  for (const stream of streams) read(stream).catch(fail);
  const poll = () =>
    Promise.all([
      client.history.marks({ clusterId }),
      client.history.coverage(),
      client.incidents.unsearched(),
      client.audit.list({ limit: 100, isFromCopy: true }),
    ]);
  await poll();
  const timer = setInterval(() => void poll().catch(fail), POLL_MS);
  void closed.then(() => clearInterval(timer));
}
