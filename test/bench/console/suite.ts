/**
 * `npm run bench -- console [--hosts 100] [--nodes 50] [--seconds 60] [--only fleet|data] [--json]`: the whole console with a large fleet, in real time.
 * Hosts that are played (hosts-process.ts) are watched by `synod serve` over SSH, and a browser shows the fleet for half of the time,
 * then one cluster. Measured are the engine's process and what a person sees. After that, data.ts measures the tab Data.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { cpus, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startSynod } from '../../fixtures/cli/synod.ts';
import { launchBrowser } from '../../fixtures/console/browser.ts';
import { type GeneratedHost, generateHosts } from './generated-fleet.ts';
import { measureData } from './data.ts';
import { followUsage } from './engine-usage.ts';
import type { HostsReport, Listening, Sampled } from './hosts-process.ts';
import { type FirstScreen, type LongFrame, openFleet, type Screens, watchScreens } from './measure-screens.ts';
import { fillStateFolder } from './state-folder.ts';

interface Options {
  readonly hosts: number;
  readonly nodes: number;
  readonly seconds: number;
}

interface Bench {
  readonly folder: string;
  readonly hosts: readonly GeneratedHost[];
  readonly played: ChildProcess;
  readonly seconds: number;
}

interface Measured {
  readonly engine: { readonly cpuPercent: number; readonly residentBytes: number };
  readonly first: FirstScreen;
  readonly screens: Screens;
  /** From the moment when a node was sampled on its host until the sample was on the screen; ascending. */
  readonly sampleToPixelMs: readonly number[];
}

interface Figure {
  readonly name: string;
  readonly value: number;
  /** It must not be above this; null: told for information. */
  readonly limit: number | null;
}

interface Part {
  readonly figures: readonly Figure[];
  readonly longFrames: Readonly<Record<string, readonly LongFrame[]>>;
}

/** For the hosts to listen, and for the engine to hear all of them. */
const START_MS = 60_000;

/** So many of the frames that took longest are told. */
const FRAMES_SHOWN = 10;

export async function benchConsole(args: readonly string[]): Promise<void> {
  const { options, only, json } = parse(args);
  const fleet = only === 'data' ? null : await benchFleet(options);
  const data = only === 'fleet' ? null : await benchData();
  const figures = [...(fleet?.figures ?? []), ...(data?.figures ?? [])];
  report({ options, figures, longFrames: { ...fleet?.longFrames, ...data?.longFrames } }, json);
}

async function benchData(): Promise<Part> {
  const { visits, readMs } = await measureData();
  const figures = visits.flatMap(({ name, tookMs, longFrames }) => [
    ...(tookMs === null ? [] : [{ name: `Data: ${name}, ms`, value: tookMs, limit: 2000 }]),
    { name: `${tookMs === null ? `Data: ${name},` : ' '} frames over 50 ms`, value: longFrames.length, limit: 0 },
  ]);
  const p99 = readMs[Math.ceil(readMs.length * 0.99) - 1] ?? Number.NaN;
  return {
    figures: [...figures, { name: "Data: a client's reads meanwhile, ms, p99", value: p99, limit: 50 }],
    longFrames: Object.fromEntries(visits.map(({ name, longFrames }) => [name, longFrames])),
  };
}

async function benchFleet(options: Options): Promise<Part> {
  const folder = mkdtempSync(join(tmpdir(), 'sy-bench-'));
  const played = fork(join(import.meta.dirname, 'hosts-process.ts'), [String(options.hosts), String(options.nodes)]);
  try {
    const [listening] = (await once(played, 'message', { signal: AbortSignal.timeout(START_MS) })) as [Listening];
    const hosts = generateHosts(options);
    fillStateFolder(folder, { hosts, ...listening });
    const measured = await measure({ folder, hosts, played, seconds: options.seconds });
    return { figures: figuresOf(measured), longFrames: measured.screens.longFrames };
  } finally {
    played.kill();
    rmSync(folder, { recursive: true });
  }
}

function parse(args: readonly string[]): { options: Options; only: string | undefined; json: boolean } {
  const { values } = parseArgs({
    args: [...args],
    options: {
      hosts: { type: 'string', default: '100' },
      nodes: { type: 'string', default: '50' },
      seconds: { type: 'string', default: '60' },
      only: { type: 'string' },
      json: { type: 'boolean', default: false },
    },
  });
  const whole = (name: keyof Options, most: number) => {
    const value = Number(values[name]);
    if (Number.isInteger(value) && value >= 1 && value <= most) return value;
    throw new RangeError(`--${name} is a whole number from 1 to ${most}, not ${values[name]}`);
  };
  const { only, json } = values;
  if (only !== undefined && only !== 'fleet' && only !== 'data')
    throw new RangeError(`--only is fleet or data, not ${only}`);
  const hosts = whole('hosts', 1000);
  return { options: { hosts, nodes: whole('nodes', hosts), seconds: whole('seconds', 600) }, only, json };
}

