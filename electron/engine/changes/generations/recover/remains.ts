/** Everything that is left of a cluster, and the log that can be made of it. Changes nothing. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import {
  generationIdOf,
  generationHasServed,
  parseGenerationId,
  isLaterGeneration,
} from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { SalvageSurvey } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { NodeSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { isUnprovenGeneration } from '../../../state/store/pure/reseed-states.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import { readBackup } from '../../backup/backup-file.ts';
import type { RemoteReadOptions } from '../data-folders/read-folder.ts';
import { type SurveyedDisk, salvagePlanOf } from '../data-folders/salvage.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import type { SalvageOptions, SalvagePlan } from '../data-folders/pure/salvage-plan.ts';
import { awaitHostReports } from '../../runner/follow.ts';
import { type SurveyedNode, findNodeDisks, unreadableNode } from './find-disks.ts';

export interface SurvivingData {
  readonly cluster: StoredCluster;
  /** Members and former members. */
  readonly nodes: readonly SurveyedNode[];
  readonly status: ClusterStatus;
  /** The newest generation of which anything is left, and its disks. */
  readonly generation: number;
  readonly disks: readonly SurveyedDisk[];
  readonly plan: SalvagePlan<SurveyedDisk>;
  /** A running node that has more data in memory than the disks have. The plan relies on saving it to `rescuedStatePath`. */
  readonly toRescue: StoredMember | null;
  /** An interrupted recovery's generation has no known writes, so the data of its former members is used instead. */
  readonly isOvertaken?: boolean;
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
  const nodes = await search(look.asks, false);
  const answered = new Set(nodes.filter(({ trouble }) => trouble?.kind !== 'away').map(({ member }) => member.nodeId));
  const isHeard = ({ members }: ClusterStatus) => members.every(({ nodeId, fresh }) => fresh || !answered.has(nodeId));
  const status = await awaitHostReports(deps.nodes, { ...cluster, signal: look.signal }, isHeard);
  const running = look.isStopped ? [] : status.members.flatMap(({ sample }) => sample ?? []);
  const own = [...disksOf(nodes, generationIdOf(cluster)), ...(await seedOf(deps, cluster))];
  const without = nodes.flatMap(({ member }) => (look.without?.includes(member.nodeId) ? member.memberSlot : []));
  const choice = { without, seedSlot: deps.seeds.of(cluster)?.slot ?? 0 };
  const present = await withMemory(deps, { cluster, running, disks: own, choice });
  const foundOn = (surveyed: readonly SurveyedNode[]): SurvivingData => {
    const ids = [...generationIdsOn(surveyed), ...surveyed.flatMap(({ unread }) => unread?.generationId ?? [])];
    const isBehind = ids.some((id) => isLaterGeneration(id, generationIdOf(cluster)));
    return { cluster, nodes: surveyed, status, isBehind, generation: generationOf(cluster), ...present };
  };
  const hasData =
    present.plan.upTo > 0 || generationOf(cluster) === 1 || unreadCurrentNodes({ cluster, nodes }).length > 0;
  const former = isGenerationUnused(cluster, nodes) ? formerSurveysOf(cluster, nodes) : [];
  const hasFormerQuorum = isFormerQuorum(cluster, former);
  const mayBeOvertaken = hasFormerQuorum || former.some((survey) => hasWritesAfterSeed(cluster, survey));
  if (hasData && !mayBeOvertaken) return foundOn(nodes);

  const again = await search(({ nodeId }) => answered.has(nodeId), true);
  const withSetAside = nodes.map((node, at) => (answered.has(node.member.nodeId) ? (again[at] ?? node) : node));
  const newestOf = (ids: readonly string[]) => {
    for (const id of ids.toSorted((a, b) => (isLaterGeneration(a, b) ? -1 : 1))) {
      const disks = disksOf(withSetAside, id);
      const plan = { ...salvagePlanOf(deps, cluster, disks, { without }), isComplete: false };
      if (plan.upTo > 0) return { generation: parseGenerationId(id).number, disks, plan };
    }
    return null;
  };
  const ids = generationIdsOn(withSetAside);
  const earlier = mayBeOvertaken ? newestOf(ids.filter((id) => id !== generationIdOf(cluster))) : null;
  if (earlier !== null && (hasFormerQuorum || extendsSeed(cluster, earlier.plan)))
    return { ...foundOn(withSetAside), ...earlier, isOvertaken: true };
  return hasData ? foundOn(nodes) : { ...foundOn(withSetAside), ...newestOf(ids) };
}

function generationIdsOn(nodes: readonly SurveyedNode[]): string[] {
  return [...new Set(nodes.flatMap(({ disks }) => disks.flatMap(({ survey }) => survey.generationId ?? [])))];
}

