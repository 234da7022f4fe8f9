import { describeLimit } from '../../../../cluster-node/shared/contract/clients/client-limits.ts';
import { limitsIn } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';

/** One sentence on the client limits that no diagnosis reports. Empty: there are none. */
export function limitNoteOf({ nodes, diagnoses = [] }: ClusterView): string {
  const remedies = diagnoses.flatMap((one) => one.remedies ?? []);
  const limits = limitsIn(nodes.map(({ sample }) => sample?.serving)).filter(
    (limit) => !remedies.some(({ kind, client }) => kind === 'unlimitClient' && client === limit.client),
  );
  return limits.length > 1 ? `${limits.length} client limits are active.` : limits.map(describeLimit).join('');
}
