/** Keeps a script from changing a host after its operation has lost the lock there. */
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';

/** Exit code if the operation no longer holds the host's lock. */
export const LOCK_LOST_EXIT_CODE = 77;

export interface LockFence {
  /** The file of the lock. */
  readonly path: string;
  readonly token: string;
  /** Lets the script continue if the lock file is missing, because removing a node from its host deletes the lock first. */
  readonly mayVanish: boolean;
}

/** Shell lines that end a script if the operation does not hold the lock. Empty without a fence. */
export function lockFenceScript(fence: LockFence | null | undefined): string {
  if (!fence) return '';
  const lock = shellQuote(fence.path);
  const isThere = fence.mayVanish ? `[ -f ${lock} ] && ` : '';
  return `if ${isThere}! grep -q ${shellQuote(`^  "token": "${fence.token}",$`)} ${lock} 2>/dev/null; then
  echo 'this operation no longer holds the lock on this host' >&2; exit ${LOCK_LOST_EXIT_CODE}
fi`;
}
