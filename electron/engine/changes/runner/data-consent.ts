/** Says where the consent to a restore or recovery no longer holds. Pure. */
import { listed } from '../../../../cluster-node/contract/wording.ts';
import { type RecoveryConsent, type RestoreConsent } from '../../../contract/consent.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, advice, asNextStep } from '../../state/failures/pure/advice.ts';
/** null: nothing has changed that the operator would have to accept. */
export function restoreChangedSince(accepted: RestoreConsent, now: RestoreConsent): string | null {
  if (now.generation !== accepted.generation) return 'another restore or recovery has replaced its data';
  if (now.continues !== accepted.continues) return 'the interrupted restore was finished or abandoned';
  if (now.source !== accepted.source) return 'the data to restore is other data';
  if (now.nodeIds.join() !== accepted.nodeIds.join()) return 'its members are others';
  return goneSince(accepted, now.away);
}

export function goneSince(accepted: RestoreConsent, away: readonly string[]): string | null {
  const gone = away.filter((host) => !accepted.away.includes(host));
  return gone.length === 0 ? null : `${listed(gone)} ${gone.length === 1 ? 'does' : 'do'} not answer`;
}

/** What is worse now than was accepted, or makes the recovery needless. null: nothing. `hostOf` names a node's host. */
export function recoveryChangedSince(
  accepted: RecoveryConsent,
  now: RecoveryConsent,
  hostOf: (nodeId: string) => string,
): string | null {
  const back = accepted.away.find((nodeId) => !now.away.includes(nodeId));
  const gone = now.away.find((nodeId) => !accepted.away.includes(nodeId));
  if (back !== undefined) return `${hostOf(back)} answers again`;
  if (gone !== undefined) return `${hostOf(gone)} no longer answers`;
  if (accepted.continues !== now.continues)
    return now.continues ? 'another recovery has begun' : 'the interrupted recovery cannot be finished any more';
  if (now.continues) return null;
  if (now.generation !== accepted.generation)
    return `the data that is left is of generation ${now.generation}, not ${accepted.generation}`;
  if (String(now.unused) !== String(accepted.unused)) return 'other logs are known to differ now';
  if (now.keptUpTo < accepted.keptUpTo) return `the disks reach slot ${now.keptUpTo}, not ${accepted.keptUpTo}`;
  if (now.lostSlots > accepted.lostSlots) return `at least ${now.lostSlots} slots are lost, not ${accepted.lostSlots}`;
  return accepted.isComplete && !now.isComplete ? 'the intact disks are no longer a quorum' : null;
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
