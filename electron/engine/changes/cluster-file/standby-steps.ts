/** Like any apply, that of a file brings an out-of-date standby up to date. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { describeServiceGap } from '../standby/copy-service.ts';
import { previewStandbyUpdates, updateStandbysAfter } from '../standby/update-standby.ts';
import type { ClusterFilePlanContext, ClusterFilePlanStep } from './parts.ts';

export async function planStandbySteps(
  deps: ClusterFilePlanContext,
  cluster: StoredCluster | null,
): Promise<{ steps: ClusterFilePlanStep[]; warnings: string[] }> {
  if (cluster === null) return { steps: [], warnings: [] };
  const { gaps, notes } = await previewStandbyUpdates(deps, cluster.clusterId);
  const outcome: string[] = [];
  const step: ClusterFilePlanStep = {
    title: `Bring ${formatList(gaps.map(({ standby }) => standby.cluster.name))} up to date`,
    runs: gaps.map(
      (gap) => `copy the ${describeServiceGap(gap)} of ${gap.source.cluster.name} to ${gap.standby.cluster.name}`,
    ),
    isDuty: true,
    outcome,
    async begin(work) {
      const finished = { kind: 'clusterCreate', outer: work.asPart.outer } as const;
      outcome.push(...(await updateStandbysAfter({ ...work, cluster }, finished)));
      return [];
    },
  };
  return { steps: gaps.length === 0 ? [] : [step], warnings: notes };
}
