/** Reads everything that is left of a cluster, and asks `decideRecovery` what to make of it. Changes nothing. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  generationIdOf,
  parseGenerationId,
  isLaterGeneration,
} from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { isUnprovenGeneration } from '../../../state/store/pure/reseed-states.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import { readBackup } from '../../backup/backup-file.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { awaitHostReports } from '../../runner/follow.ts';
import { keptInputsIn } from '../data-folders/kept-inputs.ts';
import type { RemoteReadOptions } from '../data-folders/read-folder.ts';
import { firstConfigurationOf, type SurveyedDisk } from '../data-folders/salvage.ts';
import { type SurveyedNode, findNodeDisks, unreadableNode } from './find-disks.ts';
import { decideRecovery, type RecoveryDecision } from './pure/decision.ts';
import { knownGenerationsOf } from './pure/lineage.ts';

export interface SurvivingData extends RecoveryDecision<SurveyedDisk> {
  readonly cluster: StoredCluster;
  /** Members and former members. */
  readonly nodes: readonly SurveyedNode[];
  readonly status: ClusterStatus;
  /** A running node that has more data in memory than the disks have. The plan relies on saving it to `rescuedStatePath`. */
  readonly toRescue: StoredMember | null;
  /** A disk is of a generation that this console does not know. */
  readonly isBehind: boolean;
}

export interface SurvivorSearchOptions extends RemoteReadOptions {
  /** Whether to ask this member's host. An unreachable host costs several seconds. */
  readonly asks: (member: StoredMember) => boolean;
  /** The nodes were just stopped, so their last samples say nothing about what they hold. */
  readonly isStopped?: boolean;
  /** Ids of the nodes that the operator has left out. */
  readonly without?: readonly string[];
}

/** The state of a running node is saved here before it is stopped, if its disk lacks some of it. */
export function rescuedStatePath(
  { seeds }: ClusterContext,
  cluster: StoredCluster,
  generation = generationOf(cluster),
): string {
  return join(dirname(seeds.pathOf(cluster.clusterId)), `rescued-${generation}.backup`);
}

export function recoveryCandidatesOf({ store }: ClusterContext, { clusterId }: StoredCluster): StoredMember[] {
  const former = store.listLeaving(clusterId).filter((member) => member.former !== undefined);
  return [...store.listMembers(clusterId), ...former].toSorted((a, b) => a.memberSlot - b.memberSlot);
}

export async function findSurvivingData(
  deps: ClusterContext,
  cluster: StoredCluster,
  look: SurvivorSearchOptions,
): Promise<SurvivingData> {
  const search = (asks: SurvivorSearchOptions['asks'], withSetAside: boolean) =>
    Promise.all(
      recoveryCandidatesOf(deps, cluster).map(async (member) =>
        asks(member)
          ? findNodeDisks(deps, member, { ...look, cluster, withSetAside })
          : unreadableNode(deps, member, { kind: 'away', text: 'no response' }),
      ),
    );
  // Set-aside data is slow to read, and matters only if the current generation has not served or nothing is left of it.
  const withSetAside = isUnprovenGeneration(cluster);
  const nodes = await search(look.asks, withSetAside);
  const answered = new Set(nodes.filter(({ trouble }) => trouble?.kind !== 'away').map(({ member }) => member.nodeId));
  const isHeard = ({ members }: ClusterStatus) => members.every(({ nodeId, fresh }) => fresh || !answered.has(nodeId));
  const status = await awaitHostReports(deps.nodes, { ...cluster, signal: look.signal }, isHeard);
  const found = await decideOn(deps, { cluster, status, nodes }, look);
  if (withSetAside || !found.losesAll || generationOf(cluster) === 1) return found;
  const again = await search(({ nodeId }) => answered.has(nodeId), true);
  const all = nodes.map((node, at) => (answered.has(node.member.nodeId) ? (again[at] ?? node) : node));
  return decideOn(deps, { cluster, status, nodes: all }, look);
}

/** The time at which another console began a later generation and fenced these disks. null: no such generation is known. */
export function rivalGenerationSince({ cluster, nodes }: Pick<SurvivingData, 'cluster' | 'nodes'>): number | null {
  // This console's own restore or recovery also fences the disks.
  if (cluster.order !== undefined) return null;
  const later = nodes
    .flatMap((node) => node.supersededBy ?? [])
    .filter((id) => isLaterGeneration(id, generationIdOf(cluster)));
  return later.length === 0 ? null : Math.min(...later.map((id) => parseGenerationId(id).startedAtUnixMs));
}

