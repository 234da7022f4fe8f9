/** Scripts that list and read scheduled backups through a host. */
import { type BackupJob, jobLine } from '../../../cluster-node/contract/backup-jobs.ts';
import { type BackupNote, NOTE_ENDING, noteIn } from '../../../cluster-node/contract/backups.ts';
import { SYSTEM_USER } from '../../../cluster-node/contract/host-layout.ts';
import { noOutput, type ReadingScript, type Shell } from '../port/script.ts';
import { sh, shellQuote } from '../ssh/basics/shell-command.ts';

export const LIST_LIMITS = { timeoutMs: 20_000 };
export const READ_LIMITS = { idleTimeoutMs: 60_000 };

export const notesOf = (lines: string): BackupNote[] => lines.split('\n').flatMap((line) => noteIn(line) ?? []);

interface AtPath {
  readonly path: string;
  /** For root: acts as the nodes' user, because NFS often takes root's rights away. */
  readonly asNode: boolean;
}

/** `clusterId` null: of all clusters. */
export const listBackups: ReadingScript<AtPath & { clusterId: string | null; mayBeMissing: boolean }, BackupNote[]> = {
  name: 'listBackups',
  effect: 'reads',
  limits: LIST_LIMITS,
  shell: ({ path, asNode, clusterId, mayBeMissing }) => {
    const folder = shellQuote(path);
    const lines = [
      ...(mayBeMissing ? [`[ -e ${folder} ] || exit 0`] : []),
      `cd ${folder} && ls > /dev/null || exit 1`,
      `for note in *.${clusterId ?? 'c-*'}.*.backup*${NOTE_ENDING}; do [ ! -f "\${note%${NOTE_ENDING}}" ] || head -c 4096 -- "$note" || [ ! -e "$note" ] || exit 1; echo; done`,
    ];
    return commandOf(lines.join('; '), asNode);
  },
  read: notesOf,
};

/** Writes the file to `stdoutTo`. */
export const readBackupFile: ReadingScript<AtPath, void> = {
  name: 'readBackup',
  effect: 'reads',
  limits: READ_LIMITS,
  shell: ({ path, asNode }) => commandOf(`cat -- ${shellQuote(path)}`, asNode),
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

function commandOf(script: string, asNode: boolean): Shell {
  return { command: asNode ? sh`runuser -u ${SYSTEM_USER} -- sh -c ${script}` : sh`sh -c ${script}` };
}
