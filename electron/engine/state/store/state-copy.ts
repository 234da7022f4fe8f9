/** Keeps a copy of a state folder that needs an upgrade, before anything in it is converted. */
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describeStateCopy, isUnsupportedState, MINIMUM_RELEASE } from '../../migrations/minimum-release.ts';
import { errorReason } from '../computer/error-text.ts';
import { makePrivateFile, makePrivateFolder } from '../computer/private-files.ts';
import { FailureError } from '../failures/failure.ts';
import type { StateFolder } from './state-folder.ts';

const COPY = 'before-upgrade';
/**
 * Exists once the folder was examined, so that later starts skip that, even if the copy was deleted. A console with a
 * higher minimum release examines it again.
 */
const MARKER = `upgrade-checked-${MINIMUM_RELEASE}`;
/**
 * Not state: the engine's lock, which closing its file would release, caches, the window's browser profile, and the
 * running hosts of a trial.
 */
const LEFT_OUT = new Set(['engine.lock', 'engine.lock-journal', 'engine.json', 'fetched', 'Cache', 'desktop', 'lab']);
/** The trial hosts' keys, and the key with which Windows encrypts the stored passwords. */
const KEPT_OF_LEFT_OUT = ['lab/known_hosts', 'desktop/Local State'];

/** Call this before the store is opened. Throws FailureError `stateFolderUnusable`. */
export function copyStateBeforeUpgrade(folder: StateFolder, announce: (text: string) => void): void {
  if (fs.existsSync(folder.file(MARKER))) return;
  const isDue = needsCopy(folder.file('fleet.db'));
  if (isDue === null) return;
  const [copy, part] = [folder.file(COPY), folder.file(`${COPY}.part`)];
  try {
    fs.rmSync(part, { recursive: true, force: true });
    if (isDue && !fs.existsSync(copy)) {
      announce(describeStateCopy(copy));
      const names = fs.readdirSync(folder.path).filter((name) => !LEFT_OUT.has(name));
      for (const name of [...names, ...KEPT_OF_LEFT_OUT]) copyPrivately(folder.file(name), join(part, name));
      fs.renameSync(part, copy);
    }
    makePrivateFile(folder.file(MARKER));
  } catch (cause) {
    fs.rmSync(part, { recursive: true, force: true });
    const message = `The state directory ${folder.path} cannot be copied before its conversion: ${errorReason(cause)}`;
    const nextStep =
      'Nothing was changed. Make sure that its files are readable and that its disk has room for a copy.';
    throw new FailureError({ kind: 'stateFolderUnusable', message, nextStep }, { cause });
  }
}

/** null: the file cannot be read. Opening the store then says why. */
function needsCopy(path: string): boolean | null {
  if (!fs.existsSync(path)) return false;
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(path, { readOnly: true });
    const schema = Number(database.prepare('PRAGMA user_version').get()?.['user_version']);
    const rows = database.prepare("SELECT doc ->> '$.releaseVersion' AS release FROM clusters").all();
    return isUnsupportedState({ schema, releases: rows.map((row) => String(row['release'])) });
  } catch {
    return null;
  } finally {
    database?.close();
  }
}

/** Follows links, so that the copy does not change with their targets. Skips sockets and missing files. */
function copyPrivately(from: string, to: string): void {
  const found = fs.statSync(from, { throwIfNoEntry: false });
  if (found?.isDirectory()) for (const name of fs.readdirSync(from)) copyPrivately(join(from, name), join(to, name));
  if (!found?.isFile()) return;
  makePrivateFolder(dirname(to));
  fs.copyFileSync(from, to, fs.constants.COPYFILE_FICLONE);
  fs.chmodSync(to, 0o600);
  fs.appendFileSync(to, '', { flush: true });
}
