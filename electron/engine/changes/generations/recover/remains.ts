/** Reads everything that is left of a cluster, and asks `decideRecovery` what to make of it. Changes nothing. */
import { existsSync } from 'node:fs';
import { generationIdOf, seedReadingOf } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { SalvageSurvey } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { isSilentMember, type MemberStatus } from '../../../monitoring/status/member-status.ts';
import { committedGenerationOf, laterGenerationSince } from '../../../state/store/pure/generation-order.ts';
import { copiedValuesOf } from '../../../state/store/pure/reseed-states.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import { readBackup } from '../../../backups/backup-file.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { awaitHostReports } from '../../runner/follow.ts';
import { keptInputsIn } from '../data-folders/kept-inputs.ts';
import type { RemoteReadOptions } from '../data-folders/read-folder.ts';
import { firstConfigurationOf, type SurveyedDisk } from '../data-folders/salvage.ts';
import { type SurveyedNode, findNodeDisks, unreadableNode } from '../data-folders/find-disks.ts';
import { decideRecovery, type RecoveryDecision } from './pure/decision.ts';
import { knownGenerationsOf } from './pure/lineage.ts';

export interface SurvivingData extends RecoveryDecision<SurveyedDisk> {
  readonly cluster: StoredCluster;
  /** Members and former members. */
  readonly nodes: readonly SurveyedNode[];
  readonly status: ClusterStatus;
  /** A running node that has more data in memory than the disks have. The plan relies on saving it. */
  readonly toRescue: StoredMember | null;
}

export interface SurvivorSearchOptions extends RemoteReadOptions {
  /** Whether to ask this member's host. An unreachable host costs several seconds. */
  readonly asks: (member: StoredMember) => boolean;
  /** The nodes were just stopped, so their last samples say nothing about what they hold. */
  readonly isStopped?: boolean;
  /** Ids of the nodes that the operator has left out. */
  readonly without?: readonly string[];
}

export function recoveryCandidatesOf({ store }: ClusterContext, { clusterId }: StoredCluster): StoredMember[] {
  const former = store.listLeaving(clusterId).filter((member) => member.former !== undefined);
  return [...store.listMembers(clusterId), ...former].toSorted((a, b) => a.memberSlot - b.memberSlot);
}

export async function findSurvivingData(
  deps: ClusterContext,
  cluster: StoredCluster,
  options: SurvivorSearchOptions,
): Promise<SurvivingData> {
  const search = (asks: SurvivorSearchOptions['asks'], since: number) =>
    Promise.all(
      recoveryCandidatesOf(deps, cluster).map(async (member) =>
        asks(member)
          ? findNodeDisks(deps, member, { ...options, cluster, since })
          : unreadableNode(deps, member, { kind: 'away', text: 'no response' }),
      ),
    );
  // Set-aside data is slow to read. If it is superseded, it matters only when nothing newer is left.
  const since = committedGenerationOf(cluster);
  const nodes = await search(options.asks, since);
  const answered = new Set(nodes.filter(({ trouble }) => trouble?.kind !== 'away').map(({ member }) => member.nodeId));
  const status = await awaitHostReports(deps.nodes, { ...cluster, signal: options.signal }, ({ members }) =>
    members.every((one) => !answered.has(one.nodeId) || isMemoryKnown(one)),
  );
  const found = await withDecision(deps, { cluster, status, nodes }, options);
  if (!found.losesAll || since === 1) return found;
  const again = await search(({ nodeId }) => answered.has(nodeId), 1);
  const all = nodes.map((node, at) => (answered.has(node.member.nodeId) ? (again[at] ?? node) : node));
  return withDecision(deps, { cluster, status, nodes: all }, options);
}

/** A busy node can miss a sample. If it then counted as stopped, data that only its memory has would be lost. */
export const isMemoryKnown = (member: MemberStatus) => member.fresh && !isSilentMember(member);

/** The time at which another console began a later generation and fenced these disks. null: no such generation is known. */
export function rivalGenerationSince({ cluster, nodes }: Pick<SurvivingData, 'cluster' | 'nodes'>): number | null {
  const fences = nodes.flatMap(({ member, supersededBy = [] }) => (member.former?.isRival ? [] : supersededBy));
  return laterGenerationSince(cluster, fences);
}

type Survey = Pick<SurvivingData, 'cluster' | 'nodes' | 'status'>;

