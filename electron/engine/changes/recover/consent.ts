/** What the operator accepts with a recovery, and whether it still holds. Pure. */
import type { RecoveryConsent } from '../../../contract/recovery.ts';
import { accountOf } from './account.ts';
import type { Remains } from './remains.ts';

export function consentOf(remains: Remains, continues: boolean): RecoveryConsent {
  const { generation, lostSlots, isComplete } = accountOf(remains);
  const away = remains.nodes.filter(({ trouble }) => trouble?.kind === 'away').map(({ member }) => member.nodeId);
  const unused = remains.plan.unused.map(({ disk }) => disk.memberSlot).toSorted((a, b) => a - b);
  const keptUpTo = remains.plan.upTo;
  return { generation, keptUpTo, lostSlots, isComplete, away, continues, ...(unused.length > 0 && { unused }) };
}

/** What is worse now than was accepted, or makes the recovery needless. null: nothing. `hostOf` names a node's host. */
export function changedSince(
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
