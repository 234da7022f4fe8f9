/** A preview changes no host, so it cannot read the data on a reinstalled one. The recovery itself begins with that. */
import { generationOf, type StoredMember } from '../../state/store/records.ts';
import { installRuntime } from '../data-folders/install-runtime.ts';
import { reachNode } from '../data-folders/read-folder.ts';
import { listDataFolders } from '../data-folders/salvage-scripts.ts';
import { allHosts } from '../install/cluster/all-hosts.ts';
import type { ClusterStep, ClusterWork } from '../install/cluster/rollout.ts';
import { candidatesOf } from './remains.ts';

/** `survivors`: their ids, as in the preview. */
export const installMissingRuntimes = (survivors: readonly string[]): ClusterStep => ({
  title: 'Install the runtime where it is needed to read data',
  // It takes the lock itself, because most recoveries change nothing here.
  risk: 'none',
  async run(work) {
    const { parts, cluster, claim } = work;
    const { members } = parts.nodes.status(cluster.clusterId);
    const reporting = new Set(members.flatMap(({ fresh, nodeId }) => (fresh ? nodeId : [])));
    const reached = candidatesOf(parts, cluster).filter(
      ({ nodeId, hostId }) => !reporting.has(nodeId) && (survivors.includes(nodeId) || parts.hosts.isReachable(hostId)),
    );
    const needs = await Promise.all(reached.map((member) => needsRuntime(work, member)));
    const waiting = reached.filter((_, at) => needs[at]);
    if (waiting.length === 0) return;
    await claim.take();
    await allHosts(waiting, async (member) => void (await installRuntime(work, member)));
  },
});

/** A failure is reported when the disks are read. */
async function needsRuntime({ parts, cluster, run: { signal } }: ClusterWork, member: StoredMember): Promise<boolean> {
  try {
    const { place, dataDir, login } = await reachNode(parts, { cluster, member }, signal);
    const input = { place, dataDir, generation: generationOf(cluster), withSetAside: true };
    const { paths, withoutRuntime } = await parts.port.read(listDataFolders, input, { login, signal });
    return paths.length > 0 && withoutRuntime !== null;
  } catch {
    signal.throwIfAborted();
    return false;
  }
}
