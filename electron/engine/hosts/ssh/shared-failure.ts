/**
 * The last failure of a jump host, which the other hosts behind it get without another attempt. Otherwise one wrong user
 * name would cause a refused login for each host, and OpenSSH 9.8 or later would block this computer (PerSourcePenalties).
 */
import { currentCaller } from '../../state/computer/caller.ts';
import { needsOperator, type SshError } from './basics/ssh-error.ts';
import { type SshTarget, sshPoolKey } from './basics/target.ts';

/** Longer than the penalty for a refused login (5 s by default), so that penalties do not add up. */
const SHARED_FOR_MS = 10_000;

export class SharedFailure {
  readonly error: SshError;
  readonly #caller = currentCaller();
  readonly #atMs = performance.now();
  readonly #reportedTo = new Set<string>();

  constructor(error: SshError) {
    this.error = error;
  }

  /**
   * Whether this host gets the failure instead of an attempt. It does so only once, because a host that connects again
   * may have a new secret or a newly trusted key. Another command always makes its own attempt.
   */
  reportTo(target: SshTarget): boolean {
    const key = sshPoolKey(target);
    if (this.#reportedTo.has(key) || currentCaller() !== this.#caller) return false;
    this.#reportedTo.add(key);
    const lastsForCommand = this.#caller?.isConsole === false && needsOperator(this.error);
    return lastsForCommand || performance.now() - this.#atMs < SHARED_FOR_MS;
  }
}