/** The nodes whose data is of the present generation according to its superblock, and was not read yet. */
export function unreadCurrentNodes({ cluster, nodes }: Pick<SurvivingData, 'cluster' | 'nodes'>): SurveyedNode[] {
  return nodes.filter(({ unread }) => unread?.generationId === generationIdOf(cluster));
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

/** True if the present generation is not known to have served, and no disk that was read has a write of it. */
export function isGenerationUnused(cluster: StoredCluster, nodes: readonly SurveyedNode[]): boolean {
  const seed = cluster.beginnings?.at(-1)?.seed;
  const disks = disksOf(nodes, generationIdOf(cluster));
  return isUnprovenGeneration(cluster) && !disks.some(({ survey }) => isUsed(survey, seed));
}

function isUsed({ chosenUpTo, accepted }: SalvageSurvey, seed: { readonly slot: number } | undefined): boolean {
  return generationHasServed(chosenUpTo, seed) || accepted.length > 0;
}

/** Accepted values count too: a leader acknowledges a write before its followers learn that it was chosen. */
export function hasWritesAfterSeed(cluster: StoredCluster, { chosenUpTo, accepted }: SalvageSurvey): boolean {
  return Math.max(chosenUpTo, accepted.at(-1)?.upTo ?? 0) > seedSlotOf(cluster);
}

/** True if a combined log has the chosen value of every slot in the seed, and later values. */
export function extendsSeed(cluster: StoredCluster, log: Pick<SalvagePlan<unknown>, 'chosenUpTo' | 'upTo'>): boolean {
  return log.chosenUpTo >= seedSlotOf(cluster) && log.upTo > seedSlotOf(cluster);
}

export function seedSlotOf({ beginnings }: StoredCluster): number {
  return beginnings?.at(-1)?.seed.slot ?? 0;
}

/** The previous generation's logs on the former members that have not stood down. */
function formerSurveysOf({ generation }: StoredCluster, nodes: readonly SurveyedNode[]): SalvageSurvey[] {
  return nodes
    .filter(({ member }) => member.former?.hasStoodDown === false)
    .flatMap(({ disks }) => disks.map(({ survey }) => survey))
    .filter(
      ({ generationId }) => generationId !== null && parseGenerationId(generationId).number + 1 === generation?.number,
    );
}

/**
 * True if an intact quorum of the previous generation is left, which has every acknowledged write. An unused generation
 * does not count: it has only its own seed, which may be older than the present one.
 */
function isFormerQuorum({ beginnings = [] }: StoredCluster, former: readonly SalvageSurvey[]): boolean {
  return (
    former.some((survey) => isUsed(survey, beginnings.at(-2)?.seed)) &&
    isMajority(former.filter(({ isWhole }) => isWhole).length, beginnings.at(-1)?.membersBefore ?? 0)
  );
}

/** A log that names no generation could belong to any, so it is used only if the cluster has had just one. */
function disksOf(nodes: readonly SurveyedNode[], generationId: string): SurveyedDisk[] {
  return nodes.flatMap(({ disks }) =>
    disks.filter(({ survey, source }) => {
      const isOnlyOne = 'on' in source && source.on.cluster.generation === undefined;
      return survey.generationId === null ? isOnlyOne : survey.generationId === generationId;
    }),
  );
}

/**
 * Treats the seed as a disk. Until a node has started from it, it may be the only copy of data that an interrupted
 * recovery read from a disk that is now lost.
 */
async function seedOf({ seeds }: ClusterContext, cluster: StoredCluster): Promise<SurveyedDisk[]> {
  const seed = await seeds.here(cluster);
  return seed === null ? [] : [snapshotOnly({ seed: seed.path, revisionBump: seed.revisionBump }, seed.slot)];
}

/** Adds what an interrupted recovery has saved from a node's memory, and what is still only in a node's memory. */
async function withMemory(
  deps: ClusterContext,
  {
    cluster,
    running,
    disks: all,
    choice,
  }: { cluster: StoredCluster; running: readonly NodeSample[]; disks: readonly SurveyedDisk[]; choice: SalvageOptions },
): Promise<Pick<SurvivingData, 'disks' | 'plan' | 'toRescue'>> {
  const { unused, isOneSide } = salvagePlanOf(deps, cluster, all, choice);
  const found = all.filter((disk) => !unused.some((one) => one.disk === disk));
  const backup = rescuedStatePath(deps, cluster);
  // If logs diverge, a node's memory has the same version of the log as its disk.
  const sided = found.flatMap((disk) => ('on' in disk.source ? [{ disk, member: disk.source.on.member }] : []));
  const memoryOf = (slot: number, isOf: (member: StoredMember) => boolean): SurveyedDisk[] => {
    const own = sided.find(({ member }) => isOf(member))?.disk.survey;
    if (isOneSide && own === undefined) return [];
    const memory = snapshotOnly({ backup }, slot);
    return [{ ...memory, survey: { ...memory.survey, differsAt: own?.differsAt } }];
  };
  const planWith = (memory: readonly SurveyedDisk[]) => {
    const disks = [...found, ...memory];
    const plan = salvagePlanOf(deps, cluster, disks, choice);
    return { disks, plan: { ...plan, unused, isOneSide, isComplete: plan.isComplete && !isOneSide } };
  };
  const saved = existsSync(backup) ? await readBackup(backup) : null;
  const savedFrom = saved !== null && 'nodeName' in saved ? saved.nodeName : null;
  const { disks, plan } = planWith(saved === null ? [] : memoryOf(saved.slot, ({ name }) => name === savedFrom));
  const intactUpTo = (plan.empty[0]?.from ?? plan.upTo + 1) - 1;
  const furthest = running
    .filter(({ appliedUpTo }) => appliedUpTo > intactUpTo)
    .toSorted((a, b) => b.appliedUpTo - a.appliedUpTo)
    .map(({ nodeId, appliedUpTo }) => ({ nodeId, memory: memoryOf(appliedUpTo, (one) => one.nodeId === nodeId) }))
    .find(({ memory }) => memory.length > 0);
  if (furthest === undefined) return { disks, plan, toRescue: null };
  return { ...planWith(furthest.memory), toRescue: deps.store.getMember(furthest.nodeId) };
}

function snapshotOnly(source: SurveyedDisk['source'], slot: number): SurveyedDisk {
  const nothing = { chosen: [], accepted: [], damaged: [], configurations: [], shown: [], caughtUp: [], troubles: [] };
  const survey = { ...nothing, generationId: null, nodeId: null, chosenUpTo: slot, isWhole: false, nowUnixMs: 0 };
  return { memberSlot: 0, source, survey: { ...survey, snapshot: { slot, file: '' } } };
}
