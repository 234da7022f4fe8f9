/**
 * `npm run bench -- telemetry [--hosts 100] [--nodes 50] [--seconds 30] [--hours 8] [--json]`: what watching a large fleet costs the
 * engine. Two parts:
 *
 * 1. in real time: each second every host's line comes in on a channel of its own, is parsed by the agents' link, and goes by
 *    observations, views, rings and the history file to one reader of charts. Not in it: SSH, and the browser.
 * 2. hours as fast as they go, with a clock of its own: from observations on, to see whether anything grows.
 */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { setTimeout as pause, setImmediate as turn } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { pino } from 'pino';
import { seriesKey } from '../../../electron/contract/series.ts';
import { Agents, agentTarget } from '../../../electron/engine/hosts/agents/agents.ts';
import { clusterView } from '../../../electron/engine/monitoring/status/views.ts';
import { History } from '../../../electron/engine/monitoring/telemetry/history.ts';
import { Observations } from '../../../electron/engine/monitoring/telemetry/observations.ts';
import { liveSeries } from '../../../electron/engine/monitoring/telemetry/series.ts';
import { HistoryStore } from '../../../electron/engine/monitoring/telemetry/store/history-store.ts';
import { type GeneratedHost, generateHosts, observedClustersOf, sampleAt } from './generated-fleet.ts';

const program = fileURLToPath(
  new URL('../../../electron/engine/monitoring/telemetry/store/thread-main.ts', import.meta.url),
);
const wanted = { cpuPercent: 20, residentMiB: 300 } as const;
const MIB = 2 ** 20;

interface Options {
  readonly hosts: number;
  readonly nodes: number;
  readonly seconds: number;
  readonly hours: number;
}

interface Bench {
  readonly hosts: readonly GeneratedHost[];
  readonly observations: Observations;
  readonly history: History;
  readonly store: HistoryStore;
}

export async function benchTelemetry(args: readonly string[]): Promise<void> {
  const { options, json } = parse(args);
  const folder = mkdtempSync(join(tmpdir(), 'sy-bench-'));
  const path = join(folder, 'history.db');
  const store = new HistoryStore({ program, path, nowUnixMs: Date.now(), onNotice: () => {} });
  const bench = { hosts: generateHosts(options), observations: new Observations(), history: new History(store), store };
  try {
    const live = await realTime(bench, options);
    const long = await manyHours(bench, options);
    const file = { fileMiB: statSync(path).size / MIB, droppedSeconds: store.status.droppedSeconds };
    report({ ...options, ...live, ...long, ...file }, json);
  } finally {
    await store.close();
    rmSync(folder, { recursive: true });
  }
}

function parse(args: readonly string[]): { options: Options; json: boolean } {
  const { values } = parseArgs({
    args: [...args],
    options: {
      hosts: { type: 'string', default: '100' },
      nodes: { type: 'string', default: '50' },
      seconds: { type: 'string', default: '30' },
      hours: { type: 'string', default: '8' },
      json: { type: 'boolean', default: false },
    },
  });
  const whole = (name: keyof Options, most: number) => {
    const value = Number(values[name]);
    if (Number.isInteger(value) && value >= 1 && value <= most) return value;
    throw new RangeError(`--${name} is a whole number from 1 to ${most}, not ${values[name]}`);
  };
  const hosts = whole('hosts', 1000);
  return {
    options: { hosts, nodes: whole('nodes', hosts), seconds: whole('seconds', 600), hours: whole('hours', 48) },
    json: values.json,
  };
}

/** One second of everything after the samples: what the fleet's watch does. */
function everySecond({ hosts, observations, history }: Bench, nowUnixMs: number): void {
  const observedClusters = observedClustersOf(hosts, { nowUnixMs, node: (nodeId) => observations.node(nodeId) });
  const seen = new Map(
    hosts.flatMap(({ hostId }) => {
      const found = observations.host(hostId);
      return found ? [[hostId, found] as const] : [];
    }),
  );
  history.record(nowUnixMs, { observedClusters, hosts: seen, besides: () => ({ clockOffsetMs: 1, clockDoubtMs: 1 }) });
  // Twice a second while a window is open, and once to its channel.
  for (let watch = 0; watch < 2; watch++) JSON.stringify(observedClusters.map(clusterView));
}