async function measure({ folder, hosts, played, seconds }: Bench): Promise<Measured> {
  const sampled: Sampled[] = [];
  played.on('message', (message: HostsReport) => message.kind === 'sampled' && sampled.push(message));
  const browser = await launchBrowser();
  const synod = startSynod(['--state', folder, '--json', 'serve']);
  try {
    const { url } = (await synod.firstObject) as { url: string };
    const signal = AbortSignal.timeout(START_MS);
    while (new Set(sampled.map(({ hostId }) => hostId)).size < hosts.length) await once(played, 'message', { signal });
    const first = await openFleet(browser, url);
    const usage = followUsage(synod.process.pid as number);
    const clusterId = hosts[0]?.node?.clusterId as string;
    const screens = await watchScreens(first.page, { clusterId, screenMs: seconds * 500 });
    return { engine: usage.end(), first, screens, sampleToPixelMs: waits(hosts, sampled, screens.shownSlots) };
  } finally {
    await browser.close();
    synod.process.kill('SIGINT');
    await synod.exited;
  }
}

/** For each sample of a node on the screen: how long until this or a later one was painted. */
function waits(hosts: readonly GeneratedHost[], sampled: readonly Sampled[], shown: Screens['shownSlots']): number[] {
  return hosts
    .slice(0, 5)
    .flatMap(({ hostId, node }) => {
      const seen = shown.filter((one) => one.node === `node-${node?.memberSlot}`);
      const since = seen[0]?.paintedAtUnixMs ?? Infinity;
      return sampled
        .filter((sample) => sample.hostId === hostId && sample.atUnixMs >= since)
        .flatMap(({ decidedUpTo, atUnixMs }) => {
          const first = seen.find(({ slot }) => slot >= (decidedUpTo ?? Infinity));
          return first ? [first.paintedAtUnixMs - atUnixMs] : [];
        });
    })
    .toSorted((a, b) => a - b);
}

function figuresOf({ engine, first, screens, sampleToPixelMs }: Measured): Figure[] {
  const { fleet, opening, overview } = screens.longFrames;
  const percentile = (share: number) => sampleToPixelMs[Math.ceil(sampleToPixelMs.length * share) - 1] ?? Number.NaN;
  return [
    { name: 'engine, % of a core', value: engine.cpuPercent, limit: 20 },
    { name: 'engine, MB resident', value: engine.residentBytes / 1e6, limit: 300 },
    { name: 'JavaScript of the first screen, kB compressed', value: first.scriptBytes / 1000, limit: 500 },
    { name: 'first paint, ms', value: first.firstPaintMs, limit: 1500 },
    { name: 'fleet on the screen, ms', value: first.fleetShownMs, limit: null },
    { name: 'frames over 50 ms, fleet', value: fleet.length, limit: 0 },
    { name: 'frames over 50 ms, opening a cluster', value: opening.length, limit: 0 },
    { name: 'frames over 50 ms, its overview', value: overview.length, limit: 0 },
    { name: 'sample to pixel, ms, p50', value: percentile(0.5), limit: null },
    { name: 'sample to pixel, ms, p99', value: percentile(0.99), limit: 400 },
  ];
}

function report({ options, figures, longFrames }: Part & { options: Options }, json: boolean): void {
  const [load = 0] = loadavg();
  if (json) {
    process.stdout.write(`${JSON.stringify({ ...options, load, figures, longFrames })}\n`);
    return;
  }
  for (const { name, value, limit } of figures) {
    const wanted = limit === null ? '' : `wanted: at most ${limit}${value <= limit ? '' : '  MISSED'}`;
    process.stdout.write(`${name.padEnd(48)} ${value.toFixed(value < 100 ? 1 : 0).padStart(7)}   ${wanted}\n`);
  }
  const longest = Object.values(longFrames)
    .flat()
    .toSorted((a, b) => b.tookMs - a.tookMs);
  for (const { tookMs, work } of longest.slice(0, FRAMES_SHOWN))
    process.stdout.write(`  a frame of ${Math.round(tookMs)} ms: ${work.join(', ') || 'no script'}\n`);
  if (load > cpus().length)
    process.stdout.write(
      `Other work runs on this machine (load ${load.toFixed(1)}): all of it takes longer than it would.\n`,
    );
}
