/** The health of hosts, disks and drives, with reasons. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type StorageLayer,
  storageLayerDetails,
  storageLayerName,
  describeStorageLayerState,
} from '../../../cluster-node/shared/contract/host/devices.ts';
import {
  describeProcessUsage,
  networkCardColumns,
  describeHardwareMonitoring,
  type DiskForecast,
  type HostHealth,
  type HostHealthSummary,
} from '../../contract/monitoring/host-health.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { defineCommand } from '../parsing/command.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { withEngine, withReadOnlyEngine } from '../starting/with-engine.ts';
import { findHost } from '../parsing/find.ts';
import { type OutputLines, labelledLines, joinParagraphs } from '../printing/lines.ts';
import { awaitObservedFleet, awaitObservedHosts } from '../running/observed.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import { formatTable } from '../printing/table.ts';
import { formatInstant } from '../printing/times.ts';

export const hostHealthCommand = defineCommand('host health [hosts...]', {
  about:
    'show the storage, network and memory health of hosts, and their busiest programs; exit with code 1 if a critical problem is found',
  args: { hosts: 'hosts to show in detail (default: a summary of all hosts)' },
  options: {
    '--accept-drives':
      'treat the current state of drives, storage paths and network interfaces as normal, for example to clear the alert about a drive that you removed',
  },
  engine: 'none',
  run(given) {
    const use = { ...given, isOnDemand: given.hosts.length > 0 };
    if (!given.acceptDrives) return withReadOnlyEngine(use, (client) => printHealth(given, client));
    if (given.hosts.length === 0) throw new UsageError('--accept-drives needs at least one host name');
    return withEngine(use, (client) => printHealth(given, client, (hostId) => acceptDrives(client, hostId)));
  },
});

async function printHealth(
  given: GlobalOptions & { hosts: string[] },
  client: ReadOnlyClient,
  before?: (hostId: string) => Promise<void>,
): Promise<void> {
  const fleet = await (given.hosts.length === 0 ? awaitObservedFleet(client) : awaitObservedHosts(client, given.hosts));
  const nameOf = ({ hostId }: HostHealthSummary) => fleet.hosts.find((one) => one.hostId === hostId)?.name ?? hostId;
  const hostIds = given.hosts.map((name) => findHost(fleet, name).hostId);
  for (const hostId of hostIds) await before?.(hostId);
  const named = await Promise.all(hostIds.map((hostId) => detailsOf(client, hostId)));
  const hosts = named.length > 0 ? named : await client.health.list();
  printResult(given, { hosts }, () =>
    named.length > 0
      ? joinParagraphs(named.map((one) => describe(one, nameOf(one))))
      : (formatTable(hosts, { host: nameOf, ...summaryColumns }) ?? 'No hosts yet.'),
  );
  if (hosts.some(({ level }) => level === 'bad')) process.exitCode = 1;
}

type Details = HostHealth & { readonly busiest: Awaited<ReturnType<ReadOnlyClient['health']['busiest']>> };

/** An agent sends its first reading of the devices within this time, even if a tool hangs. */
const FIRST_DEVICES_MS = 20_000;

async function detailsOf(client: ReadOnlyClient, hostId: string): Promise<Details> {
  const busiest = await client.health.busiest({ hostId });
  for (const endMs = performance.now() + FIRST_DEVICES_MS; ; await sleep(250)) {
    const health = await client.health.get({ hostId });
    const mayCome = busiest.unknown === null && health.watches.length > 0 && performance.now() < endMs;
    if ((health.devices !== undefined && health.sampledAtUnixMs !== null) || !mayCome) return { ...health, busiest };
  }
}

/** An agent asks all drives within this time. */
const FIRST_READING_MS = 110_000;

/** An engine that has just started has no values to accept yet. */
async function acceptDrives(client: EngineClient, hostId: string): Promise<void> {
  for (const endMs = performance.now() + FIRST_READING_MS; performance.now() < endMs; await sleep(500)) {
    const { drivesAtUnixMs, sampledAtUnixMs } = await client.health.get({ hostId });
    if (drivesAtUnixMs !== null || sampledAtUnixMs === null) break;
  }
  for (const warning of (await client.health.acceptDrives({ hostId })).warnings ?? []) printNote(warning);
}

