/** `synod host health`: the health of hosts, disks and drives, with reasons. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import { describeWatch, type Forecast, type HostHealth, type HostHealthSummary } from '../../contract/host-health.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { type GlobalOptions, note, printResult, UsageError, withEngine, withEngineToRead } from '../context.ts';
import { findHost } from '../find.ts';
import { type Lines, labelled, paragraphs } from '../lines.ts';
import { observedFleet } from '../observed.ts';
import type { ReadingClient } from '../reading-client.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';

export function addHostHealthCommand(host: Command, program: Command): void {
  host
    .command('health')
    .argument('[hosts...]', 'hosts to show with disks and drives; default: a summary of all hosts')
    .description('show the health of hosts: disks, memory, temperatures and drives, with reasons')
    .option('--accept-drives', "accept the drives' current values as the baseline for changes")
    .addHelpText('after', '\nExit codes: 0 no critical finding, 1 a critical finding, 2 wrong use.')
    .action(async (names: string[], given: { acceptDrives?: boolean }) => {
      const options = program.opts<GlobalOptions>();
      if (given.acceptDrives && names.length === 0) throw new UsageError('--accept-drives needs the names of hosts');
      const stateDir = resolveStateDir(options.state);
      const judge = async (client: ReadingClient, before?: (hostId: string) => Promise<void>): Promise<void> => {
        const fleet = await observedFleet(client);
        const hosts = new Map(fleet.hosts.map(({ hostId, name }) => [hostId, name]));
        const hostIds = names.map((name) => findHost(fleet, name).hostId);
        for (const hostId of hostIds) await before?.(hostId);
        const judged =
          hostIds.length === 0
            ? await printAll(client, options, hosts)
            : await printEach(client, options, { hosts, hostIds });
        if (judged.some(({ level }) => level === 'bad')) process.exitCode = 1;
      };
      if (!given.acceptDrives) return await withEngineToRead(stateDir, judge);
      await withEngine(stateDir, (client) => judge(client, (hostId) => acceptDrives(client, hostId)));
    });
}

/** An agent asks all drives within this time. */
const FIRST_READING_MS = 110_000;

/** An engine that has just started has no values to accept yet. */
async function acceptDrives(client: EngineClient, hostId: string): Promise<void> {
  for (const endMs = performance.now() + FIRST_READING_MS; performance.now() < endMs; await sleep(500)) {
    const { drivesAtUnixMs, sampledAtUnixMs } = await client.health.get({ hostId });
    if (drivesAtUnixMs !== null || sampledAtUnixMs === null) break;
  }
  for (const warning of (await client.health.acceptDrives({ hostId })).warnings ?? []) note(warning);
}

type Names = ReadonlyMap<string, string>;

async function printAll(client: ReadingClient, options: GlobalOptions, names: Names): Promise<HostHealthSummary[]> {
  const hosts = await client.health.list();
  printResult(options, { ok: true, hosts }, () =>
    hosts.length === 0
      ? 'No hosts yet.'
      : table(
          ['host', 'verdict', 'reasons', 'drives', '°C', 'worst'],
          hosts.map((host) => [
            names.get(host.hostId) ?? host.hostId,
            host.level,
            host.reasons.length,
            host.driveLevel,
            host.hottestCelsius,
            host.headline,
          ]),
        ),
  );
  return hosts;
}

async function printEach(
  client: ReadingClient,
  options: GlobalOptions,
  { hosts: names, hostIds }: { hosts: Names; hostIds: readonly string[] },
): Promise<HostHealth[]> {
  const hosts = await Promise.all(hostIds.map((hostId) => client.health.get({ hostId })));
  printResult(options, { ok: true, hosts }, () =>
    paragraphs(hosts.map((host) => describe(host, names.get(host.hostId) ?? host.hostId))),
  );
  return hosts;
}

function describe(host: HostHealth, name: string): Lines {
  const { disks, drives, syncs, unknowns, reasons, watches = [] } = host;
  return [
    `${name}: ${host.level}. ${host.headline}`,
    reasons.map(({ level, subject, text, nextStep }) => [
      `  ${level}  ${subject}: ${text}`,
      labelled('        next: ', nextStep),
    ]),
    disks.length === 0
      ? []
      : table(['disk', 'used', 'inodes', 'write ms', 'flush ms', 'queue', 'full'], disks.map(diskRow)),
    drives.length === 0
      ? []
      : table(
          ['drive', 'type', 'model', 'verdict', 'hours', '°C', 'changes'],
          drives.map((drive) => [
            drive.device,
            drive.type,
            drive.model,
            drive.level,
            drive.powerOnHours,
            drive.celsius,
            drive.changes.map(({ name, was, now }) => `${name} ${was} → ${now}`).join(', ') || '–',
          ]),
        ),
    syncs.map(({ node, text }) => `syncs of ${node}: ${text}`),
    watches.map((watch) => `while no console runs: ${describeWatch(watch)}`),
    unknowns.map(({ subject, why }) => `unknown: ${subject}: ${why}`),
  ];
}

function diskRow(disk: HostHealth['disks'][number]): (string | number | null)[] {
  const { mountPoint, totalBytes, freeBytes, inodesTotal, inodesFree } = disk;
  return [
    mountPoint,
    share(totalBytes, freeBytes),
    share(inodesTotal, inodesFree),
    rounded(disk.writeLatencyMs),
    rounded(disk.flushLatencyMs),
    rounded(disk.queueDepth),
    sayForecast(disk.forecast),
  ];
}

function share(total: number | null, free: number | null): string | null {
  return total === null || free === null || total === 0 ? null : `${Math.round(100 * (1 - free / total))} %`;
}

function rounded(figure: number | null): string | null {
  return figure === null ? null : figure.toFixed(1);
}

function sayForecast(forecast: Forecast): string {
  if (forecast.kind === 'none') return forecast.why;
  const day = (at: number) => `${new Date(at).toISOString().slice(0, 16)}Z`;
  return `about ${day(forecast.fullAtUnixMs)} (${day(forecast.earliestUnixMs)} to ${day(forecast.latestUnixMs)})`;
}
