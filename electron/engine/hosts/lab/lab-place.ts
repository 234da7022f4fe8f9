/** The folder of a state folder's lab. */
import { createHash } from 'node:crypto';
import { existsSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { currentOsUser } from '../../state/computer/own-user.ts';
import { whyCannotHostNodes } from '../../state/computer/system.ts';
import { MAX_LAB_ROOT_PATH_BYTES } from './lab-state.ts';

/** Leaves room for a node's longest socket path. An existing lab is used up to MAX_LAB_ROOT_PATH_BYTES. */
const MAX_NEW_ROOT_BYTES = 48;

/**
 * Normally `lab` in the state folder. If that path is too long for the unix sockets in it, a folder in /tmp whose
 * name depends on the user and the state folder. So all consoles of that state folder use the same lab, and those of
 * a copy do not.
 */
export function labRootFor(stateDir: string): string {
  const real = existsSync(stateDir) ? realpathSync(stateDir) : resolve(stateDir);
  const inside = join(real, 'lab');
  const longestBytes = existsSync(inside) ? MAX_LAB_ROOT_PATH_BYTES : MAX_NEW_ROOT_BYTES;
  if (Buffer.byteLength(inside) <= longestBytes || whyCannotHostNodes !== null) return inside;
  const digest = createHash('sha256').update(real).digest('hex').slice(0, 12);
  return join(realpathSync('/tmp'), `synod-lab-${currentOsUser().uid}-${digest}`);
}