/** Adds the sources on this computer and in the nodes' memory, and decides. */
async function withDecision(
  deps: ClusterContext,
  found: Survey,
  options: SurvivorSearchOptions,
): Promise<SurvivingData> {
  const { cluster, nodes, status } = found;
  const disks = nodes.flatMap((node) => node.disks);
  const copies = [
    ...nodes.flatMap((node) => node.copies ?? []),
    ...keptInputsIn(deps.seeds.inputsDir(cluster.clusterId)),
  ];
  const idsOf = (some: readonly SurveyedDisk[]) => some.flatMap(({ survey }) => survey.generationId ?? []);
  const unreadIds = nodes.flatMap(({ unread }) => unread?.generationId ?? []);
  const samples = status.members.flatMap(({ observation }) => observation?.sample ?? []);
  const evidence = { ids: idsOf([...disks, ...copies]), unreadIds, samples, seed: deps.seeds.of(cluster) };
  const generations = knownGenerationsOf(cluster, evidence);
  const sources = [
    ...disks,
    ...(await snapshotsOnThisComputer(deps, found)),
    // The other copies are of generations that were abandoned.
    ...copies.filter(({ survey }) => generations.some(({ id }) => id === survey.generationId)),
  ];
  const decideWith = (memory: readonly SurveyedDisk[]) =>
    decideRecovery({
      generations,
      sources: [...sources, ...memory],
      copied: copiedValuesOf(cluster),
      first: firstConfigurationOf(deps, cluster),
      without: nodes.flatMap(({ member }) => (options.without?.includes(member.nodeId) ? member.memberSlot : [])),
    });
  const memory = options.isStopped ? [] : unsavedMemory(found, decideWith([]));
  const decision = decideWith(memory);
  const rescued = memory.find((one) => one === decision.plan.base);
  return {
    ...found,
    ...decision,
    toRescue: nodes.find(({ member }) => member.memberSlot === rescued?.memberSlot)?.member ?? null,
  };
}

/** The running nodes that have executed slots whose chosen values may be on no other source. */
function unsavedMemory(found: Survey, { generation, plan }: RecoveryDecision<SurveyedDisk>) {
  const { cluster, nodes, status } = found;
  return status.members.flatMap(({ nodeId, sample }) => {
    if (sample === null) return [];
    const [node, slot] = [nodes.find(({ member }) => member.nodeId === nodeId), sample.appliedUpTo];
    // Another node's accepted value may be a deposed leader's. A node's own intact log has the values that it executed.
    const hasExecuted = ({ isWhole, chosenUpTo, accepted }: SalvageSurvey) =>
      isWhole && (accepted.at(-1)?.upTo ?? chosenUpTo) >= slot;
    const isInOwnLog = node?.disks.some((disk) => hasExecuted(disk.survey) && plan.takes.has(disk));
    const savedUpTo = isInOwnLog ? (plan.empty[0]?.from ?? plan.upTo + 1) - 1 : plan.chosenUpTo;
    return generation === generationOf(cluster) && slot <= savedUpTo ? [] : memoryOf(found, { nodeId, slot });
  });
}

/** Each of them may be the only copy of data that an interrupted recovery read from a node that is now lost. */
async function snapshotsOnThisComputer(deps: ClusterContext, found: Survey): Promise<SurveyedDisk[]> {
  const { cluster, nodes } = found;
  const [seed, rescued] = [await deps.seeds.here(cluster), deps.seeds.rescuedPath(cluster)];
  const saved = existsSync(rescued) ? await readBackup(rescued) : null;
  const node = nodes.find(({ member }) => saved !== null && 'nodeName' in saved && member.name === saved.nodeName);
  return [
    ...(seed
      ? [snapshotOnly(cluster, { seed: seed.path, reading: seedReadingOf(seed, cluster.generation) }, seed.slot)]
      : []),
    ...(saved ? [memoryOf(found, { nodeId: node?.member.nodeId, slot: saved.slot, backup: rescued })] : []),
  ];
}

/**
 * `backup` is missing until the memory is saved. If logs diverge, a node's memory is on the side of its disk. Without
 * that disk, it is taken to differ.
 */
export function memoryOf(
  { cluster, nodes }: Survey,
  { nodeId, slot, backup = '' }: { nodeId: string | undefined; slot: number; backup?: string },
): SurveyedDisk {
  const node = nodes.find(({ member }) => member.nodeId === nodeId);
  const isCurrent = ({ survey }: SurveyedDisk) => survey.generationId === generationIdOf(cluster);
  const differs = ({ survey }: SurveyedDisk) => survey.differsAt !== undefined || survey.differsFrom?.length;
  const mayDiffer = nodes.some(({ disks }) => disks.filter(isCurrent).some(differs));
  const { differsAt, differsFrom } = node?.disks.find(isCurrent)?.survey ?? { differsAt: mayDiffer ? slot : undefined };
  const source = { backup, node: node?.member.name ?? null };
  const { survey } = snapshotOnly(cluster, source, slot);
  return { memberSlot: node?.member.memberSlot ?? 0, source, survey: { ...survey, differsAt, differsFrom } };
}

function snapshotOnly(cluster: StoredCluster, source: SurveyedDisk['source'], slot: number): SurveyedDisk {
  const nothing = { chosen: [], accepted: [], damaged: [], configurations: [], shown: [], caughtUp: [], troubles: [] };
  const snapshot = { slot, file: 'snapshots/none' };
  const survey = { ...nothing, snapshot, nodeId: null, chosenUpTo: slot, isWhole: false, nowUnixMs: 0 };
  return { memberSlot: 0, source, survey: { ...survey, generationId: generationIdOf(cluster) } };
}
