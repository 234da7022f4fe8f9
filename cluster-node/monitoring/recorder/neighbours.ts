/**
 * Finds the programs that use most of the host's CPUs, disks or memory. A node that systemd confines sees no
 * foreign process, but it sees what each unit uses. Only names are read, never command lines, which may hold secrets.
 */
import { readdir, readlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NeighbourProcess } from '../../shared/contract/calls/recording.ts';
import { readKernelFile } from '../metrics/kernel-files.ts';

type Resource = NeighbourProcess['resource'];

const MIB = 2 ** 20;
const MEASURED_MS = 1000;
const MAX_FOLDERS = 2000;
const READS_AT_ONCE = 8;
const MAX_NAMED = 3;
const DEEPEST_UNIT = 4;
/** USER_HZ is 100 on every platform. */
const TICKS_PER_SECOND = 100;
const BLOCK_BYTES = 4096;
const MAX_FOLIO_BYTES = 2 * MIB;

interface Meter {
  readonly file: string;
  /** Seconds of CPU, or bytes. NaN: the file does not say. */
  readonly read: (text: string) => number;
  /** An upper bound on the usage between two readings of the file. */
  readonly limit?: (before: string, after: string) => number;
}

const figure = (pattern: RegExp, unit: number) => (text: string) => Number(pattern.exec(text)?.[1]) * unit;
const sum = (values: readonly unknown[]) => values.reduce((total: number, one) => total + Number(one), 0);
/** Fields 14 and 15 of proc_pid_stat(5). */
const cpuTicks = (stat: string) =>
  sum(
    stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11, 13),
  );

/**
 * `write_bytes` counts a whole folio of the page cache each time that one becomes dirty, but only the changed blocks
 * reach the device. So a log that syncs 200 bytes at a time seems to write a megabyte each time.
 */
function bytesOfWriteCalls(before: string, after: string): number {
  const growthOf = (pattern: RegExp) => figure(pattern, 1)(after) - figure(pattern, 1)(before);
  const [calls, bytes] = [growthOf(/^syscw: (\d+)/m), growthOf(/^wchar: (\d+)/m)];
  // Mapped files and asynchronous I/O need no write calls.
  const isOfCalls = growthOf(/^write_bytes: (\d+)/m) <= bytes + calls * MAX_FOLIO_BYTES;
  return isOfCalls ? bytes + calls * BLOCK_BYTES : Number.POSITIVE_INFINITY;
}

/** Bytes that all block devices were given since the boot. NaN: unknown. */
async function bytesToDevices({ root }: Host): Promise<number> {
  return figure(/^pgpgout (\d+)/m, 1024)(await readKernelFile(join(root, 'proc/vmstat')));
}

/** `atLeast`: a smaller amount does not explain a shortage. */
const meters: Readonly<Record<Resource, Record<NeighbourProcess['kind'], Meter> & { readonly atLeast: number }>> = {
  cpu: {
    process: { file: 'stat', read: (text) => cpuTicks(text) / TICKS_PER_SECOND },
    unit: { file: 'cpu.stat', read: figure(/^usage_usec (\d+)/m, 1e-6) },
    atLeast: 0.25,
  },
  disk: {
    process: { file: 'io', read: figure(/^write_bytes: (\d+)/m, 1), limit: bytesOfWriteCalls },
    unit: { file: 'io.stat', read: (text) => sum(text.match(/(?<=wbytes=)\d+/g) ?? []) },
    atLeast: 5 * MIB,
  },
  memory: {
    process: { file: 'status', read: figure(/^RssAnon:\s+(\d+)/m, 1024) },
    unit: { file: 'memory.stat', read: figure(/^anon (\d+)/m, 1) },
    atLeast: 256 * MIB,
  },
};

/** The other programs that use enough to explain a shortage. */
export async function programsCausingShortage(resource: Resource, host = THIS_HOST): Promise<NeighbourProcess[]> {
  return (await busiestPrograms(resource, host)).filter(({ amount }) => amount >= meters[resource].atLeast);
}

interface Source {
  readonly kind: NeighbourProcess['kind'];
  readonly folder: string;
}

interface Host {
  /** The folder that has `proc` and `sys`. */
  readonly root: string;
  readonly ownPid: number;
  /** Waits between two readings of the counters, and returns the milliseconds that passed. */
  readonly wait: () => Promise<number>;
}

async function waitASecond(): Promise<number> {
  const beforeMs = performance.now();
  await sleep(MEASURED_MS, null, { ref: false });
  return performance.now() - beforeMs;
}

const THIS_HOST: Host = { root: '/', ownPid: process.pid, wait: waitASecond };

