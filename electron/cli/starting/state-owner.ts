/**
 * Root may use another user's state directory, with sudo or from cron. The process then becomes that user before it opens
 * the directory. Its files belong to that user, and a link that the user has put there leads nowhere that the user cannot go.
 */
import { existsSync, lstatSync, readlinkSync, realpathSync, type Stats, statSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { tryOrNull } from '../../engine/state/basics/attempt.ts';
import { defaultStateDir } from '../../engine/state/computer/folders.ts';
import { FailureError } from '../../engine/state/failures/failure.ts';

/** The group that owns nothing. */
const NO_GROUP = 65_534;

let assumed: string | null = null;

/** The user that root has become. null: the process runs as it was started. */
export const assumedUser = (): string | null => assumed;

const entryAt = (path: string) => tryOrNull(() => lstatSync(path));

/** The directory, or the first link on the way to it that is not root's. null: it does not exist. */
function controllingEntryOf(path: string, level = path): Stats | null {
  const above = level === dirname(level) ? null : controllingEntryOf(path, dirname(level));
  if (above !== null) return above;
  const entry = entryAt(level);
  if (!entry?.isSymbolicLink()) return level === path ? entry : null;
  if (entry.uid !== 0 || !existsSync(level)) return entry;
  return controllingEntryOf(resolve(realpathSync(dirname(level)), readlinkSync(level), relative(level, path)));
}

/** null: the directory is root's, or will be. */
function foreignOwnerOf(stateDir: string): Pick<Stats, 'uid' | 'gid'> | null {
  // `sudo -E` keeps the user's home directory, which may have no state directory yet.
  const isOfSudoUser = stateDir === defaultStateDir() && process.env['SUDO_UID'] !== undefined;
  const entry = controllingEntryOf(stateDir) ?? (isOfSudoUser ? tryOrNull(() => statSync(homedir())) : null);
  return entry === null || entry.uid === 0 ? null : entry;
}

/** Cannot be undone. `program`: a file of Synod's installation. Throws FailureError `stateFolderUnusable`. */
export function becomeOwnerOfStateDir(stateDir: string, program: string): void {
  const owner = process.geteuid?.() === 0 ? foreignOwnerOf(stateDir) : null;
  if (owner === null) return;
  const account = accountOf(owner.uid);
  const name = account?.username ?? String(owner.uid);
  const refusal = (but: string, nextStep: string) =>
    new FailureError({
      kind: 'stateFolderUnusable',
      message: `The state directory ${stateDir} belongs to user ${name}, but ${but}. Nothing was changed.`,
      nextStep,
    });
  if (entryAt(join(stateDir, 'fleet.db'))?.uid === 0)
    throw refusal(
      "the fleet in it belongs to root, who cannot safely write among another user's files",
      `Give the directory and all its files to one of them, with \`chown -R ${name}\` or \`chown -R root\`.`,
    );
  const gid = account?.gid ?? (owner.gid || NO_GROUP);
  process.setgroups?.([]);
  if (account !== null) process.initgroups?.(name, gid);
  process.setgid?.(gid);
  process.setuid?.(owner.uid);
  if (!existsSync(program))
    throw refusal(`that user cannot read Synod's files in ${dirname(program)}`, 'Install Synod for all users.');
  // The fleet's hosts accept the SSH keys of this user.
  const hasOwnHome = entryAt(homedir())?.uid === owner.uid;
  Object.assign(process.env, { USER: name, LOGNAME: name }, account && !hasOwnHome && { HOME: account.homedir });
  assumed = name;
}

/** Node describes only the effective user. null: the system does not list the user, as in many containers. */
function accountOf(uid: number) {
  process.seteuid?.(uid);
  const account = tryOrNull(() => userInfo());
  process.seteuid?.(0);
  return account;
}
