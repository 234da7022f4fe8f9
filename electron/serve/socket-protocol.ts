/**
 * The handshake on the engine's socket. Both sides send their version, because the contract changes between versions. If
 * the versions match, the guest describes itself as an `EngineCaller` in its first message.
 */
import { join } from 'node:path';
import packageJson from '../../package.json' with { type: 'json' };
import { FailureError } from '../engine/state/failures/failure.ts';

export const VERSION_HEADER = 'synod-version';
export const OWN_VERSION = packageJson.version;
/** Says what opened the engine: `command` or `console`. */
export const ENGINE_OWNER_HEADER = 'synod-owner';

/** HTTP path that returns a new address of the console. */
export const CONSOLE_ADDRESS_PATH = '/console-address';

/** WebSocket path on which the engine answers `sign-in-calls.ts` instead of the contract. */
export const SIGN_IN_PATH = '/sign-ins';

export function otherVersionError(stateDir: string): FailureError {
  return new FailureError({
    kind: 'engineOfOtherVersion',
    message: `Another version of Synod is using ${stateDir}. Nothing was changed.`,
    nextStep: `Stop that program and try again; the clusters keep running. Its process id is in ${join(stateDir, 'engine.json')}.`,
  });
}
