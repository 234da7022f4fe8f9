/**
 * Root may use another user's state directory, with sudo or from cron. The process then becomes that user before it uses
 * the directory. Its files belong to that user, and a link that the user has put there leads nowhere that the user cannot go.
 */
import { existsSync, lstatSync, readlinkSync, realpathSync, type Stats, statSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shellQuote } from '../../engine/hosts/ssh/basics/shell-command.ts';
import { tryOrNull } from '../../engine/state/basics/attempt.ts';
import { defaultStateDir } from '../../engine/state/computer/folders.ts';
import { FailureError } from '../../engine/state/failures/failure.ts';

/** The group that owns nothing. */
const NO_GROUP = 65_534;

let assumed: { readonly user: string; readonly startedBy: string } | null = null;

/** The user that root has become, and who started the command. null: the process runs as it was started. */
export const assumedIdentity = () => assumed;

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

/** Call it before the state directory or its socket is used. Cannot be undone. Throws FailureError `stateFolderUnusable`. */
export function becomeOwnerOfStateDir(stateDir: string): void {
  const owner = process.geteuid?.() === 0 ? foreignOwnerOf(stateDir) : null;
  if (owner === null) return;
  const account = tryOrNull(() => accountOf(owner.uid));
  const name = account?.username ?? String(owner.uid);
  const refusal = (but: string, nextStep: string) =>
    new FailureError({
      kind: 'stateFolderUnusable',
      message: `The state directory ${stateDir} belongs to user ${name}, but ${but}. Nothing was changed.`,
      nextStep,
    });
  const chown = (user: string) => `\`chown -R ${user} ${shellQuote(stateDir)}\``;
  if (entryAt(join(stateDir, 'fleet.db'))?.uid === 0)
    throw refusal(
      "the fleet in it belongs to root, who cannot safely write among another user's files",
      `Give all of it to one of them: ${chown(name)} or ${chown('root')}.`,
    );
  const gid = account?.gid ?? (owner.gid || NO_GROUP);
  try {
    process.setgroups?.([]);
    // @ts-expect-error Node's types lack this function.
    if (account !== null) process.initgroups?.(name, gid);
    process.setgid?.(gid);
    process.setuid?.(owner.uid);
  } catch {
    throw refusal('this process may not become that user', 'Run the command as that user.');
  }
  const program = fileURLToPath(import.meta.url);
  if (!existsSync(program))
    throw refusal(`that user cannot read Synod's files in ${dirname(program)}`, 'Install Synod for all users.');
  assumed = { user: name, startedBy: process.env['SUDO_USER'] ?? 'root' };
  dropEnvironmentOfRoot(owner.uid);
  // The fleet's hosts accept the SSH keys of this user.
  Object.assign(process.env, { USER: name, LOGNAME: name, HOME: process.env['HOME'] ?? account?.homedir ?? stateDir });
}

const SHARED_VARIABLE = /^(PATH|TERM|COLORTERM|COLUMNS|LANG|LC_\w+|TZ|NO_COLOR|FORCE_COLOR|SYNOD_\w+|\w+_proxy)$/i;
const PATH_VARIABLE = /^(HOME|SSH_AUTH_SOCK|TMPDIR|XDG_\w+_(HOME|DIR))$/;

/** The user's console and programs, such as a ProxyCommand, get this environment. It may hold root's secrets and paths. */
function dropEnvironmentOfRoot(uid: number): void {
  const isOfUser = process.env['SUDO_UID'] === String(uid);
  for (const [name, value = ''] of Object.entries(process.env)) {
    const isKept = PATH_VARIABLE.test(name)
      ? tryOrNull(() => statSync(value).uid) === uid
      : isOfUser || SHARED_VARIABLE.test(name);
    if (!isKept) delete process.env[name];
  }
}

/** Node describes only the effective user. null: the system does not list the user, as in many containers. */
function accountOf(uid: number) {
  process.seteuid?.(uid);
  const account = tryOrNull(() => userInfo());
  process.seteuid?.(0);
  return account;
}
