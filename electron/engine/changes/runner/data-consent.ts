import type { Consent } from '../../../contract/changes/consent.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, advice, asNextStep } from '../../state/failures/pure/advice.ts';

/** Describes what is now worse than accepted, or makes a recovery unnecessary; else null. `hostOf` names a host. */
export function dataChangeSinceConsent(
  given: Consent,
  found: Consent,
  hostOf: (away: string) => string = String,
): string | null {
  const [{ data: was }, { data: now }] = [given, found];
  if (!was && !now) return null;
  if (!was || !now || !was.kept !== !now.kept) return 'the confirmation is for another kind of change';
  const back = was.away.find((one) => !now.away.includes(one));
  const gone = now.away.find((one) => !was.away.includes(one));
  if (was.kept && back !== undefined) return `${hostOf(back)} is responding again`;
  if (gone !== undefined) return `${hostOf(gone)} ${was.kept ? 'no longer responds' : 'does not respond'}`;
  if (!was.kept || !now.kept) {
    if (found.generation !== given.generation) return 'another restore or recovery has replaced its data';
    if (now.continues !== was.continues) return 'the interrupted restore was finished or abandoned';
    if (now.source !== was.source) return 'the data to restore has changed';
    return String(found.members) === String(given.members) ? null : 'its members have changed';
  }
  if (was.continues !== now.continues)
    return now.continues ? 'another recovery has started' : 'the interrupted recovery cannot be finished any more';
  if (now.kept.droppedSlots > was.kept.droppedSlots) return 'more of the writes on the disks cannot be kept';
  if (now.continues) return null;
  if (found.generation !== given.generation)
    return `the remaining data is from generation ${found.generation}, not ${given.generation}`;
  const [{ keptUpTo, lostSlots, unused, isComplete }, accepted] = [now.kept, was.kept];
  if (String(unused) !== String(accepted.unused)) return 'the set of logs that are known to differ has changed';
  if (keptUpTo < accepted.keptUpTo) return `the disks reach slot ${keptUpTo}, not ${accepted.keptUpTo}`;
  if (lostSlots > accepted.lostSlots) return `at least ${lostSlots} slots are lost, not ${accepted.lostSlots}`;
  return accepted.isComplete && !isComplete ? 'the intact disks no longer form a quorum' : null;
}

/** `change`: what is different from the preview, as a clause. */
export function outdatedPreviewError(what: 'restore' | 'recovery', cluster: string, change: string): FailureError {
  const again = advice('Check the status, then run this again for a new preview.', { kind: 'showStatus', cluster });
  return new FailureError({
    kind: 'consentOutdated',
    message: `The ${what} of ${cluster} no longer matches the preview that you accepted: ${change}. No data was changed.`,
    ...asNextStep(what === 'restore' ? again : previewAgainAdvice(cluster)),
  });
}

export const previewAgainAdvice = (cluster: string): Advice =>
  advice(
    'Check whether the cluster is serving again. If not, review the data loss report again.',
    { kind: 'showStatus', cluster },
    { kind: 'recoverCluster', cluster },
  );
