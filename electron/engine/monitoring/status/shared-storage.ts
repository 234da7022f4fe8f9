/** Disks rarely fail together, so replacing their nodes would not help. The status and the explanations give the same advice. */
import { listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';

/** `slowHosts`: the hosts whose disks are slow at the same time. null: there is only one such host. */
export function adviceForSharedStorage(slowHosts: readonly string[]): Advice | null {
  const hosts = [...new Set(slowHosts)].sort();
  if (hosts.length < 2) return null;
  return advice(
    `Check what the disks of ${listed(hosts)} have in common, such as a storage system, a hypervisor, an I/O limit or a scheduled job. Moving a node helps only if its new disk is faster.`,
    ...hosts.map((host) => ({ kind: 'showHost', host }) as const),
  );
}
