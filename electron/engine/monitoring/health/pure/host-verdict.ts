/**
 * Judges a host by everything that is known about it. Each reason has a next step. Unknown readings are listed as well.
 */
import type { DiskSample, HostSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { FULL_MEMORY_RATIO } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import {
  describeGrowthForecast,
  type GrowthForecast,
} from '../../../../../cluster-node/shared/contract/common/growth.ts';
import {
  formatDuration,
  formatPercent,
  roundDuration,
  upperFirst,
} from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { type HostDevices, storageLayerName } from '../../../../../cluster-node/shared/contract/host/devices.ts';
import type { Drives, HardwareReadings } from '../../../../../cluster-node/shared/contract/host/hardware.ts';
import type { HostFinding } from '../../../../../cluster-node/shared/contract/host/host-report.ts';
import {
  networkCardProblems,
  storageLayerProblems,
} from '../../../../../cluster-node/shared/judgement/device-problems.ts';
import type { DriveVerdict } from '../../../../../cluster-node/shared/judgement/drive-verdict.ts';
import {
  cpuProblems,
  FREE_SPACE_ADVICE,
  temperatureProblems,
  memoryErrorProblems,
  raidProblems,
  BUSIEST_PROGRAMS_ADVICE,
  usedRatioOf,
  diskSpaceProblems,
} from '../../../../../cluster-node/shared/judgement/host-problems.ts';
import type { DiskForecast, HealthReason, HostHealthSummary } from '../../../../contract/monitoring/host-health.ts';
import { DAY_MS } from '../../../../contract/basics/period.ts';
import type { DiskSyncVerdict } from './sync-verdict.ts';

export interface HostFindings {
  readonly hostId: string;
  readonly nowUnixMs: number;
  /** null: there is no recent sample. */
  readonly sample: HostSample | null;
  readonly sampledAtUnixMs: number | null;
  readonly clock: { readonly offsetMs: number | null; readonly doubtMs: number | null };
  /** null: not read, or too old. */
  readonly hardware: HardwareReadings | null;
  readonly drives: Drives | null;
  readonly devices?: readonly HostDevices[] | undefined;
  readonly verdicts: readonly DriveVerdict[];
  readonly foundByNodes?: readonly HostFinding[];
  /** The nodes that expect their data disk to fill up. */
  readonly filling?: readonly { readonly node: string; readonly disk: GrowthForecast }[];
  /** Keyed by mount point. Empty if forecasts were not computed. */
  readonly forecasts: ReadonlyMap<string, DiskForecast>;
  readonly syncs: readonly { readonly node: string; readonly verdict: DiskSyncVerdict }[];
}

/** Warn from this clock offset on. Logs and certificates need the right time, heartbeats and leases do not. */
const CLOCK_WARN_MS = 500;

export function judgeHost(findings: HostFindings): HostHealthSummary {
  const { hostId, sample, sampledAtUnixMs, hardware } = findings;
  const common = {
    hostId,
    sampledAtUnixMs,
    hottestCelsius: maxTemperature(hardware),
    driveLevel: driveLevelOf(findings),
  };
  if (sample === null) {
    const unknowns = [{ subject: 'host', why: 'it has not reported in the last few seconds' }];
    return { ...common, level: 'unknown', headline: 'The host is not reporting.', reasons: [], unknowns };
  }
  const reasons = [
    ...sample.disks.flatMap((disk) => diskReasons(disk, findings)),
    ...growthReasons(findings),
    ...driveReasons(findings),
    ...deviceReasons(findings),
    ...memoryReasons(sample, hardware),
    ...temperatureProblems(hardware),
    ...cpuProblems(sample).map((reason) => ({ ...reason, figure: 'cpu' as const })),
    ...pressureReasons(sample),
    ...clockReasons(findings),
    ...findings.syncs.flatMap(({ node, verdict }) => syncReason(node, verdict)),
  ].sort((a, b) => Number(b.level === 'bad') - Number(a.level === 'bad'));
  const [worst] = reasons;
  return {
    ...common,
    level: worst?.level ?? 'ok',
    headline: worst ? `${upperFirst(worst.subject)}: ${worst.text}` : 'No problems found in the available data.',
    reasons,
    unknowns: unknownsOf(findings),
  };
}

/** A node may know more of a drive: it may have an older baseline, or have seen the drive before it died. */
function driveReasons({ verdicts, foundByNodes = [] }: HostFindings): HealthReason[] {
  const reasons = verdicts.flatMap((verdict) => verdict.reasons);
  const isSaid = ({ subject }: HealthReason) => reasons.some((one) => one.subject === subject && one.level === 'bad');
  for (const { part, ...found } of foundByNodes)
    if (part === 'drive' && found.level === 'bad' && !isSaid(found)) reasons.push(found);
  return reasons;
}

/** Uses both sources: the nodes' findings arrive with the first sample, and the agent reports while nodes are down. */
function deviceReasons({ hardware, devices = [], foundByNodes = [] }: HostFindings): HealthReason[] {
  const sources = [
    ...devices.map(({ layers, cards }) => [...storageLayerProblems(layers), ...networkCardProblems(cards)]),
    ...foundByNodes.map(({ part, ...found }) => (part === 'array' || part === 'network' ? [found] : [])),
    raidProblems(hardware),
  ];
  return sources.reduce((all, more) => [
    ...all,
    ...more.filter((one) => !all.some(({ subject }) => subject === one.subject)),
  ]);
}

function growthReasons({ filling = [] }: HostFindings): HealthReason[] {
  return filling.map(({ node, disk }) => ({
    level: 'warn',
    subject: `data disk of ${node}`,
    text: describeGrowthForecast('disk', disk),
    nextStep: FREE_SPACE_ADVICE,
    figure: 'diskSpace',
  }));
}

function diskReasons(disk: DiskSample, { forecasts, nowUnixMs }: HostFindings): HealthReason[] {
  const subject = `disk ${disk.mountPoint}`;
  const found: HealthReason[] = [];
  const say = (level: 'warn' | 'bad', text: string, nextStep: string) => found.push({ level, subject, text, nextStep });
  if (disk.readOnly === true && disk.holdsData)
    say('bad', 'It is read-only.', 'See the kernel log (`dmesg`), repair the file system and mount it again.');
  for (const reason of diskSpaceProblems(disk))
    found.push(disk.holdsData ? { ...reason, figure: 'diskSpace' } : reason);
  const forecast = forecasts.get(disk.mountPoint);
  if (forecast?.kind === 'fills') {
    const inMs = forecast.earliestUnixMs - nowUnixMs;
    if (inMs < 7 * DAY_MS)
      say(inMs < DAY_MS ? 'bad' : 'warn', `${describeDiskForecast(forecast, nowUnixMs)}.`, FREE_SPACE_ADVICE);
  }
  const waits = Math.max(disk.flushLatencyMs ?? 0, disk.writeLatencyMs ?? 0);
  if (waits >= 100)
    say(
      'warn',
      `A write takes ${Math.round(waits)} ms.`,
      'Check what else uses this disk, and the health of its drive.',
    );
  return found;
}

/** "At the current rate it will be full in about 3 d (between 2 d and 5 d)". */
export function describeDiskForecast(forecast: Extract<DiskForecast, { kind: 'fills' }>, nowUnixMs: number): string {
  const period = (atUnixMs: number) => formatDuration(roundDuration(Math.max(3_600_000, atUnixMs - nowUnixMs)));
  const { fullAtUnixMs, earliestUnixMs, latestUnixMs } = forecast;
  return `At the current rate it will be full in about ${period(fullAtUnixMs)} (between ${period(earliestUnixMs)} and ${period(latestUnixMs)})`;
}

function memoryReasons(sample: HostSample, hardware: HardwareReadings | null): HealthReason[] {
  const found: HealthReason[] = memoryErrorProblems(hardware);
  const used = usedRatioOf(sample.memoryTotalBytes, sample.memoryAvailableBytes);
  if (used !== null && used > FULL_MEMORY_RATIO)
    found.push({
      level: 'warn',
      subject: 'memory',
      figure: 'memory',
      text: `${formatPercent(1 - used)} is available.`,
      nextStep: BUSIEST_PROGRAMS_ADVICE,
    });
  return found;
}

/** Judges the share of the last ten seconds in which some or all processes waited. */
function pressureReasons({ pressure }: HostSample): HealthReason[] {
  const found: HealthReason[] = [];
  const say = (subject: string, text: string, nextStep: string) =>
    found.push({ level: 'warn', subject, text, nextStep });
  if ((pressure.memory?.fullAvg10 ?? 0) >= 5)
    say(
      'memory',
      `All tasks wait for memory ${Math.round(pressure.memory?.fullAvg10 ?? 0)} % of the time.`,
      BUSIEST_PROGRAMS_ADVICE,
    );
  if ((pressure.io?.fullAvg10 ?? 0) >= 40)
    say(
      'disks',
      `All tasks wait for disks ${Math.round(pressure.io?.fullAvg10 ?? 0)} % of the time.`,
      BUSIEST_PROGRAMS_ADVICE,
    );
  return found;
}

/** Only warns if the clock is off by more than the uncertainty of the measurement. */
function clockReasons({ clock }: HostFindings): HealthReason[] {
  const { offsetMs, doubtMs } = clock;
  if (offsetMs === null || Math.abs(offsetMs) - (doubtMs ?? 0) < CLOCK_WARN_MS) return [];
  const known = doubtMs === null ? '' : ` ± ${Math.round(doubtMs)}`;
  const text = `It differs by ${Math.round(offsetMs)}${known} ms from the console's clock.`;
  return [
    {
      level: 'warn',
      subject: 'clock',
      figure: 'clockOffset',
      text,
      nextStep: 'Set up time synchronisation (chrony or systemd-timesyncd) on the machine whose clock is wrong.',
    },
  ];
}

function syncReason(node: string, { level, text }: DiskSyncVerdict): HealthReason[] {
  return level === 'warn'
    ? [
        {
          level,
          subject: `syncs of ${node}`,
          text: `${text}.`,
          nextStep: "Check the node's disk and any other programs that use it.",
        },
      ]
    : [];
}

function unknownsOf({ hardware, devices, drives, verdicts, clock }: HostFindings): HostHealthSummary['unknowns'] {
  const late = 'not read yet, or the data is too old';
  const sections = [
    { subject: 'temperature', why: hardware ? hardware.temperatures.unknown : late },
    { subject: 'memory errors', why: hardware ? hardware.memory.unknown : late },
    { subject: 'arrays', why: hardware ? hardware.raids.unknown : late },
    { subject: 'drives', why: drives ? drives.unknown : late },
    { subject: 'clock', why: clock.doubtMs === null ? 'its offset was measured in one direction only' : null },
    ...unknownDrives(verdicts),
    ...(devices ? unknownLayers(devices) : [{ subject: 'storage and network', why: late }]),
  ];
  return sections.flatMap(({ subject, why }) => (why === null ? [] : [{ subject, why }]));
}

/** Drives that are unknown for the same reason share a line. */
function unknownDrives(verdicts: HostFindings['verdicts']) {
  const drives = verdicts.map(({ drive }) => drive);
  const byReason = Map.groupBy(drives, ({ device, unknown }) => unknown?.replaceAll(device, '') ?? null);
  return [...byReason.values()].map((same) => ({
    subject: `drive${same.length > 1 ? 's' : ''} ${[...new Set(same.map(({ device }) => device))].join(', ')}`,
    why: same[0]?.unknown ?? null,
  }));
}

function unknownLayers(devices: readonly HostDevices[]) {
  const layers = devices.flatMap((one) => one.layers).filter(({ state }) => state === 'unknown');
  return [...Map.groupBy(layers, ({ why }) => why ?? null)].map(([why, same]) => ({
    subject: [...new Set(same.map(storageLayerName))].join(', '),
    why,
  }));
}

export function maxTemperature(hardware: HardwareReadings | null): number | null {
  const all = (hardware?.temperatures.found ?? []).map(({ celsius }) => celsius);
  return all.length === 0 ? null : Math.max(...all);
}

function driveLevelOf(findings: HostFindings): HostHealthSummary['driveLevel'] {
  const judged = [...findings.verdicts.map(({ drive }) => drive), ...driveReasons(findings)];
  const levels = new Set(judged.map(({ level }) => level));
  return (['bad', 'warn', 'ok'] as const).find((level) => levels.has(level)) ?? null;
}
