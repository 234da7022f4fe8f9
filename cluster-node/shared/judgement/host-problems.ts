/** Judges what anybody on a host can read: space, CPU, arrays, memory errors and temperatures. */
import { BUSY_CPU_RATIO, FULL_DISK_RATIO } from '../contract/common/conditions.ts';
import type { StorageLayer } from '../contract/host/devices.ts';
import { type HardwareReadings, raidSeverity } from '../contract/host/hardware.ts';
import type { DiskSample, HostSample } from '../contract/calls/sample.ts';
import { formatPercent } from '../contract/common/wording.ts';
import { badHostComponents } from './node-conditions.ts';
import { type ProblemSubject, type HealthProblem, healthProblemOf } from './health-problem.ts';

export interface HostProblem {
  readonly level: 'warn' | 'bad';
  /** Such as "disk /srv/data" or "memory". */
  readonly subject: string;
  /** The affected network card. */
  readonly card?: string | undefined;
  readonly text: string;
  readonly nextStep: string;
}

export const BUSIEST_PROGRAMS_ADVICE =
  "Check the host's busiest programs, and limit or move any that do not belong there.";
export const FREE_SPACE_ADVICE = 'Free some space, or move the data to another disk.';

/** One problem for each host component that is judged bad. */
export function hostHealthProblems(host: ProblemSubject, reasons: readonly HostProblem[]): HealthProblem[] {
  return badHostComponents(reasons).map((part) => healthProblemOf('hostBad', host, part));
}

export type DiskSpace = Pick<DiskSample, 'mountPoint' | 'totalBytes' | 'freeBytes' | 'inodesTotal' | 'inodesFree'>;

export function diskSpaceProblems(disk: DiskSpace): HostProblem[] {
  const subject = `disk ${disk.mountPoint}`;
  const found: HostProblem[] = [];
  const say = (level: 'warn' | 'bad', text: string, nextStep: string) => found.push({ level, subject, text, nextStep });
  const used = usedRatioOf(disk.totalBytes, disk.freeBytes);
  if (used !== null && used >= 0.97) say('bad', `${formatPercent(used)} of its space is used.`, FREE_SPACE_ADVICE);
  else if (used !== null && used >= FULL_DISK_RATIO)
    say('warn', `${formatPercent(used)} of its space is used.`, FREE_SPACE_ADVICE);
  const inodes = usedRatioOf(disk.inodesTotal, disk.inodesFree);
  if (inodes !== null && inodes >= 0.9)
    say(inodes >= 0.97 ? 'bad' : 'warn', `${formatPercent(inodes)} of its inodes are used.`, 'Remove unneeded files.');
  return found;
}

/** Uses the pressure (ten seconds) and the load average (one minute), so that one busy second is not a problem. */
export function cpuProblems(host: Pick<HostSample, 'cpuRatio' | 'cpuCount' | 'load1' | 'pressure'>): HostProblem[] {
  const reason = { level: 'warn', subject: 'CPU', nextStep: BUSIEST_PROGRAMS_ADVICE } as const;
  const waitingPercent = Math.round(host.pressure.cpu?.someAvg10 ?? 0);
  if (waitingPercent >= 60) return [{ ...reason, text: `Tasks wait for a CPU ${waitingPercent} % of the time.` }];
  const used = host.cpuRatio ?? 0;
  const isFull = used >= BUSY_CPU_RATIO && (host.load1 ?? 0) >= host.cpuCount / 2;
  return isFull ? [{ ...reason, text: `${formatPercent(used)} of it is in use.` }] : [];
}

/** Leaves out the arrays among `underData`, of which `storageLayerProblems` says more. */
export function raidProblems(
  hardware: HardwareReadings | null,
  underData: readonly StorageLayer[] = [],
): HostProblem[] {
  const others = hardware?.raids.found.filter(
    (raid) => !underData.some(({ kind, name }) => kind === 'md' && name === raid.name),
  );
  return (others ?? []).flatMap((raid) => {
    const { name, isActive, disks, working, action, progressRatio } = raid;
    const subject = `array ${name}`;
    if (!isActive)
      return [
        { level: 'bad', subject, text: 'It is not active.', nextStep: `See \`mdadm --detail /dev/${name}\`.` },
      ] as const;
    const level = raidSeverity(raid);
    if (level === 'ok') return [];
    const done = progressRatio === null ? '' : `, ${formatPercent(progressRatio)} done`;
    const text = `${working} of ${disks} disks are working${action === null ? '' : `; ${action}${done}`}.`;
    const nextStep =
      level === 'bad'
        ? `Replace the missing disk: \`mdadm --detail /dev/${name}\`.`
        : 'Wait until it has finished, and avoid heavy load on the array until then.';
    return [{ level, subject, text, nextStep }] as const;
  });
}

export function memoryErrorProblems(hardware: HardwareReadings | null): HostProblem[] {
  return (hardware?.memory.found ?? []).flatMap((controller): HostProblem[] => {
    const { name, corrected, uncorrected, modules } = controller;
    const where = modules.length === 0 ? name : modules.map(({ label }) => label).join(', ');
    const nextStep = `Replace the memory module (${where}).`;
    if (uncorrected > 0)
      return [
        {
          level: 'bad',
          subject: 'memory',
          text: `${uncorrected} errors could not be corrected (${where}): data may be corrupted.`,
          nextStep,
        },
      ];
    return corrected > 0
      ? [
          {
            level: 'warn',
            subject: 'memory',
            text: `${corrected} errors were corrected since boot (${where}).`,
            nextStep,
          },
        ]
      : [];
  });
}

export function temperatureProblems(hardware: HardwareReadings | null): HostProblem[] {
  return (hardware?.temperatures.found ?? []).flatMap(({ sensor, celsius, criticalCelsius }) => {
    if (criticalCelsius === null || celsius < criticalCelsius - 10) return [];
    const level = celsius >= criticalCelsius ? 'bad' : 'warn';
    const text = `${sensor} is at ${celsius} °C; the critical temperature is ${criticalCelsius} °C.`;
    return [
      { level, subject: 'temperature', text, nextStep: 'Check the fans and the airflow around the host.' },
    ] as const;
  });
}

/** The part that is used. */
export function usedRatioOf(total: number | null, free: number | null): number | null {
  return total === null || free === null || total <= 0 ? null : Math.min(1, Math.max(0, 1 - free / total));
}
