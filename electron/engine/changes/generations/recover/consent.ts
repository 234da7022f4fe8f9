/** What the operator accepts with a recovery, and whether it still holds. Pure. */
import { consentToDataLoss, type DataLossConsent } from '../../../../contract/changes/consent.ts';
import { countSlots } from '../data-folders/pure/salvage-plan.ts';
import { dataLossReportOf } from './account.ts';
import type { SurvivingData } from './remains.ts';

export function recoveryConsentOf(remains: SurvivingData, continues: boolean): DataLossConsent {
  const { generation, lostSlots, isComplete } = dataLossReportOf(remains);
  const away = remains.nodes.filter(({ trouble }) => trouble?.kind === 'away').map(({ member }) => member.nodeId);
  const unused = remains.plan.unused
    .flatMap(({ disk }) => ('on' in disk.source ? disk.memberSlot : []))
    .toSorted((a, b) => a - b);
  const droppedSlots = continues ? 0 : countSlots(remains.dropped.flatMap(({ slots }) => slots));
  const kept = {
    keptUpTo: remains.plan.upTo,
    lostSlots,
    droppedSlots,
    isComplete,
    ...(unused.length > 0 && { unused }),
  };
  return consentToDataLoss({
    clusterId: remains.cluster.clusterId,
    generation,
    members: [],
    data: { away, continues, kept },
  });
}
