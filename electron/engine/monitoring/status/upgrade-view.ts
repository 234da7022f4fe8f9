import type { ClusterView } from '../../../contract/model/model.ts';
import type { UpgradeNeed } from '../../migrations/minimum-release.ts';
import type { ObservedCluster } from './observed-cluster.ts';

/** Nothing is observed of a cluster that needs an upgrade, so its view has no verdict and no other advice. */
export function withUpgradeNeed(
  view: ClusterView,
  { release, isBlocked, message, nextStep, remedies }: UpgradeNeed,
  { runningChange, behind, cluster }: ObservedCluster,
): ClusterView {
  const { symptomKeys: _, change: __, cautions: ___, hasLostMajority: ____, ...kept } = view;
  const isInterrupted = cluster.lifecycle !== 'provisioned' && !runningChange;
  const points = [message, ...(isInterrupted ? ['Its last change did not finish, so its nodes may be stopped.'] : [])];
  const pointKinds = points.map(() => 'upgrade');
  return {
    ...kept,
    needsUpgrade: { release, isBlocked },
    health: { level: 'unknown', headline: 'Needs an upgrade.', detail: points.join(' '), points, pointKinds },
    diagnoses: [],
    // A console that is behind cannot upgrade the cluster either.
    ...(!behind && { unfinished: [], remedies: [] }),
    ...(!behind && !runningChange && { wayOut: { nextStep, remedies, isOfChange: false } }),
  };
}
