/** What the operator accepts with a recovery, and whether it still holds. Pure. */
import type { RecoveryConsent } from '../../../contract/consent.ts';
import { accountOf } from './account.ts';
import type { Remains } from './remains.ts';

export function consentOf(remains: Remains, continues: boolean): RecoveryConsent {
  const { generation, lostSlots, isComplete } = accountOf(remains);
  const away = remains.nodes.filter(({ trouble }) => trouble?.kind === 'away').map(({ member }) => member.nodeId);
  const unused = remains.plan.unused.map(({ disk }) => disk.memberSlot).toSorted((a, b) => a - b);
  const keptUpTo = remains.plan.upTo;
  return { generation, keptUpTo, lostSlots, isComplete, away, continues, ...(unused.length > 0 && { unused }) };
}
