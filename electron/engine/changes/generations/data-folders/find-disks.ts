/** Asks the hosts of a cluster what is left of each node. Changes nothing. */
import { generationIdOf, parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  OLD_GENERATION_PREFIX,
  oldGenerationFolder,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { hasFolderScript } from '../../../hosts/port/probes.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import {
  type RemoteDataFolder,
  type ConnectedNode,
  type RemoteReadOptions,
  connectToNodeHost,
  surveyDataFolder,
} from './read-folder.ts';
import type { SurveyedDisk } from './salvage.ts';
import { listDataFolders } from './salvage-scripts.ts';
import { copiesIn } from './staged-inputs.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { dataBelongsTo } from '../../install/plan/data-owner.ts';
import { chownAdvice } from '../../install/plan/obstacles.ts';
import { configuredDataDir } from '../../install/host/configured-data-dir.ts';

export interface SurveyedNode {
  readonly member: StoredMember;
  readonly host: string;
  /** `away`: the host does not answer. `unreadable`: it does, and reading failed. */
  readonly trouble: { readonly kind: 'away' | 'unreadable'; readonly text: string } | null;
  readonly isWritable: boolean;
  /** The node has data that is unreadable until its host has a runtime. `generationId` null: no intact superblock. */
  readonly unread?: { readonly generationId: string | null };
  /** The node's host has no data, no configuration, and no fence from the start of the current generation. */
  readonly isEmptied?: boolean;
  /** If the node's data is fenced, the id of the generation that supersedes it. */
  readonly supersededBy?: string | undefined;
  readonly disks: readonly SurveyedDisk[];
  /** What recoveries have staged on the host. They say nothing about this node. */
  readonly copies?: readonly SurveyedDisk[];
}

export interface DiskSearchOptions extends RemoteReadOptions {
  readonly cluster: StoredCluster;
  /** The number of the oldest generation whose set-aside data is read. The data directory is always read. */
  readonly since: number;
  readonly isRepeated?: true;
}

type FolderDisk = SurveyedDisk & { readonly source: RemoteDataFolder };

/** Throws only if the search is aborted. */
export async function findNodeDisks(
  deps: ClusterContext,
  member: StoredMember,
  search: DiskSearchOptions,
): Promise<SurveyedNode> {
  const { cluster, signal, since } = search;
  let on: ConnectedNode | null = null;
  // They are not in the data directory, so they may outlive its disk.
  let copies: SurveyedDisk[] = [];
  try {
    on = await connectToNodeHost(deps, { cluster, member }, signal);
    const { place, dataDir, login } = on;
    const [{ nodeId }, generation] = [member, generationOf(cluster)];
    const { paths, staged, isWritable, supersededBy, fences, closed, withoutRuntime } = await deps.port.read(
      listDataFolders,
      { place, nodeId, dataDir, generation, withSetAside: since < generation },
      { login, signal },
    );
    copies = copiesIn(staged, on);
    const unreadable = (text: string) => ({ ...unreadableNode(deps, member, { kind: 'unreadable', text }), copies });
    if (closed !== undefined) {
      const { user } = on.host;
      return unreadable(`${user} cannot enter ${closed}. ${chownAdvice(user, [closed]).slice(0, -1)}`);
    }
    if (paths.length === 0 && place.name === 'home' && !search.isRepeated) {
      // The home folder may have moved since this console last asked for it.
      const { facts } = await deps.port.gather(member.hostId, signal, { again: true });
      if (facts.home !== (on.host.facts ?? facts).home)
        return findNodeDisks(deps, member, { ...search, isRepeated: true });
    }
    const { dataFolder } = member;
    if (
      paths.length === 0 &&
      dataFolder !== null &&
      !(await deps.port.read(hasFolderScript, dataFolder, { login, signal }))
    )
      return unreadable(`there is no directory ${dataFolder}: mount its disk, or create the directory`);
    const found = { member, host: on.host.name, trouble: null, isWritable, supersededBy, copies };
    const ofOthers = `${dataDir} holds another node's data`;
    if (paths.length > 0 && withoutRuntime !== null) {
      const { owner } = withoutRuntime;
      if (owner !== null && !dataBelongsTo(owner, member)) return unreadable(ofOthers);
      const unread = { generationId: owner?.clusterId ?? null };
      return { ...found, unread, disks: [] };
    }
    const disks: FolderDisk[] = [];
    const aside = `${dataDir}/${OLD_GENERATION_PREFIX}`;
    const isTooOld = (path: string) => path.startsWith(aside) && Number.parseInt(path.slice(aside.length), 10) < since;
    for (const path of paths.filter((one) => !isTooOld(one))) {
      const source = { on, path };
      disks.push({ memberSlot: member.memberSlot, source, survey: await surveyDataFolder(deps, source, search) });
    }
    if (disks.some(({ survey }) => !isOwn(survey, member))) return unreadable(ofOthers);
    const { config } = place.node(nodeId);
    const isEmptied =
      paths.length === 0 &&
      !fences.includes(generationIdOf(cluster)) &&
      !(await deps.port.read(configuredDataDir, config, { login, signal }));
    return { ...found, isEmptied, disks: disks.map((disk) => withGeneration(disk, disks)) };
  } catch (error) {
    signal.throwIfAborted();
    const { message, stderr } = failureOf(error);
    const kind = on !== null && deps.hosts.isReachable(member.hostId) ? 'unreadable' : 'away';
    // The connection may have died in an outage that has since ended. Only a new connection can show that.
    if (on !== null && kind === 'away' && !search.isRepeated)
      return findNodeDisks(deps, member, { ...search, isRepeated: true });
    const node = unreadableNode(deps, member, { kind, text: stderr?.trim().split('\n').at(-1) || message });
    return kind === 'away' ? node : { ...node, copies };
  }
}

export function unreadableNode(
  { hosts }: ClusterContext,
  member: StoredMember,
  trouble: SurveyedNode['trouble'],
): SurveyedNode {
  return { member, host: hosts.get(member.hostId).name, trouble, isWritable: false, disks: [] };
}

/**
 * Fills in a disk's missing generation. While data is set aside or put back, it is split between the data directory and
 * a ".part" folder. After an interruption, the half with the log may lack the superblock, so the generation is taken
 * from the other half. Any other log could belong to any generation, unless it is where only the first one's can be.
 */
function withGeneration(disk: FolderDisk, disks: readonly FolderDisk[]): SurveyedDisk {
  if (disk.survey.generationId !== null) return disk;
  const { dataDir, cluster } = disk.source.on;
  const isFirst = cluster.generation === undefined || disk.source.path === oldGenerationFolder(dataDir, 1);
  const otherHalf = disks.find(({ source, survey: { generationId } }) => {
    if (generationId === null) return false;
    const halves = new Set([dataDir, `${oldGenerationFolder(dataDir, parseGenerationId(generationId).number)}.part`]);
    return halves.has(source.path) && halves.has(disk.source.path);
  });
  const generationId = otherHalf?.survey.generationId ?? (isFirst ? cluster.clusterId : null);
  return { ...disk, survey: { ...disk.survey, generationId } };
}

function isOwn({ nodeId, generationId }: SurveyedDisk['survey'], member: StoredMember): boolean {
  const { clusterId } = parseGenerationId(generationId ?? member.clusterId);
  return clusterId === member.clusterId && (nodeId ?? member.nodeId) === member.nodeId;
}
