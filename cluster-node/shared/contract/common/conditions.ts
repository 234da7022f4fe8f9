/** The released names of what can be wrong, and the limits that several programs share. The rules are in judgement/. */

export const incidentKinds = [
  'writesStopped',
  'clientsNotServed',
  'clientsImpaired',
  'slowCommits',
  'noMargin',
  'silence',
  'nodeDown',
  'alarm',
  'certificates',
  'backup',
  'host',
  'growth',
  'standby',
] as const;
export type IncidentKind = (typeof incidentKinds)[number];

/** The most serious first. */
export const diagnosisKinds = [
  'certificatesExpired',
  'frozen',
  'failed',
  'stopped',
  'notReporting',
  'diskFull',
  'diskHangs',
  'cutOff',
  'quotaReached',
  'alarmActivated',
  'portBlocked',
  'clientsFail',
  'injectedFault',
  'alarm',
  'starved',
  'diskSlow',
  'settingsDiffer',
  'certificatesExpiring',
] as const;
export type DiagnosisKind = (typeof diagnosisKinds)[number];

/** No client can write. */
export function isOutage({ kind }: { readonly kind: IncidentKind }): boolean {
  return kind === 'writesStopped' || kind === 'clientsNotServed';
}

/** A disk hangs if a write has been pending for this long. A slow or busy disk takes far less. */
export const DISK_HANGS_AFTER_MS = 5000;

/** A disk is slow if its median sync takes this long. A hard disk takes about 10 ms. */
export const SLOW_SYNC_MS = 50;
/** A single sync of this length shows that a disk is slow. */
export const STALLED_SYNC_MS = 500;
/** In a starved process, a sync waits for a CPU at most this many times. */
export const MAX_CPU_WAITS_PER_SYNC = 4;

/** A node logs a warning for a single sync, or a pause of its event loop, of this length. */
export const LONG_SYNC_MS = 250;
export const LONG_EVENT_LOOP_PAUSE_MS = 250;

/** Clients hardly notice a commit that takes less than this, however unusual its duration is. */
export const NOTICEABLE_COMMIT_MS = 500;

/** A host gets a warning when it uses these shares of its CPUs, its memory and a disk. */
export const BUSY_CPU_RATIO = 0.95;
export const FULL_MEMORY_RATIO = 0.95;
/** Lower than `FULL_MEMORY_RATIO`, because a control group's figure excludes kernel memory and the program's own pages. */
export const FULL_CGROUP_RATIO = 0.9;
export const FULL_HEAP_RATIO = 0.9;
export const FULL_DISK_RATIO = 0.85;
/** A node gets a warning when its database uses this share of the quota. */
export const FULL_QUOTA_RATIO = 0.9;

/** Certificates that expire sooner than this should be replaced. */
export const RENEW_CERTIFICATES_BEFORE_MS = 30 * 86_400_000;
