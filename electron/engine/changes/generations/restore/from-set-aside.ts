/** The data of an earlier generation as the source of a restore. It is read from the hosts as in a recovery. */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  formatDuration,
  formatList,
  roundDuration,
} from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { OldGenerationData } from '../../../../contract/changes/restore.ts';
import { keysOfSnapshot } from '../../../backups/backup-keys.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { beginningAfter, isAmong, lineageOf } from '../../../state/store/pure/generation-order.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { type RemoteReadOptions, connectToNodeHost, surveyDataFolder } from '../data-folders/read-folder.ts';
import {
  type SurveyedDisk,
  firstConfigurationOf,
  nodeNameOf,
  withSalvagedSnapshot,
  writeSalvagedSnapshot,
} from '../data-folders/salvage.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { describeUnusedDisk } from '../data-folders/pure/compatible-disks.ts';
import { planSalvage, type SalvagePlan } from '../data-folders/pure/salvage-plan.ts';
import { recoveryCandidatesOf } from '../recover/remains.ts';
import { findOldGenerationData } from './set-aside-data.ts';
import type { ResolvedRestoreSource } from './source.ts';

/** `wanted` null: the newest generation that has served. Throws FailureError `nothingSetAside`. */
export async function restoreSourceFromOldGeneration(
  deps: ClusterContext,
  cluster: StoredCluster,
  { wanted, signal = new AbortController().signal }: { wanted: number | null; signal?: AbortSignal | undefined },
): Promise<ResolvedRestoreSource> {
  const all = await findOldGenerationData(deps, cluster);
  const found = all.generations.find((one) => (wanted === null ? one.hasServed : one.generation === wanted));
  if (found === undefined) throw nothingSetAside(cluster, all, wanted);
  const { generation, untilUnixMs, copies } = found;
  const surveyed = disksOf(deps, { ...found, cluster }, { signal });
  // Errors are ignored here, because reading the keys and building the seed report them.
  const { unused } = oneSideOf(deps, { cluster, generation }, await surveyed.catch(() => []));
  const ageMs = untilUnixMs === null ? null : Math.max(0, deps.clock() - untilUnixMs);
  const since = ageMs === null ? '' : ` ${formatDuration(Math.max(1000, roundDuration(ageMs)))} ago`;
  return {
    command: (revisionBump) => ({ kind: 'undoRestore', generation, revisionBump }),
    title: `Roll back to generation ${generation} of ${cluster.name}`,
    name: `the data of generation ${generation}`,
    about: `Generation ${generation} was set aside${since}, on ${formatList(copies.map(({ host }) => host))}. It does not include later writes.`,
    ageMs,
    backup: null,
    warnings: [
      ...doubtsAbout(found, cluster),
      ...unused.map(({ disk, why }) => `The disk of ${nodeNameOf(disk)} is not used: ${describeUnusedDisk(why)}.`),
    ],
    async keys() {
      const plan = oneSideOf(deps, { cluster, generation }, await surveyed);
      refuseGaps(plan, { cluster, generation });
      return withSalvagedSnapshot(deps, { cluster, plan, signal, report: { progress: () => {} } }, (path) =>
        keysOfSnapshot(path),
      );
    },
    async makeSeed(rollout, given) {
      const at = { ...given, signal: rollout.run.signal };
      const plan = oneSideOf(deps, { cluster, generation }, await disksOf(deps, { ...found, cluster }, at));
      refuseGaps(plan, { cluster, generation });
      const { slot, sha256, bytes, revision } = await writeSalvagedSnapshot(
        deps,
        { plan, to: deps.seeds.pathOf(cluster.clusterId, given.generation) },
        at,
      );
      return { seed: { slot, sha256, bytes, revisionBump: 0, isPlanted: false }, revision };
    },
  };
}

/** The log of an earlier generation. `node`: only what this former member has. Throws FailureError `nothingSetAside`. */
export async function planOldGenerationSalvage(
  deps: ClusterContext,
  { cluster, generation, node }: { cluster: StoredCluster; generation: number | null; node: string | null },
  at: RemoteReadOptions,
): Promise<{ plan: SalvagePlan<SurveyedDisk>; nodeName: string; untilUnixMs: number | null; doubts: string[] }> {
  const all = await findOldGenerationData(deps, cluster);
  const found = all.generations
    .filter((one) => generation === null || one.generation === generation)
    .map((one) => ({ ...one, copies: one.copies.filter((copy) => node === null || copy.node === node) }))
    .find(({ copies }) => copies.length > 0);
  if (found === undefined) throw nothingToSave(cluster, all);
  const of = { cluster, generation: found.generation };
  const plan = oneSideOf(deps, of, await disksOf(deps, { ...found, cluster }, at));
  refuseGaps(plan, of);
  const unused = new Set(plan.unused.flatMap(({ disk }) => nodeNameOf(disk) ?? []));
  const away = node === null ? all.unknownOn : [];
  return {
    plan,
    doubts: [
      ...(away.length === 0 ? [] : [`${formatList(away)} did not respond, and may have later writes.`]),
      ...(unused.size === 0 ? [] : [`The log of ${formatList([...unused])} differs, and is not included.`]),
    ],
    nodeName: found.copies.findLast((copy) => !unused.has(copy.node))?.node ?? '',
    untilUnixMs: found.untilUnixMs,
  };
}

