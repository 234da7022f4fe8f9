import type { Consent } from '../../../contract/consent.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, advice, asNextStep } from '../../state/failures/pure/advice.ts';

/** What is worse now than was accepted, or makes a recovery needless. null: nothing. `hostOf` names one of `away`. */
export function dataChangedSince(
  given: Consent,
  found: Consent,
  hostOf: (away: string) => string = String,
): string | null {
  const [{ data: was }, { data: now }] = [given, found];
  if (!was && !now) return null;
  if (!was || !now || !was.kept !== !now.kept) return 'the consent is for another kind of change';
  const back = was.away.find((one) => !now.away.includes(one));
  const gone = now.away.find((one) => !was.away.includes(one));
  if (was.kept && back !== undefined) return `${hostOf(back)} answers again`;
  if (gone !== undefined) return `${hostOf(gone)} ${was.kept ? 'no longer answers' : 'does not answer'}`;
  if (!was.kept || !now.kept) {
    if (found.generation !== given.generation) return 'another restore or recovery has replaced its data';
    if (now.continues !== was.continues) return 'the interrupted restore was finished or abandoned';
    if (now.source !== was.source) return 'the data to restore is other data';
    return String(found.members) === String(given.members) ? null : 'its members are others';
  }
  if (was.continues !== now.continues)
    return now.continues ? 'another recovery has begun' : 'the interrupted recovery cannot be finished any more';
  if (now.continues) return null;
  if (found.generation !== given.generation)
    return `the data that is left is of generation ${found.generation}, not ${given.generation}`;
  const [{ keptUpTo, lostSlots, unused, isComplete }, accepted] = [now.kept, was.kept];
  if (String(unused) !== String(accepted.unused)) return 'other logs are known to differ now';
  if (keptUpTo < accepted.keptUpTo) return `the disks reach slot ${keptUpTo}, not ${accepted.keptUpTo}`;
  if (lostSlots > accepted.lostSlots) return `at least ${lostSlots} slots are lost, not ${accepted.lostSlots}`;
  return accepted.isComplete && !isComplete ? 'the intact disks are no longer a quorum' : null;
}

/** `change`: what is different from the preview, as a clause. */
export function outdated(what: 'restore' | 'recovery', cluster: string, change: string): FailureError {
  const again = advice('See the status, then run this again for a new preview.', { kind: 'showStatus', cluster });
  return new FailureError({
    kind: 'consentOutdated',
    message: `The ${what} of ${cluster} is not the one that was accepted: ${change}. No data was touched.`,
    ...asNextStep(what === 'restore' ? again : lookAgain(cluster)),
  });
}

export const lookAgain = (cluster: string): Advice =>
  advice(
    'See whether the cluster serves again. If not, look at the account of the loss again.',
    { kind: 'showStatus', cluster },
    { kind: 'recoverCluster', cluster },
  );