/** The busiest first, without this process. Processes of one name and unit count as one. Never throws. */
export async function busiestPrograms(resource: Resource, host = THIS_HOST): Promise<NeighbourProcess[]> {
  const sources = [...(await processesOf(host)), ...(await unitsOf(host))];
  const amounts = await amountsOf(resource, sources, host);
  const used = sources
    .map((source, at) => ({ ...source, amount: amounts[at] ?? 0 }))
    .filter(({ amount }) => amount > 0);
  const named = await inBatches(used, async ({ kind, folder, amount }) => {
    if (kind === 'unit') return { resource, kind, name: basename(folder), amount };
    const unit = /^(?:0:|\d+:name=systemd):.*?\/([^/\n]+\.(?:service|scope))(?:\/|$)/m.exec(
      await readKernelFile(join(folder, 'cgroup')),
    )?.[1];
    return { resource, kind, name: await programName(folder), amount, ...(unit && { unit }) };
  });
  return largest(named.filter(({ name }) => name !== ''));
}

/** The memory that each source holds, or what it uses per second. NaN: unknown. */
async function amountsOf(resource: Resource, sources: readonly Source[], host: Host): Promise<number[]> {
  const readAll = () =>
    inBatches(sources, ({ kind, folder }) => readKernelFile(join(folder, meters[resource][kind].file)));
  const valueIn = (text: string, { kind }: Source) => (text === '' ? Number.NaN : meters[resource][kind].read(text));
  const before = await readAll();
  if (resource === 'memory') return sources.map((source, at) => valueIn(before[at] ?? '', source));
  const writtenBefore = await bytesToDevices(host);
  const waitedMs = await host.wait();
  const beganMs = performance.now();
  const after = await readAll();
  const seconds = (waitedMs + performance.now() - beganMs) / 1000;
  // Cap each amount at the host's total: a unit counts a write once per device layer, and a process inherits its exited
  // children's counts.
  const written = (await bytesToDevices(host)) - writtenBefore;
  const hostLimit = resource === 'disk' && written >= 0 ? written : Number.POSITIVE_INFINITY;
  return sources.map((source, at) => {
    const [first = '', second = ''] = [before[at], after[at]];
    const limit = meters[resource][source.kind].limit?.(first, second) ?? hostLimit;
    return Math.min(valueIn(second, source) - valueIn(first, source), limit, hostLimit) / seconds;
  });
}

/** Node.js and some other programs give their main thread an uninformative name. */
async function programName(folder: string): Promise<string> {
  const name = await readKernelFile(join(folder, 'comm'));
  return name === 'MainThread' ? basename(await readlink(join(folder, 'exe')).catch(() => name)) : name;
}

/** Prefers processes, whose names say more, to their unit. The unit is used if they are hidden or short-lived. */
function largest(all: readonly NeighbourProcess[]): NeighbourProcess[] {
  const byUnit = Map.groupBy(all, ({ unit }) => unit);
  const isShown = ({ name, amount }: NeighbourProcess) =>
    2 * sum((byUnit.get(name) ?? []).map((one) => one.amount)) >= amount;
  return [...Map.groupBy(all, ({ kind, name, unit }) => `${kind} ${unit} ${name}`).values()]
    .map((same) => same.reduce((total, one) => ({ ...total, amount: total.amount + one.amount })))
    .filter((one) => one.kind === 'process' || !isShown(one))
    .sort((a, b) => b.amount - a.amount)
    .slice(0, MAX_NAMED);
}

async function processesOf({ root, ownPid }: Host) {
  const names = await readdir(join(root, 'proc')).catch(() => []);
  return names
    .filter((name) => /^\d+$/.test(name) && Number(name) !== ownPid)
    .slice(-MAX_FOLDERS)
    .map((name) => ({ kind: 'process' as const, folder: join(root, 'proc', name) }));
}

/** The services and scopes in the unified hierarchy of control groups, without the node's own. */
async function unitsOf({ root, ownPid }: Host) {
  const own = /^0::(.*)$/m.exec(await readKernelFile(join(root, `proc/${ownPid}/cgroup`)))?.[1]?.split('/') ?? [];
  const below = async (folder: string, depth: number): Promise<string[]> => {
    const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
    const found = await inBatches(entries, async (entry) => {
      const { name } = entry;
      if (!entry.isDirectory() || depth > DEEPEST_UNIT) return [];
      if (name === 'unified' || name.endsWith('.slice')) return await below(join(folder, name), depth + 1);
      return /\.(service|scope)$/.test(name) && !own.includes(name) ? [join(folder, name)] : [];
    });
    return found.flat();
  };
  const folders = await below(join(root, 'sys/fs/cgroup'), 0);
  return folders.slice(0, MAX_FOLDERS).map((folder) => ({ kind: 'unit' as const, folder }));
}

async function inBatches<Item, Result>(items: readonly Item[], work: (item: Item) => Promise<Result>) {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += READS_AT_ONCE)
    results.push(...(await Promise.all(items.slice(at, at + READS_AT_ONCE).map(work))));
  return results;
}