/** Throws FailureError `nothingSetAside` if the logs diverge and no version has a majority. */
function oneSideOf(
  deps: ClusterContext,
  { cluster, generation }: { cluster: StoredCluster; generation: number },
  disks: readonly SurveyedDisk[],
): SalvagePlan<SurveyedDisk> {
  const seedSlot = cluster.beginnings?.find((one) => one.generation === generation)?.seed.slot ?? 0;
  const plan = planSalvage(disks, firstConfigurationOf(deps, cluster), { seedSlot });
  if (!plan.unused.some(({ why }) => why === 'undecided')) return plan;
  const { name } = cluster;
  const nodes = disks.flatMap((disk) => nodeNameOf(disk) ?? []);
  throw new FailureError({
    kind: 'nothingSetAside',
    message: `The logs of generation ${generation} of ${name} differ, and neither side had a majority, so they cannot be combined. Nothing was changed.`,
    nextStep: `Back up that generation from a single node (${formatList(nodes)}), and restore the side to keep.`,
    remedies: [
      ...nodes.map((node) => ({ kind: 'backUpFromNode', cluster: name, node, generation }) as const),
      { kind: 'readRunbook', runbook: 'replicas-differ' },
    ],
  });
}

type Generation = OldGenerationData['generations'][number];

/** Warns if fewer than half of the disks can be read. Half is enough, because each acknowledged write is on a majority. */
function doubtsAbout({ generation, copies }: Generation, cluster: StoredCluster): string[] {
  const members = beginningAfter(cluster, generation)?.membersBefore ?? 0;
  if (!isMajority(members - copies.length, members)) return [];
  return [`Only ${copies.length} of its ${members} nodes can be read, so its last writes may be missing.`];
}

async function disksOf(
  deps: ClusterContext,
  { cluster, generation, copies }: Generation & { readonly cluster: StoredCluster },
  at: RemoteReadOptions,
): Promise<SurveyedDisk[]> {
  const disks = await Promise.all(
    recoveryCandidatesOf(deps, cluster).map(async (member) => {
      const path = copies.find(({ node }) => node === member.name)?.path;
      if (path === undefined) return [];
      const source = { on: await connectToNodeHost(deps, { cluster, member }, at.signal), path };
      return [{ memberSlot: member.memberSlot, source, survey: await surveyDataFolder(deps, source, at) }];
    }),
  );
  // Another console's attempt may have had the same number. A folder without a superblock has only its name.
  const name = lineageOf(cluster).filter(({ number }) => number === generation);
  return disks.flat().filter(({ survey: { generationId: id } }) => id === null || isAmong(name, parseGenerationId(id)));
}

/** Undoing a restore must not replace working data with damaged data. */
function refuseGaps(
  plan: SalvagePlan<SurveyedDisk>,
  { cluster, generation }: { cluster: StoredCluster; generation: number },
): void {
  if (plan.upTo > 0 && plan.upTo >= plan.knownUpTo) return;
  throw new FailureError({
    kind: 'nothingSetAside',
    message: `The directories of generation ${generation} of ${cluster.name} are damaged: none of them has slot ${plan.upTo + 1}. Nothing was changed.`,
    nextStep: 'Roll back to another generation, or restore a backup.',
    remedies: [{ kind: 'restoreInPlace', cluster: cluster.name }],
  });
}

function nothingSetAside(
  { name }: StoredCluster,
  { generations, unknownOn }: OldGenerationData,
  wanted: number | null,
) {
  const numbers = generations.map(({ generation }) => generation);
  const others = numbers.length === 0 ? '' : ` The hosts have generation ${formatList(numbers)}.`;
  const unknown = unknownOn.length === 0 ? '' : ` ${formatList(unknownOn)} did not respond.`;
  return new FailureError({
    kind: 'nothingSetAside',
    message: `${name} has no ${wanted === null ? 'earlier data' : `generation ${wanted}`} set aside to roll back to.${others}${unknown} Nothing was changed.`,
    nextStep: 'Restore a backup instead.',
    remedies: [{ kind: 'restoreInPlace', cluster: name }],
  });
}

function nothingToSave({ name }: StoredCluster, { unknownOn }: OldGenerationData): FailureError {
  const unknown = unknownOn.length === 0 ? '' : ` ${formatList(unknownOn)} did not respond.`;
  return new FailureError({
    kind: 'nothingSetAside',
    message: `The hosts of ${name} have no such data set aside.${unknown} No file was written.`,
    nextStep: 'Check which generations the hosts have. To save the current data, do not specify a generation.',
    remedies: [{ kind: 'showSetAside', cluster: name }],
  });
}