type Found = Pick<SurvivingData, 'cluster' | 'nodes' | 'status'>;

async function decideOn(deps: ClusterContext, found: Found, look: SurvivorSearchOptions): Promise<SurvivingData> {
  const { cluster, nodes, status } = found;
  const sources = [...nodes.flatMap(({ disks }) => disks), ...(await sourcesOnThisComputer(deps, found))];
  const ids = sources.flatMap(({ survey }) => survey.generationId ?? []);
  const unreadIds = nodes.flatMap(({ unread }) => unread?.generationId ?? []);
  const samples = status.members.flatMap(({ observation }) => observation?.sample ?? []);
  const question = {
    generations: knownGenerationsOf(cluster, { ids, unreadIds, samples, seed: deps.seeds.of(cluster) }),
    first: firstConfigurationOf(deps, cluster),
    without: nodes.flatMap(({ member }) => (look.without?.includes(member.nodeId) ? member.memberSlot : [])),
  };
  const isBehind = [...ids, ...unreadIds].some((id) => isLaterGeneration(id, generationIdOf(cluster)));
  const stored = decideRecovery({ ...question, sources });
  const { empty, upTo } = stored.plan;
  const intactUpTo = stored.generation === generationOf(cluster) ? (empty[0]?.from ?? upTo + 1) - 1 : 0;
  const running = look.isStopped ? [] : status.members.flatMap(({ sample }) => sample ?? []);
  for (const { nodeId, appliedUpTo } of running.toSorted((a, b) => b.appliedUpTo - a.appliedUpTo)) {
    if (appliedUpTo <= intactUpTo) break;
    const node = nodes.find(({ member }) => member.nodeId === nodeId);
    const memory = memoryOf(deps, found, { node, slot: appliedUpTo });
    const decision = decideRecovery({ ...question, sources: [...sources, ...memory] });
    if (node && memory.some((one) => one === decision.plan.base))
      return { ...found, ...decision, isBehind, toRescue: node.member };
  }
  return { ...found, ...stored, isBehind, toRescue: null };
}

/** Each of them may be the only copy of data that an interrupted recovery read from a node that is now lost. */
async function sourcesOnThisComputer(deps: ClusterContext, found: Found): Promise<SurveyedDisk[]> {
  const { cluster, nodes } = found;
  const [seed, rescued] = [await deps.seeds.here(cluster), rescuedStatePath(deps, cluster)];
  const saved = existsSync(rescued) ? await readBackup(rescued) : null;
  const node = nodes.find(({ member }) => saved !== null && 'nodeName' in saved && member.name === saved.nodeName);
  return [
    ...(seed ? [snapshotOnly(cluster, { seed: seed.path, revisionBump: seed.revisionBump }, seed.slot)] : []),
    ...(saved ? memoryOf(deps, found, { node, slot: saved.slot }) : []),
    ...(await keptInputsIn(deps.seeds.inputsDir(cluster.clusterId))),
  ];
}

/** If logs diverge, a node's memory is on the same side as its disk. Without that disk, it cannot be combined. */
function memoryOf(
  deps: ClusterContext,
  { cluster, nodes }: Found,
  { node, slot }: { node: SurveyedNode | undefined; slot: number },
): SurveyedDisk[] {
  const isCurrent = ({ survey }: SurveyedDisk) => survey.generationId === generationIdOf(cluster);
  const differs = ({ survey }: SurveyedDisk) => survey.differsAt !== undefined || survey.differsFrom?.length;
  const own = node?.disks.find(isCurrent)?.survey;
  if (own === undefined && nodes.some(({ disks }) => disks.filter(isCurrent).some(differs))) return [];
  const { survey, source } = snapshotOnly(cluster, { backup: rescuedStatePath(deps, cluster) }, slot);
  const side = { differsAt: own?.differsAt, differsFrom: own?.differsFrom };
  return [{ memberSlot: node?.member.memberSlot ?? 0, source, survey: { ...survey, ...side } }];
}

function snapshotOnly(cluster: StoredCluster, source: SurveyedDisk['source'], slot: number): SurveyedDisk {
  const nothing = { chosen: [], accepted: [], damaged: [], configurations: [], shown: [], caughtUp: [], troubles: [] };
  const snapshot = { slot, file: 'snapshots/none' };
  const survey = { ...nothing, snapshot, nodeId: null, chosenUpTo: slot, isWhole: false, nowUnixMs: 0 };
  return { memberSlot: 0, source, survey: { ...survey, generationId: generationIdOf(cluster) } };
}
