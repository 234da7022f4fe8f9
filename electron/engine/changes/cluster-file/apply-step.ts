/** The step that stores a file's settings and applies the cluster's plan to its hosts. */
import { type ClusterFile, settingEntriesOf } from '../../../contract/cluster-file-format.ts';
import type { FileStep } from '../../../contract/cluster-files.ts';
import { describeDowngrade } from '../../../contract/downgrade.ts';
import { settingsChangeTo } from '../../../contract/settings.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { configure } from '../clusters/cluster-acts.ts';
import { apply } from '../clusters/provisioning.ts';
import { beginPart, type Step } from './parts.ts';

/** Such as "quota from auto to 2GiB". */
export function settingDifferences(cluster: StoredCluster, file: ClusterFile): string[] {
  const now = settingEntriesOf(cluster);
  return [...settingEntriesOf(file.settings)].flatMap(([name, value]) =>
    now.get(name) === value ? [] : [`${name} from ${now.get(name)} to ${value}`],
  );
}

export function applyStep(
  { file, cluster }: { file: ClusterFile; cluster: StoredCluster },
  { title, runs, stopsWrites, downgrade }: Omit<FileStep, 'quorums'> & Pick<Step, 'downgrade'>,
): Step {
  const { clusterId, name } = cluster;
  return {
    title,
    runs,
    stopsWrites,
    downgrade,
    warnings: [
      ...(downgrade ? [describeDowngrade(downgrade)] : []),
      ...(stopsWrites ? [`Writes stop while nodes restart, because ${name} has no node to spare for its quorum.`] : []),
    ],
    async begin(work) {
      const { parts, run, acceptDowngrade } = work;
      const settings = settingsChangeTo(file.settings.settings);
      if (settingDifferences(parts.store.cluster(clusterId), file).length > 0)
        await configure(parts, { clusterId, ...file.settings, settings }, run.operationId);
      return beginPart(work, apply, {
        order: { clusterId },
        acceptDowngrade,
        ...(stopsWrites && { acceptOutage: true }),
      });
    },
  };
}
