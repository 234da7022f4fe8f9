import { hostname, userInfo } from 'node:os';

/**
 * The user of this process. In many containers the system does not list that user. Then the name is USER or the numeric
 * id, and the shell is null.
 */
export function currentOsUser(): { readonly username: string; readonly uid: number; readonly shell: string | null } {
  try {
    return userInfo();
  } catch {
    const uid = process.getuid?.() ?? -1;
    return { username: process.env['USER'] || String(uid), uid, shell: null };
  }
}

/** Looking it up reads the system's list of users, and the gate asks for every value of a stream. */
let ownName: string | undefined;

/** User and computer, such as "ops@laptop". */
export function localUserAtHost(user = (ownName ??= currentOsUser().username)): string {
  return `${user}@${hostname()}`;
}
