/** Reads the file system of a folder on a host, with `df` and /proc/mounts. Every script that needs one uses this. */

/** null: the host does not report it. */
export interface FileSystemInfo {
  /** Without root's reserve, as in the percentage of `df`. */
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly freeInodes: number | null;
  readonly mountPoint: string;
  /** Such as `ext4`. */
  readonly type: string | null;
  readonly options: readonly string[];
}

/**
 * Defines the shell function `disk NAME FOLDER`. It prints one line with tabs: `disk`, the name, free and total KiB,
 * free inodes, type, options and mount point. Names of devices and mount points may contain spaces, so the columns of
 * `df` are counted from the one with the percent sign. Of several mounts at one point, the last one is visible.
 */
export const diskShellFunction = String.raw`disk() {
  { df -Pk "$2" && df -Pi "$2"; } 2>/dev/null | awk -v name="$1" -v OFS='\t' '
    {for (at = 5; at < NF && $at !~ /^([0-9]+%|-)$/; at++);}
    NR == 2 {total = sprintf("%.0f", $(at - 2) + $(at - 1)); free = $(at - 1); point = $(++at); while (at < NF) point = point " " $(++at)}
    NR == 4 {inodes = $(at - 1)}
    END {
      while ((getline < "/proc/mounts") > 0) {gsub(/\\040/, " ", $2); if ($2 == point) {type = $3; options = $4}}
      print "disk", name, free, total, inodes, type, options, point
    }'
}`;

/** The last line that `disk NAME …` has printed. null: the folder is missing, or `df` has failed. */
export function parseFileSystemInfo(stdout: string, name: string): FileSystemInfo | null {
  const line = stdout.split('\n').findLast((one) => one.startsWith(`disk\t${name}\t`)) ?? '';
  const [, , free = '', total = '', inodes = '', type = '', options = '', mountPoint = ''] = line.split('\t');
  if (!/^-?\d+$/.test(free)) return null;
  return {
    totalBytes: Number(total) * 1024,
    freeBytes: Math.max(0, Number(free)) * 1024,
    freeInodes: /^\d+$/.test(inodes) ? Number(inodes) : null,
    mountPoint,
    type: type || null,
    options: options.split(',').filter((option) => option !== ''),
  };
}
