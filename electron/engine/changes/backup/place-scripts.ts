/** Scripts that list and read scheduled backups through a host. */
import { posix } from 'node:path';
import { type BackupJob, jobLine } from '../../../../cluster-node/contract/backup-jobs.ts';
import { type BackupNote, NOTE_ENDING, noteIn } from '../../../../cluster-node/contract/backups.ts';
import { SYSTEM_USER } from '../../../../cluster-node/contract/host-layout.ts';
import { pieceFolderOf } from '../../../../cluster-node/contract/pieces.ts';
import { noOutput, type ReadingScript, type Shell } from '../../hosts/port/script.ts';
import { sh, shellQuote } from '../../hosts/ssh/basics/shell-command.ts';
import { limitMs } from '../../state/failures/limits.ts';

export const LIST_LIMITS = { patienceMs: limitMs.doubtfulDisk };
export const READ_LIMITS = { patienceMs: limitMs.script };

/** Exit code of `timeout`. The host ends a listing itself, or each one would leave a process in a mount that hangs. */
export const FOLDER_HANGS = 124;
const HANGS_AFTER_SECONDS = 15;

export const notesOf = (lines: string): BackupNote[] => lines.split('\n').flatMap((line) => noteIn(line) ?? []);

interface AtPath {
  readonly path: string;
  /** For root: acts as the nodes' user, because NFS often takes root's rights away. */
  readonly asNode: boolean;
  /** The nodes run as the login, so their links lead to nothing that they could not read themselves. */
  readonly isHomePlace?: boolean;
}

/** `clusterId` null: of all clusters. */
export const listBackups: ReadingScript<AtPath & { clusterId: string | null; mayBeMissing: boolean }, BackupNote[]> = {
  name: 'listBackups',
  effect: 'reads',
  limits: LIST_LIMITS,
  shell: (at) => {
    const { path, asNode, clusterId, mayBeMissing } = at;
    const script = [
      ...(mayBeMissing ? [`[ -e ${shellQuote(path)} ] || exit 0`] : []),
      ...enter(at),
      'ls > /dev/null || exit 1',
      `for note in *.${clusterId ?? 'c-*'}.*.backup*${NOTE_ENDING}; do plain "$note" && plain "\${note%${NOTE_ENDING}}" || continue`,
      'show "$note" bs=4096 count=1 || [ ! -e "$note" ] || exit 1; echo; done',
    ].join('; ');
    return commandOf(endedIfHanging(script), asNode);
  },
  read: notesOf,
};

/** Writes the names of the cluster's pieces to `stdoutTo`, and those of other files in their folder. */
export const listPieceFiles: ReadingScript<AtPath & { clusterId: string }, void> = {
  name: 'listPieces',
  effect: 'reads',
  limits: LIST_LIMITS,
  shell: (at) => {
    const folder = shellQuote(pieceFolderOf(at.clusterId));
    const lines = [...enter(at), `[ -e ${folder} ] || exit 0`, `exec find ${folder} -maxdepth 1 -type f`];
    return commandOf(endedIfHanging(lines.join('; ')), at.asNode);
  },
  read: noOutput,
};

/** Writes pieces of one cluster to `stdoutTo`, as formats/file-stream.ts says. */
export const readPieceFiles: ReadingScript<AtPath & { names: readonly string[] }, void> = {
  name: 'readPieces',
  effect: 'reads',
  limits: READ_LIMITS,
  shell: (at) => {
    const lines = [
      ...enter({ ...at, path: posix.join(at.path, posix.dirname(at.names[0] ?? '')) }),
      'while read -r name; do plain "$name" || { echo "$name is missing, or is not a plain file" >&2; exit 1; }',
      '[ ! -s "$name" ] || { stat -c %s "$name" && show "$name" bs=256K; } || exit 1; echo 0; done',
    ];
    const stdin = at.names.map((name) => `${posix.basename(name)}\n`).join('');
    return { ...commandOf(lines.join('; '), at.asNode), stdin };
  },
  read: noOutput,
};

function endedIfHanging(script: string): string {
  return [
    `timeout ${HANGS_AFTER_SECONDS} sh -c ${shellQuote(script)}; code=$?`,
    `[ $code != ${FOLDER_HANGS} ] || echo "no answer for ${HANGS_AFTER_SECONDS} s; check its mount and its server" >&2`,
    'exit $code',
  ].join('; ');
}

/** Writes the file to `stdoutTo`. */
export const readBackupFile: ReadingScript<AtPath, void> = {
  name: 'readBackup',
  effect: 'reads',
  limits: READ_LIMITS,
  shell: (at) => {
    const name = shellQuote(posix.basename(at.path));
    const lines = [
      ...enter({ ...at, path: posix.dirname(at.path) }),
      `plain ${name} || { echo "it is missing, or is not a plain file" >&2; exit 1; }`,
      `show ${name} bs=256K`,
    ];
    return commandOf(lines.join('; '), at.asNode);
  },
  read: noOutput,
};

/** Has the node's program on the host list or read a store. Returns what it has printed. */
export const backupJob: ReadingScript<{ runtime: string; release: string; job: BackupJob }, string> = {
  name: 'backupJob',
  effect: 'reads',
  limits: LIST_LIMITS,
  shell: ({ runtime, release, job }) => ({ command: sh`exec ${runtime} ${release} backup`, stdin: jobLine(job) }),
  read: (stdout) => stdout,
};

/**
 * Enters the folder and defines `plain` and `show`. The nodes' user can plant links at any moment. So root checks the
 * folder after it has entered it, and `dd` refuses a link as it opens the file.
 */
function enter({ path, isHomePlace }: AtPath): string[] {
  const folder = shellQuote(posix.resolve('/', path));
  const refuse = 'echo "a link leads to $PWD, and root follows none; give that path if you mean it" >&2; exit 1';
  return [
    `cd -P ${folder} || exit 1`,
    ...(isHomePlace ? [] : [`[ "$(id -u)" != 0 ] || [ "$PWD" = ${folder} ] || { ${refuse}; }`]),
    'plain() { [ ! -L "$1" ] && [ -f "$1" ]; }',
    'show() { file=$1; shift; dd if="$file" iflag=nofollow,nonblock,fullblock status=none "$@"; }',
  ];
}

function commandOf(script: string, asNode: boolean): Exclude<Shell, string> {
  return { command: asNode ? sh`runuser -u ${SYSTEM_USER} -- sh -c ${script}` : sh`sh -c ${script}` };
}
