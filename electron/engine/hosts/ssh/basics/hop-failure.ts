/** Failures at jump hosts. */
import { SshError } from './ssh-error.ts';
import { hostLabel, type SshTarget } from './target.ts';

/** Converts a jump host's failure into a failure of the target host. The jump host's key can still be trusted. */
export function jumpHostError(target: SshTarget, error: SshError): SshError {
  return new SshError({
    kind: error.kind,
    host: hostLabel(target),
    problem: error.isAtHop ? error.problem : `jump host ${error.host}: ${error.problem}`,
    isAtHop: true,
    nextStep: error.nextStep,
    // The jump host is not in the fleet. It is reached with the SSH client of the host behind it.
    remedies: error.remedies?.map((remedy) =>
      remedy.kind === 'useOpenSsh' ? { ...remedy, host: target.name } : remedy,
    ),
    offeredKey: error.offeredKey ?? undefined,
    cause: error,
  });
}
