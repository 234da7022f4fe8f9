/** How long a backup job may take. */

export const MAX_BACKUP_JOB_MS = 86_400_000;
const MIN_JOB_MS = 120_000;
/** The slowest rates at which a job counts as working. */
export const DISK_BYTES_PER_MS = 1024;
export const NETWORK_BYTES_PER_MS = 64;

/** `transferMs`: how long the job's data takes at the slowest rate. */
export const backupJobTimeoutMs = (transferMs: number) => Math.min(MIN_JOB_MS + transferMs, MAX_BACKUP_JOB_MS);
