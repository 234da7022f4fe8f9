/** Failures at jump hosts. */
import { SshError } from './ssh-error.ts';
import { hostLabel, type SshTarget } from './target.ts';

/**
 * Converts a jump host's failure into a failure of the target host. The operator can still choose to trust the jump
 * host's key.
 */
export function jumpHostError(target: SshTarget, error: SshError): SshError {
  return new SshError({
    kind: error.kind,
    host: hostLabel(target),
    problem: error.isAtHop ? error.problem : `jump host ${error.host}: ${error.problem}`,
    isAtHop: true,
    nextStep: error.nextStep,
    // Name the target host in the remedy: the jump host is not in the fleet, and uses the target's SSH client.
    remedies: error.remedies?.map((remedy) =>
      remedy.kind === 'useOpenSsh' ? { ...remedy, host: target.name } : remedy,
    ),
    offeredKey: error.offeredKey ?? undefined,
    cause: error,
  });
}
