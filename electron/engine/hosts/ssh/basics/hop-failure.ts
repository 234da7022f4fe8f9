/** Failures at jump hosts. */
import { SshError } from './ssh-error.ts';
import { hostLabel, type SshTarget } from './target.ts';

const JUMP_LOGIN_ADVICE =
  'Correct the login of the jump host: write it as user@host, or set its User and IdentityFile in the SSH configuration.';

/**
 * Converts a jump host's failure into a failure of the target host. The operator can still choose to trust the jump
 * host's key.
 */
export function jumpHostError(target: SshTarget, error: SshError): SshError {
  const isNewRefusal = !error.isAtHop && error.kind === 'authFailed';
  return new SshError({
    kind: error.kind,
    host: hostLabel(target),
    problem: error.isAtHop ? error.problem : `jump host ${error.host}: ${error.problem}`,
    isAtHop: true,
    nextStep: isNewRefusal ? `${JUMP_LOGIN_ADVICE} ${error.nextStep}` : error.nextStep,
    // The jump host is not in the fleet. It shares only the SSH client with the target, whose user and key do not matter.
    remedies: error.remedies?.flatMap((remedy) =>
      remedy.kind === 'useOpenSsh' ? { ...remedy, host: target.name } : [],
    ),
    offeredKey: error.offeredKey ?? undefined,
    cause: error,
  });
}
