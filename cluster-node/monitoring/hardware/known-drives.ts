/**
 * What a node remembers of its host's drives. A drive that no longer answers is bad, because that is
 * how drives die. It is forgotten when a new drive replaces it, or when an operator accepts its absence.
 * A detached volume is forgotten at once: if it held the data, devices/ reports the loss. Pure.
 */
import * as z from 'zod';
import {
  type Drive,
  type DriveBaseline,
  driveBaselineSchema,
  driveSchema,
} from '../../shared/contract/host/hardware.ts';
import type { DriveReading } from '../../shared/contract/host/host-report.ts';
import { isDetachableDrive, isRaidVolume } from '../../shared/formats/smartctl.ts';
import { driveBaselineOf, driveIdentityOf, judgeDrive, driveName } from '../../shared/judgement/drive-verdict.ts';
import type { HostProblem } from '../../shared/judgement/host-problems.ts';

const knownDriveSchema = z.object({
  /** The drive's last SMART response. */
  drive: driveSchema,
  baseline: driveBaselineSchema,
  /** The drive did not answer at the last reading, and was not asleep. */
  isSilent: z.boolean(),
  /** The drive was silent in a reading that reached all drives. */
  isGone: z.boolean().optional(),
  /** The drive's array has reported it as lost since the drive last answered. The array does so until the drive is replaced. */
  isLostByArray: z.boolean().optional(),
});
export type KnownDrive = z.infer<typeof knownDriveSchema>;

export const savedDrivesSchema = z.object({ formatVersion: z.literal(1), drives: z.array(knownDriveSchema) });

const MAX_KNOWN = 128;

export function updateKnownDrives(known: readonly KnownDrive[], reading: DriveReading): KnownDrive[] {
  const { found, atUnixMs } = reading;
  const before = new Map(known.map((one) => [driveIdentityOf(one.drive), one]));
  const answering = found.filter(({ unknown }) => unknown === null);
  const present = answering.map((drive) => ({
    drive,
    baseline: before.get(driveIdentityOf(drive))?.baseline ?? driveBaselineOf(drive, atUnixMs),
    isSilent: false,
  }));
  // Whether `now` is the same drive or its replacement. After a reboot, another known drive may have a dead drive's name.
  const succeeds = (now: Drive, then: Drive) =>
    driveIdentityOf(now) === driveIdentityOf(then) ||
    (isAtSamePlace(now, then) && !before.has(driveIdentityOf(now)) && !isDetachableDrive(now));
  const sleeps = (drive: Drive) => found.some((now) => now.obstacle === 'asleep' && isAtSamePlace(now, drive));
  const absent = known
    .filter(({ drive }) => !answering.some((now) => succeeds(now, drive)))
    // A controller's volume counts as answering only while it reports a failure, so its silence is no loss.
    .filter(({ drive }) => !isRaidVolume(drive))
    .map((one) => {
      const isSilent = !sleeps(one.drive);
      // A drive that is still listed may just be busy.
      const isSure = reading.unknown === null && (one.isSilent || !found.some((now) => isAtSamePlace(now, one.drive)));
      return { ...one, isSilent, isGone: isSilent && (one.isGone === true || isSure) };
    })
    .filter(({ drive, isGone }) => !(isGone && isDetachableDrive(drive)));
  return [...present, ...absent].slice(0, MAX_KNOWN);
}

/** `seen`: the values that the operator has seen, by `driveIdentityOf`. They may be newer or older than the node's. */
export function acceptDriveBaselines(
  known: readonly KnownDrive[],
  seen: Readonly<Record<string, DriveBaseline>>,
  atUnixMs: number,
): KnownDrive[] {
  return known
    .filter(({ isSilent }) => !isSilent)
    .map((one) => {
      const theirs = seen[driveIdentityOf(one.drive)]?.values ?? {};
      const values = one.drive.attributes.map(({ key, value }) => [key, Math.max(value, theirs[key] ?? 0)] as const);
      return { ...one, baseline: { atUnixMs, values: Object.fromEntries(values) } };
    });
}

export function driveProblems({
  drive,
  baseline,
  isSilent,
  isGone,
  isLostByArray,
}: KnownDrive): readonly HostProblem[] {
  const { reasons } = judgeDrive(drive, baseline);
  if (!isSilent) return reasons;
  const bad = reasons.find(({ level }) => level === 'bad');
  if (isLostByArray || (isGone && isDetachableDrive(drive)) || (bad === undefined && !isGone)) return [];
  const serial = drive.serial === null ? '' : ` Its serial number is ${drive.serial}.`;
  const text = `It no longer answers.${serial}${bad === undefined ? '' : ` The last report was: “${bad.text}”`}`;
  const nextStep = "Replace the drive. If you have removed it, accept the host's hardware changes.";
  return [{ level: 'bad', subject: driveName(drive), text, nextStep }];
}

/** Behind a controller, the number in the type tells drives apart. */
function isAtSamePlace(one: Drive, other: Drive): boolean {
  const numberOf = ({ type }: Drive) => type.split(',').slice(1).join();
  return one.device === other.device && numberOf(one) === numberOf(other);
}
