/** Scripts that list and read scheduled backups through a host. */
import { posix } from 'node:path';
import {
  type BackupJob,
  encodeBackupJob,
  type UnreadableBackup,
} from '../../../cluster-node/shared/contract/services/backup-jobs.ts';
import {
  type BackupMetadata,
  BACKUP_METADATA_SUFFIX,
  parseBackupMetadata,
  parseBackupName,
} from '../../../cluster-node/shared/contract/services/backups.ts';
import { SYSTEM_USER } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { archivedSegmentFolderOf } from '../../../cluster-node/shared/contract/services/segments.ts';
import { toReceiptPath } from '../../../cluster-node/shared/formats/receipt-name.ts';
import { ignoreScriptOutput, type ReadOnlyShellScript, type ScriptShell } from '../hosts/port/script.ts';
import { sh, shellQuote } from '../hosts/ssh/basics/shell-command.ts';
import { progressTimeoutsMs } from '../state/failures/limits.ts';

export const BACKUP_LIST_LIMITS = { patienceMs: progressTimeoutsMs.doubtfulDisk };
export const BACKUP_READ_LIMITS = { patienceMs: progressTimeoutsMs.script };

/**
 * Exit code of `timeout`. The timeout runs on the host, because otherwise each listing of a hung mount would leave a
 * stuck process.
 */
export const FOLDER_HANGS_EXIT_CODE = 124;
const HANGS_AFTER_SECONDS = 15;
const MAX_LISTING_SECONDS = 600;

export const parseBackupMetadataLines = (lines: string): BackupMetadata[] =>
  lines.split('\n').flatMap((line) => parseBackupMetadata(line) ?? []);

interface AtPath {
  readonly path: string;
  /** For root: acts as the nodes' user, because NFS often takes root's rights away. */
  readonly asNode: boolean;
  /** The nodes run as the SSH user, so their symlinks cannot expose files that they could not already read. */
  readonly isHomePlace?: boolean;
}

/** `clusterId` null: of all clusters. */
export const listBackups: ReadOnlyShellScript<
  AtPath & { clusterId: string | null; mayBeMissing: boolean },
  (BackupMetadata | UnreadableBackup)[]
> = {
  name: 'listBackups',
  effect: 'reads',
  limits: BACKUP_LIST_LIMITS,
  shell: (at) => {
    const { path, asNode, clusterId, mayBeMissing } = at;
    const script = [
      ...(mayBeMissing ? [`[ -e ${shellQuote(path)} ] || exit 0`] : []),
      ...enter(at),
      'ls > /dev/null || exit 1',
      `for note in *.${clusterId ?? 'c-*'}.*.backup*${BACKUP_METADATA_SUFFIX}; do name=\${note%${BACKUP_METADATA_SUFFIX}}`,
      'plain "$note" && plain "$name" || continue',
      '[ -r "$note" ] && [ -r "$name" ] || { echo "$name unreadable"; continue; }',
      'if show "$note" bs=4096 count=1; then echo; echo "$name"; else [ ! -e "$note" ] || exit 1; fi; done',
    ].join('; ');
    return commandOf(endedIfHanging(script), asNode);
  },
  read: (stdout) => {
    const notes = parseBackupMetadataLines(stdout);
    const unread = stdout.split('\n').flatMap((line) => {
      const [name = '', unreadable] = line.split(' ');
      if (parseBackupName(name) === null || notes.some((note) => note.name === name)) return [];
      return {
        unread: name,
        reason: unreadable ? 'permission denied' : `the metadata file ${name}${BACKUP_METADATA_SUFFIX} is damaged`,
      };
    });
    return [...notes, ...unread];
  },
};

/** Lists the directory of the cluster's segments to `stdoutTo`, as formats/segment-listing.ts says. */
export const listSegmentFiles: ReadOnlyShellScript<AtPath & { clusterId: string }, void> = {
  name: 'listPieces',
  effect: 'reads',
  limits: BACKUP_LIST_LIMITS,
  shell: (at) => {
    const folder = shellQuote(archivedSegmentFolderOf(at.clusterId));
    const probe = endedIfHanging([...enter(at), `[ ! -e ${folder} ] || ls -f ${folder} > /dev/null`].join('; '));
    const print = String.raw`\( -readable -printf '%p %s\n' -o -printf '%p %s unreadable\n' \)`;
    // `find` gets a longer time limit than the probe, because on NFS each file's size and permissions cost a round trip.
    const find = `timeout ${MAX_LISTING_SECONDS} find ${folder} -ignore_readdir_race -maxdepth 1 -type f ${print}`;
    // List the receipts after the segments, because a receipt is written before its segment.
    const receipts = shellQuote(toReceiptPath(archivedSegmentFolderOf(at.clusterId)));
    const links = `[ ! -r ${receipts} ] || exec timeout ${MAX_LISTING_SECONDS} find ${receipts} -ignore_readdir_race -maxdepth 1 -name '*.l*-*.m*'`;
    return commandOf(
      [`(${probe}) || exit`, ...enter(at), `[ -e ${folder} ] || exit 0`, `${find} || exit`, links].join('; '),
      at.asNode,
    );
  },
  read: ignoreScriptOutput,
};

