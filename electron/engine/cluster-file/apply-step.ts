/** The step that stores a file's settings and applies the cluster's plan to its hosts. */
import { type ClusterFile, settingEntriesOf } from '../../contract/cluster-file-format.ts';
import { settingsChangeTo } from '../../contract/settings.ts';
import { configure } from '../provision/cluster-acts.ts';
import { apply } from '../provision/provisioning.ts';
import type { StoredCluster } from '../store/records.ts';
import { beginPart, type Step } from './parts.ts';

/** Such as "quota from auto to 2GiB". */
export function settingDifferences(cluster: StoredCluster, file: ClusterFile): string[] {
  const now = settingEntriesOf(cluster);
  return [...settingEntriesOf(file.settings)].flatMap(([name, value]) =>
    now.get(name) === value ? [] : [`${name} from ${now.get(name)} to ${value}`],
  );
}

/** `restarts`: it may restart nodes. `needsAll`: the cluster serves, and its quorum needs every node. */
export function applyStep(
  { file, cluster }: { file: ClusterFile; cluster: StoredCluster },
  { title, restarts, needsAll }: { title: string; restarts: boolean; needsAll: boolean },
): Step {
  const { clusterId, name } = cluster;
  const stopsWrites = restarts && needsAll;
  return {
    title,
    runs: [
      'bring the files on the hosts up to date, and start the nodes that do not run',
      ...(restarts ? ['restart the nodes that need it one after the other, the leader last'] : []),
    ],
    stopsWrites,
    warnings: stopsWrites ? [`Writes stop while nodes restart, because the quorum of ${name} needs all of them.`] : [],
    async begin(work) {
      const { parts, run } = work;
      const settings = settingsChangeTo(file.settings.settings);
      if (settingDifferences(parts.store.cluster(clusterId), file).length > 0)
        await configure(parts, { clusterId, ...file.settings, settings }, run.operationId);
      return beginPart(work, apply, { order: { clusterId } });
    },
  };
}
