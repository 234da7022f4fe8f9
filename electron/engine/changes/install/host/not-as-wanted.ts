import type { FailureFacts } from '../../../state/failures/failure.ts';
import type { DesiredHost } from './desired-host.ts';

/** `shown`: what still differs after all steps. */
export function notAsWanted(intent: DesiredHost['intent'], shown: readonly string[]): FailureFacts {
  if (intent === 'gone')
    return {
      kind: 'residue',
      message: `Something is left: ${shown.slice(0, 20).join(', ')}.`,
      nextStep: 'Check what it is and remove it if nothing else needs it.',
    };
  return {
    kind: 'notAsWanted',
    message: `All steps succeeded, but these still differ from the plan: ${shown.join(', ')}.`,
    nextStep: 'See who else changes them (a configuration manager?), then run this again.',
  };
}
