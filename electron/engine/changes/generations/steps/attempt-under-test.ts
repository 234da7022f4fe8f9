/** An interrupted attempt on the first two of five nodes, for tests. */
import type { SalvageSurvey } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';

const SLOTS = [1, 2, 3, 4, 5];
const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 6 };

export function interruptedAttempt(order: object = {}, { isBegun = true, hasServed = false } = {}): StoredCluster {
  const before = { nodes: SLOTS.map((slot) => ({ nodeId: `n-${slot}`, isLeaving: false })) };
  const fenced = [{ nodeId: 'n-1' }, { nodeId: 'n-2' }];
  const beginnings = [{ kind: 'recover', generation: 2, hasServed, beganAtUnixMs: 1, seed: { slot: 40 } }];
  return {
    clusterId: 'c-1',
    name: 'orders',
    lifecycle: 'incomplete',
    ...(isBegun && { generation, beginnings }),
    order: { command: { kind: 'recover', without: [] }, generation, fenced, before, ...order },
  } as unknown as StoredCluster;
}

export type DiskExample = 'away' | 'wiped' | Partial<SalvageSurvey>;

/** By default the founders have only the seed, and the other hosts are away. */
export function surveyedNodes(disks: Record<number, DiskExample> = {}): SurveyedNode[] {
  return SLOTS.map((slot) => {
    const isFounder = slot <= 2;
    const disk = disks[slot] ?? (isFounder ? {} : 'away');
    const survey = { generationId: isFounder ? 'c-1/2/1' : 'c-1', chosenUpTo: 40, accepted: [], damaged: [] };
    const former = isFounder ? undefined : { hasStoodDown: false };
    return {
      member: { nodeId: `n-${slot}`, name: `node-${slot}`, isLeaving: !isFounder, former },
      host: `db${slot}`,
      trouble: disk === 'away' ? { kind: 'away', text: 'no response' } : null,
      isWritable: disk !== 'away',
      isEmptied: disk === 'wiped',
      disks: typeof disk === 'string' ? [] : [{ survey: { ...survey, ...disk } }],
    } as unknown as SurveyedNode;
  });
}
