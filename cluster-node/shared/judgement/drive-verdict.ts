/** Judges a drive by its self-assessment, its attributes, and their changes since the baseline. */
import type { Drive, DriveBaseline, DriveHealth } from '../contract/host/hardware.ts';
import {
  type DriveProblemCause,
  smartAttributeCauseOf,
  nvmeCriticalWarnings,
  smartMeaningOf,
  SCSI_OVERHEAT_SENSE_CODE,
} from './drive-meaning.ts';
import { driveLifeUsedPercent } from './drive-wear.ts';
import type { HostProblem } from './host-problems.ts';

export interface DriveVerdict {
  readonly drive: DriveHealth;
  readonly reasons: readonly HostProblem[];
}

const LIFE_WARN_PERCENT = 80;
const LIFE_BAD_PERCENT = 100;
const HOT_CELSIUS = 60;
const TOO_HOT_CELSIUS = 70;
const replace = 'Replace the drive soon: move the node to another disk or host first.';
const cool = 'Check the fans and the airflow around the drive.';
const watch = 'Monitor the drive: with a stable count it may last for years, with a rising count it will not.';

/** Urgency and next step for each cause. */
const byCause: Readonly<Record<DriveProblemCause, { readonly level: 'warn' | 'bad'; readonly nextStep: string }>> = {
  drive: { level: 'bad', nextStep: replace },
  heat: { level: 'warn', nextStep: cool },
  cable: {
    level: 'warn',
    nextStep: 'Check its cable and the backplane contacts; the drive itself may be fine.',
  },
  use: {
    level: 'warn',
    nextStep: 'Plan a replacement: the drive is past its rated life, although it may still work for years.',
  },
};

export function judgeDrive(drive: Drive, baseline: DriveBaseline | null): DriveVerdict {
  if (drive.unknown !== null) return { drive: { ...drive, level: 'unknown', baseline, changes: [] }, reasons: [] };
  const subject = driveName(drive);
  const changes = changesOf(drive, baseline);
  const found: Omit<HostProblem, 'subject'>[] = [
    ...ownVerdict(drive),
    ...standingSigns(drive, changes),
    ...changes.flatMap(({ level, key, name, was, now, meaning }) =>
      level === 'ok'
        ? []
        : [
            {
              level,
              text: `${smartMeaningOf(drive, { key, name })?.what ?? key}: ${was} → ${now}. ${meaning}`,
              nextStep: level === 'bad' ? replace : watch,
            },
          ],
    ),
    ...thresholds(drive),
    ...life(drive),
    ...heat(drive),
  ];
  const reasons = found.map((reason) => ({ ...reason, subject }));
  const level = reasons.some((reason) => reason.level === 'bad') ? 'bad' : reasons.length > 0 ? 'warn' : 'ok';
  return { drive: { ...drive, level, baseline, changes }, reasons };
}

export function driveName({ device, type, model }: Drive): string {
  const behind = type.includes(',') ? ` (${type})` : '';
  return `drive ${device}${behind}${model === null ? '' : `, ${model}`}`;
}

/** A drive is identified by its serial number, so it may be plugged in elsewhere on the host. */
export function driveIdentityOf({ serial, device, type }: Drive): string {
  return serial ?? `${device} ${type}`;
}

export function driveBaselineOf({ attributes }: Drive, atUnixMs: number): DriveBaseline {
  return { atUnixMs, values: Object.fromEntries(attributes.map(({ key, value }) => [key, value])) };
}

function changesOf(drive: Drive, baseline: DriveBaseline | null): DriveHealth['changes'] {
  if (baseline === null) return [];
  return drive.attributes.flatMap(({ key, name, value }): DriveHealth['changes'] => {
    const was = baseline.values[key];
    const meaning = smartMeaningOf(drive, { key, name });
    if (was === undefined || was === value || meaning === null) return [];
    const since = { key, name, was, now: value, sinceUnixMs: baseline.atUnixMs };
    if (value < was)
      return [
        { ...since, meaning: 'The count decreased: sectors were rewritten, or counters were reset.', level: 'ok' },
      ];
    return [{ ...since, meaning: meaning.onRise, level: meaning.rising }];
  });
}

function ownVerdict(drive: Drive): Omit<HostProblem, 'subject'>[] {
  const critical = drive.attributes.find(({ key }) => key === 'nvme-critical-warning')?.value ?? 0;
  const found = nvmeCriticalWarnings(critical);
  const warnings = found.map(({ text, cause }) => ({
    level: 'bad' as const,
    text: `The drive warns: ${text}.`,
    nextStep: byCause[cause].nextStep,
  }));
  if (drive.attributes.some(({ key, value }) => key === 'scsi-exception' && value === SCSI_OVERHEAT_SENSE_CODE))
    return [{ level: 'bad', text: 'The drive warns: the temperature is out of range.', nextStep: cool }];
  // An NVMe drive with any critical warning also reports that it has not passed.
  const isHeatAlone = found.length > 0 && found.every(({ cause }) => cause === 'heat');
  if (drive.passed !== false || isHeatAlone) return warnings;
  return [{ level: 'bad', text: 'SMART says that it is failing.', nextStep: replace }, ...warnings];
}

/** Problems that were already in the baseline and have not increased. */
function standingSigns(drive: Drive, changes: DriveHealth['changes']): Omit<HostProblem, 'subject'>[] {
  const risen = new Set(changes.filter(({ level }) => level !== 'ok').map(({ key }) => key));
  return drive.attributes.flatMap(({ key, name, value }) => {
    const meaning = smartMeaningOf(drive, { key, name });
    if (meaning?.standing == null || value === 0 || risen.has(key)) return [];
    return [
      {
        level: meaning.standing,
        text: `${value} ${meaning.what}, no more than when it was first seen.`,
        nextStep: watch,
      },
    ];
  });
}

/**
 * Attributes that have reached the manufacturer's threshold. 0 means no threshold. Only a pre-failure attribute means
 * that the drive is failing.
 */
function thresholds({ attributes }: Drive): Omit<HostProblem, 'subject'>[] {
  return attributes.flatMap((attribute) => {
    const { name, normalised, threshold } = attribute;
    if (normalised === null || threshold === null || threshold === 0 || normalised > threshold) return [];
    const text = `${name} is at ${normalised}, the manufacturer's limit is ${threshold}.`;
    const cause = smartAttributeCauseOf(attribute);
    return [{ text, ...byCause[cause === 'drive' && attribute.isPrefail === false ? 'use' : cause] }];
  });
}

function life(drive: Drive): Omit<HostProblem, 'subject'>[] {
  const used = driveLifeUsedPercent(drive);
  if (used === null || used < LIFE_WARN_PERCENT) return [];
  const level = used >= LIFE_BAD_PERCENT ? 'bad' : 'warn';
  return [{ level, text: `${used} % of its rated write endurance is used up.`, nextStep: replace }];
}

function heat({ celsius }: Drive): Omit<HostProblem, 'subject'>[] {
  if (celsius === null || celsius < HOT_CELSIUS) return [];
  const level = celsius >= TOO_HOT_CELSIUS ? 'bad' : 'warn';
  return [{ level, text: `It is at ${celsius} °C.`, nextStep: cool }];
}
