/** Nodes of 0.7.0 refuse puts only by their own memory. After their upgrade, the smallest voter sets the limit. */
import { formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import { compareReleases } from '../../contract/changes/downgrade.ts';
import type { Risk } from '../../contract/changes/risks.ts';
import type { ClusterStatus } from '../monitoring/status/cluster-status.ts';

/** For a cluster in which some nodes still accept puts. */
export function sharedQuotaRisks({ members, cluster }: ClusterStatus): Risk[] {
  const full = members.filter(({ standing, sample }) => {
    if (!sample || compareReleases(sample.version, '0.8.0') >= 0) return false;
    const { bytes, quotaBytes } = sample.store;
    const isOwnLimit = quotaBytes !== cluster.settings?.quotaBytes;
    return standing === 'voter' && isOwnLimit && bytes > (quotaBytes ?? Infinity);
  });
  if (full.length === 0) return [];
  const text = `The database is too large for the memory of ${formatList(full.map(({ name }) => name))}. After the upgrade, all nodes may refuse puts until you free space or add memory.`;
  return [{ kind: 'outage', text }];
}
