/**
 * Measures how long the disk takes to sync a small write, using only `dd`. It writes 4 KiB at a time into an existing
 * file, each followed by fdatasync, like a node's log. GNU's dd includes the sync in the time that it prints.
 */
import { shellQuote } from '../../../../hosts/ssh/basics/shell-command.ts';

export const DISK_SYNC_TEST_WRITES = 100;
/** The first writes are ignored, because they allocate space. */
const WARM_UP = 5;

/**
 * A script for `sh -s`. `folder` must exist. The script writes a file of 400 KiB there and always removes it. It
 * stops after 10 s. It opens the file only once, because it may run as root in the folder of a user who could replace
 * the file with a link.
 */
export function diskSyncScript(folder: string): string {
  return `
LC_ALL=C; export LC_ALL
cd ${shellQuote(folder)} || exit 1
umask 077
file=$(mktemp -u .synod-check-XXXXXXXX) || exit 1
trap 'exec 3>&-; rm -f "$file"' EXIT
trap 'exit 1' HUP INT TERM
set -C
command exec 3>"$file" || exit 1
dd if=/dev/zero of=/dev/fd/3 bs=4096 count=${DISK_SYNC_TEST_WRITES} conv=fsync 2>/dev/null || exit 1
exec 2>&1
ends=$(($(date +%s) + 10))
at=0
while [ $at -lt ${DISK_SYNC_TEST_WRITES} ]; do
  dd if=/dev/zero of=/dev/fd/3 bs=4096 count=1 seek=$at conv=notrunc,fdatasync
  at=$((at + 1))
  [ $((at % 10)) -ne 0 ] || [ "$(date +%s)" -lt $ends ] || break
done
`;
}

export interface DiskSyncLatency {
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Number of measured syncs. */
  readonly count: number;
}

/** null: too few measurements, for example because there is no space or no GNU dd. */
export function parseDiskSyncLatency(stdout: string): DiskSyncLatency | null {
  const times = stdout
    .split('\n')
    .flatMap((line) => /^4096 bytes .* copied, ([\d.e-]+) s,/.exec(line)?.[1] ?? [])
    .map((seconds) => Number(seconds) * 1000)
    .filter((time) => Number.isFinite(time))
    .slice(WARM_UP)
    .sort((a, b) => a - b);
  if (times.length < 10) return null;
  const at = (ratio: number): number => times[Math.min(times.length - 1, Math.floor(ratio * times.length))] ?? 0;
  return { p50Ms: at(0.5), p99Ms: at(0.99), count: times.length };
}
