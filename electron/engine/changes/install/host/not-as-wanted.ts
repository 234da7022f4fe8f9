import type { FailureFacts } from '../../../state/failures/failure.ts';
import type { DesiredHost } from './desired-host.ts';

/** `shown`: what still differs after all steps. */
export function notAsWanted(intent: DesiredHost['intent'], shown: readonly string[]): FailureFacts {
  if (intent === 'gone')
    return {
      kind: 'residue',
      message: `Some items were not removed: ${shown.slice(0, 20).join(', ')}.`,
      nextStep: 'Check these items, and remove them if nothing else needs them.',
    };
  return {
    kind: 'notAsWanted',
    message: `All steps succeeded, but these items still differ from the plan: ${shown.join(', ')}.`,
    nextStep:
      'Check whether something else changes them, such as a configuration management tool, then run this again.',
  };
}
