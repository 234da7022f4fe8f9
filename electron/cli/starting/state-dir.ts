import { existsSync } from 'node:fs';
import { defaultStateDir } from '../../engine/state/computer/folders.ts';
import { resolveLocalPath } from './local-path.ts';

/**
 * The engine's state folder: `given`, else SYNOD_STATE, else the standard folder of this system (Linux: XDG_STATE_HOME
 * or ~/.local/state). Always absolute.
 */
export function resolveStateDir(given: string | undefined): string {
  const asked = given ?? process.env['SYNOD_STATE'];
  return asked ? resolveLocalPath(asked) : defaultStateDir();
}

/** Whether the user named a state folder that does not exist. Usually that is a typing error. */
export function isGivenStateDirMissing(stateDir: string): boolean {
  return stateDir !== defaultStateDir() && !existsSync(stateDir);
}