/**
 * Prints the files in `$names` with GNU tar, which unlike `cat` follows no symlinks. Without GNU tar, starts a process
 * for each file.
 */
const SHOW_ALL = [
  'unset TAR_OPTIONS; pack() { tar --no-recursion --hard-dereference -b 128 -cf - -T -; }',
  `if pack < /dev/null > /dev/null 2>&1; then trap 'exit 1' USR1`,
  'echo "$names" | { pack || kill -USR1 $$; } | tar -b 128 -xOf - || exit 1',
  'else for name in $names; do show "$name" bs=256K || exit 1; done; fi',
].join('; ');

/** Writes segments to `stdoutTo` as a group of formats/file-stream.ts. Stops at the first unreadable segment. */
export const streamSegmentFiles: ReadOnlyShellScript<AtPath & { names: readonly string[] }, void> = {
  name: 'readPieces',
  effect: 'reads',
  limits: BACKUP_READ_LIMITS,
  shell: (at) => {
    const lines = [
      ...enter({ ...at, path: posix.join(at.path, posix.dirname(at.names[0] ?? '')) }),
      'set -f; names=$(for name in $(cat); do plain "$name" || { echo "$name is missing, or is not a plain file" >&2; exit 1; }',
      '[ -r "$name" ] || { echo "permission denied" >&2; exit 1; }',
      'echo "$name"; done); code=$?',
      '[ -n "$names" ] || exit $code',
      'stat -c =%s -- $names && echo = || exit 1',
      SHOW_ALL,
      'exit $code',
    ];
    const stdin = at.names.map((name) => `${posix.basename(name)}\n`).join('');
    return { ...commandOf(lines.join('; '), at.asNode), stdin };
  },
  read: ignoreScriptOutput,
};

function endedIfHanging(script: string): string {
  return [
    `timeout ${HANGS_AFTER_SECONDS} sh -c ${shellQuote(script)}; code=$?`,
    `[ $code != ${FOLDER_HANGS_EXIT_CODE} ] || echo "no response for ${HANGS_AFTER_SECONDS} s; check its mount and its server" >&2`,
    'exit $code',
  ].join('; ');
}

/** Writes the file to `stdoutTo`. */
export const readBackupFile: ReadOnlyShellScript<AtPath, void> = {
  name: 'readBackup',
  effect: 'reads',
  limits: BACKUP_READ_LIMITS,
  shell: (at) => {
    const name = shellQuote(posix.basename(at.path));
    const lines = [
      ...enter({ ...at, path: posix.dirname(at.path) }),
      `plain ${name} || { echo "it is missing, or is not a plain file" >&2; exit 1; }`,
      `show ${name} bs=256K`,
    ];
    return commandOf(lines.join('; '), at.asNode);
  },
  read: ignoreScriptOutput,
};

/** Runs the node's program on the host to list or read a backup destination. Returns the program's output. */
export const backupJob: ReadOnlyShellScript<{ runtime: string; release: string; job: BackupJob }, string> = {
  name: 'backupJob',
  effect: 'reads',
  limits: BACKUP_LIST_LIMITS,
  shell: ({ runtime, release, job }) => ({
    command: sh`exec ${runtime} ${release} backup`,
    stdin: encodeBackupJob(job),
  }),
  read: (stdout) => stdout,
};

/**
 * Enters the folder and defines `plain` and `show`. The nodes' user can plant symlinks at any time. So root checks the
 * folder's real path after entering it, and `dd` refuses to open a symlink.
 */
function enter({ path, isHomePlace }: AtPath): string[] {
  const folder = shellQuote(posix.resolve('/', path));
  const refuse =
    'echo "a symbolic link points to $PWD, and links are not followed as root; specify that path if it is correct" >&2; exit 1';
  // Each shell has its own words for a failed `cd`, and dash gives no cause.
  const explain = `cause=$(LC_ALL=C ls -d ${folder}/. 2>&1); echo "the directory cannot be opened (\${cause##*: }); check its mount and permissions" >&2`;
  return [
    `cd -P ${folder} 2> /dev/null || { ${explain}; exit 1; }`,
    ...(isHomePlace ? [] : [`[ "$(id -u)" != 0 ] || [ "$(env pwd -P)" = ${folder} ] || { ${refuse}; }`]),
    'plain() { [ ! -L "$1" ] && [ -f "$1" ]; }',
    'show() { file=$1; shift; dd if="$file" iflag=nofollow,nonblock,fullblock status=none "$@"; }',
  ];
}

function commandOf(script: string, asNode: boolean): Exclude<ScriptShell, string> {
  return { command: asNode ? sh`runuser -u ${SYSTEM_USER} -- sh -c ${script}` : sh`sh -c ${script}` };
}