function describe(host: Details, name: string): OutputLines {
  const { disks, drives, syncs, unknowns, reasons, busiest, devices = [], watches } = host;
  if (watches.length === 0 && host.level === 'unknown')
    return `${name}: unknown. Hosts without nodes are not monitored. To check it: synod host check ${name}`;
  return [
    `${name}: ${host.level}. ${host.headline}`,
    reasons.map(({ level, subject, text, nextStep }) => [
      `  ${level}  ${subject}: ${text}`,
      labelledLines('        next: ', nextStep),
    ]),
    formatTable(disks, diskColumns) ?? [],
    devices.map(({ dataDir, layers }) => [`storage devices for ${dataDir}:`, layers.map(describeLayer)]),
    formatTable(drives, driveColumns) ?? [],
    formatTable(devices[0]?.cards ?? [], networkCardColumns) ?? [],
    busiest.unknown === null
      ? ['busiest programs:', formatTable(busiest.programs, programColumns) ?? []]
      : `unknown: busiest programs: ${busiest.unknown}`,
    syncs.map(({ node, text }) => `syncs of ${node}: ${text}`),
    watches.map((watch) => `while no console runs: ${describeHardwareMonitoring(watch)}`),
    unknowns.map(({ subject, why }) => `unknown: ${subject}: ${why}`),
  ];
}

function describeLayer(layer: StorageLayer): string {
  const details = storageLayerDetails(layer);
  return `${'  '.repeat(layer.depth + 1)}${storageLayerName(layer)}${details && ` (${details})`}: ${describeStorageLayerState(layer)}`;
}

const summaryColumns: TableColumns<HostHealthSummary> = {
  verdict: (one) => one.level,
  reasons: (one) => one.reasons.length,
  drives: (one) => one.driveLevel,
  '°C': (one) => one.hottestCelsius,
  worst: (one) => one.headline,
};

const diskColumns: TableColumns<HostHealth['disks'][number]> = {
  disk: (one) => one.mountPoint,
  used: (one) => share(one.totalBytes, one.freeBytes),
  inodes: (one) => share(one.inodesTotal, one.inodesFree),
  'write ms': (one) => one.writeLatencyMs?.toFixed(1) ?? null,
  'flush ms': (one) => one.flushLatencyMs?.toFixed(1) ?? null,
  queue: (one) => one.queueDepth?.toFixed(1) ?? null,
  full: (one) => describeForecast(one.forecast),
};

const programColumns: TableColumns<Details['busiest']['programs'][number]> = {
  by: ({ resource }) => ({ cpu: 'CPU', memory: 'memory', disk: 'writes' })[resource],
  program: ({ kind, name }) => (kind === 'process' ? name : '(whole unit)'),
  unit: ({ kind, name, unit }) => (kind === 'unit' ? name : (unit ?? '–')),
  uses: describeProcessUsage,
};

const driveColumns: TableColumns<HostHealth['drives'][number]> = {
  drive: (one) => one.device,
  type: (one) => one.type,
  model: (one) => one.model,
  verdict: (one) => one.level,
  hours: (one) => one.powerOnHours,
  '°C': (one) => one.celsius,
  changes: (one) => one.changes.map(({ name, was, now }) => `${name} ${was} → ${now}`).join(', ') || '–',
};

function share(total: number | null, free: number | null): string | null {
  return total === null || free === null || total === 0 ? null : `${Math.round(100 * (1 - free / total))} %`;
}

function describeForecast(forecast: DiskForecast): string {
  if (forecast.kind === 'none') return forecast.why;
  const day = (at: number) => formatInstant(at, `${new Date(at).toISOString().slice(0, 16)}Z`);
  return `about ${day(forecast.fullAtUnixMs)} (${day(forecast.earliestUnixMs)} to ${day(forecast.latestUnixMs)})`;
}
