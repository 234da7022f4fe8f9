/** Failures at jump hosts. */
import { SshError } from './ssh-error.ts';
import { hostLabel, type SshTarget } from './target.ts';

/** Converts a failure at a jump host into one of the host behind it. The jump host's key can still be trusted. */
export function jumpHostError(target: SshTarget, error: SshError): SshError {
  return new SshError({
    kind: error.kind,
    host: hostLabel(target),
    problem: error.isAtHop ? error.problem : `jump host ${error.host}: ${error.problem}`,
    isAtHop: true,
    nextStep: error.nextStep,
    // The jump host is no host of the fleet. It is reached with the SSH client of the host behind it.
    remedies: error.remedies?.map((remedy) =>
      remedy.kind === 'useOpenSsh' ? { ...remedy, host: target.name } : remedy,
    ),
    offeredKey: error.offeredKey ?? undefined,
    cause: error,
  });
}
