/** Lists folders and backups on this computer, so that a person can select one in the console. */
import { readdir, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { LocalFolder } from '../../contract/changes/backup.ts';
import { errorReason } from '../state/computer/error-text.ts';
import { FailureError } from '../state/failures/failure.ts';

const MAX_SHOWN = 1000;
const BACKUP_NAME = /\.(backup|db|age)$|snapshot/i;

/** `wanted` null: the home folder. Throws FailureError `folderNotRead`. */
export async function browseFolder(wanted: string | null): Promise<LocalFolder> {
  const folder = resolve(wanted ?? homedir());
  const entries = await readdir(folder, { withFileTypes: true }).catch((cause: Error) => {
    throw new FailureError(
      {
        kind: 'folderNotRead',
        message: `${folder} cannot be read: ${errorReason(cause)}.`,
        nextStep: 'Check the permissions of the directory, or choose another directory.',
      },
      { cause },
    );
  });
  const shown = entries.filter(({ name }) => !name.startsWith('.')).slice(0, MAX_SHOWN);
  const files = shown.filter((entry) => entry.isFile() && BACKUP_NAME.test(entry.name));
  const backups = await Promise.all(files.map(({ name }) => backupAt(folder, name)));
  return {
    folder,
    parent: dirname(folder) === folder ? null : dirname(folder),
    folders: shown
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => name)
      .toSorted(),
    backups: backups.filter((backup) => backup !== null).toSorted((a, b) => b.modifiedAtUnixMs - a.modifiedAtUnixMs),
  };
}

/** null: the file was removed meanwhile. */
async function backupAt(folder: string, name: string): Promise<LocalFolder['backups'][number] | null> {
  const found = await stat(join(folder, name)).catch(() => null);
  return found && { name, bytes: found.size, modifiedAtUnixMs: Math.round(found.mtimeMs) };
}
