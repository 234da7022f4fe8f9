/** Asks the hosts of a cluster what is left of each node. Changes nothing. */
import { generationIdOf, parseGenerationId } from '../../../../cluster-node/contract/generation.ts';
import { hasFolder } from '../../hosts/port/probes.ts';
import { failureOf } from '../../state/failures/failure.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import { type NodeOnHost, type Reading, reachNode, surveyFolder } from '../data-folders/read-folder.ts';
import type { Disk } from '../data-folders/salvage.ts';
import { listDataFolders } from '../data-folders/salvage-scripts.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { configuredDataDir } from '../members/move-scripts.ts';

export interface FoundNode {
  readonly member: StoredMember;
  readonly host: string;
  /** `away`: the host does not answer. `unreadable`: it does, and reading failed. */
  readonly trouble: { readonly kind: 'away' | 'unreadable'; readonly text: string } | null;
  readonly isWritable: boolean;
  /** Its host has no data, no configuration, and not the fence with which the present generation began. */
  readonly isEmptied?: boolean;
  /** The id of the generation for which its data was fenced. */
  readonly supersededBy?: string | undefined;
  readonly disks: readonly Disk[];
}

export interface Search extends Reading {
  readonly cluster: StoredCluster;
  /** Also reads the data that earlier generations have set aside. */
  readonly withSetAside: boolean;
  readonly isRepeated?: true;
}

/** Throws only if the search is aborted. */
export async function findNode(parts: ClusterContext, member: StoredMember, search: Search): Promise<FoundNode> {
  const { cluster, signal, withSetAside } = search;
  let on: NodeOnHost | null = null;
  try {
    on = await reachNode(parts, { cluster, member }, signal);
    const { dataDir, login } = on;
    const { paths, isWritable, supersededBy } = await parts.port.read(
      listDataFolders,
      { dataDir, withSetAside },
      { login, signal },
    );
    const { dataFolder } = member;
    if (paths.length === 0 && dataFolder !== null && !(await parts.port.read(hasFolder, dataFolder, { login, signal })))
      return notRead(parts, member, {
        kind: 'unreadable',
        text: `there is no folder ${dataFolder}: mount its disk, or make the folder`,
      });
    const disks: Disk[] = [];
    for (const path of paths) {
      const source = { on, path };
      disks.push({ memberSlot: member.memberSlot, source, survey: await surveyFolder(parts, source, search) });
    }
    const foreign = disks.find(({ survey }) => !isOwn(survey, member));
    if (foreign) return notRead(parts, member, { kind: 'unreadable', text: `${on.dataDir} holds another node's data` });
    const { config } = on.place.node(member.nodeId);
    const isEmptied =
      paths.length === 0 &&
      supersededBy !== generationIdOf(cluster) &&
      !(await parts.port.read(configuredDataDir, config, { login, signal }));
    return { member, host: on.host.name, trouble: null, isWritable, isEmptied, supersededBy, disks };
  } catch (error) {
    signal.throwIfAborted();
    const { message, stderr } = failureOf(error);
    const kind = on !== null && parts.hosts.isReachable(member.hostId) ? 'unreadable' : 'away';
    // The connection may have died in an outage from which the host is back. Only a new one can tell.
    if (on !== null && kind === 'away' && !search.isRepeated)
      return findNode(parts, member, { ...search, isRepeated: true });
    return notRead(parts, member, { kind, text: stderr?.trim().split('\n').at(-1) || message });
  }
}

export function notRead({ hosts }: ClusterContext, member: StoredMember, trouble: FoundNode['trouble']): FoundNode {
  return { member, host: hosts.get(member.hostId).name, trouble, isWritable: false, disks: [] };
}

function isOwn({ nodeId, generationId }: Disk['survey'], member: StoredMember): boolean {
  const { clusterId } = parseGenerationId(generationId ?? member.clusterId);
  return clusterId === member.clusterId && (nodeId ?? member.nodeId) === member.nodeId;
}