async function realTime(bench: Bench, { seconds }: Options) {
  const { hosts, observations, history } = bench;
  const startedAt = Date.now();
  // Made before: what the agents do is not the engine's work.
  const lines = Array.from({ length: seconds }, (_, second) =>
    hosts.map((host) => {
      const sample = sampleAt(host, { second, unixMs: startedAt + second * 1000 });
      return Buffer.from(`${JSON.stringify({ kind: 'sample', sample })}\n`);
    }),
  );
  const outputs = new Map(hosts.map(({ hostId }) => [hostId, new PassThrough()]));
  const hello = { kind: 'hello', protocolVersion: 1, version: '0', hostname: 'bench', pid: 1 };
  const agents = new Agents({
    open: async ({ hostId }) => {
      const stdin = new PassThrough();
      stdin.resume();
      return { stdin, stdout: outputs.get(hostId) ?? new PassThrough(), stderr: new PassThrough() };
    },
    log: pino({ level: 'silent' }),
    clock: Date.now,
  });
  let heard = 0;
  agents.listen({
    onSample: (received) => {
      heard += 1;
      observations.take(received);
    },
    onNodeEvents: () => {},
    onState: () => {},
  });
  for (const { hostId } of hosts) {
    agents.attach(agentTarget({ hostId, name: hostId }, { runtimeVersion: '0', releaseVersion: '0', place: 'home' }));
    outputs.get(hostId)?.write(`${JSON.stringify(hello)}\n`);
  }
  const reading = read(history, hosts);
  await pause(500);
  const before = process.cpuUsage();
  const began = performance.now();
  for (const second of lines) {
    for (const [at, line] of second.entries()) outputs.get(hosts[at]?.hostId ?? '')?.write(line);
    await turn();
    everySecond(bench, Date.now());
    await pause(Math.max(0, began + 1000 * (lines.indexOf(second) + 1) - performance.now()));
  }
  const { user, system } = process.cpuUsage(before);
  const tookMs = performance.now() - began;
  const rows = await reading.stop();
  await agents.close();
  if (heard < hosts.length * seconds * 0.95) throw new Error(`only ${heard} samples were heard`);
  return {
    cpuPercent: (user + system) / 10 / tookMs,
    residentMiB: process.memoryUsage.rss() / MIB,
    rowsRead: rows,
  };
}

/** One window with the charts of one cluster. */
function read(history: History, hosts: readonly GeneratedHost[]): { stop: () => Promise<number> } {
  const left = new AbortController();
  const keys = hosts
    .slice(0, 5)
    .flatMap(({ hostId, node }) => [
      seriesKey(hostId, 'cpuRatio'),
      ...(node ? [seriesKey(node.nodeId, 'fsyncP99Ms'), seriesKey(node.nodeId, 'decidedUpTo')] : []),
    ]);
  const work = (async () => {
    let rows = 0;
    for await (const batch of liveSeries({ history, keys, windowMs: 300_000, signal: left.signal }))
      rows += JSON.parse(JSON.stringify(batch)).atUnixMs.length;
    return rows;
  })();
  return {
    stop: () => {
      left.abort();
      return work;
    },
  };
}

async function manyHours(bench: Bench, { hours }: Options) {
  const { hosts, observations, store } = bench;
  const start = Date.now() + 60_000;
  const residentMiB: number[] = [];
  for (let second = 0; second < hours * 3600; second++) {
    const unixMs = start + second * 1000;
    for (const host of hosts)
      observations.take({
        hostId: host.hostId,
        sample: sampleAt(host, { second, unixMs }),
        atUnixMs: unixMs,
        clockOffsetMs: 0,
      });
    everySecond(bench, unixMs);
    // As fast as the disk allows: nothing is to be dropped here.
    while (store.status.waitingSeconds > 10) await pause(1);
    if (second % 3600 === 3599) {
      globalThis.gc?.();
      residentMiB.push(process.memoryUsage.rss() / MIB);
      process.stderr.write(`hour ${residentMiB.length}: ${Math.round(residentMiB.at(-1) ?? 0)} MiB\n`);
    }
    if (second % 20 === 0) await turn();
  }
  // In the first hour the rings fill.
  const settled = residentMiB.slice(1);
  const growthMiB = settled.length < 2 ? null : (settled.at(-1) ?? 0) - (settled[0] ?? 0);
  return { hourlyResidentMiB: residentMiB.map(Math.round), growthMiB };
}

function report(
  figures: Readonly<Record<string, unknown>> & { cpuPercent: number; residentMiB: number },
  json: boolean,
): void {
  if (json) return void process.stdout.write(`${JSON.stringify({ ...figures, wanted })}\n`);
  for (const [name, value] of Object.entries(figures)) {
    const limit = Object.hasOwn(wanted, name) ? `  wanted: under ${wanted[name as keyof typeof wanted]}` : '';
    process.stdout.write(
      `${name.padEnd(20)} ${typeof value === 'number' ? value.toFixed(1) : String(value)}${limit}\n`,
    );
  }
}
