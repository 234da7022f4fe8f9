/** The simulated scripts of restores and recoveries, as `generations/fence.ts` and `set-aside-data.ts` have them. */
import { parseGenerationId } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  FORMER_SUPERBLOCK_FILE,
  SUPERSEDED_MARKER_FILE,
} from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import {
  firstStartPathOf,
  OLD_GENERATION_PREFIX,
  oldGenerationFolder,
} from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  type FenceInput,
  fenceNodeData,
  generationsToRollBack,
  lostDiskStartRecord,
  revertConfigAndStopNode,
  rollBackNodeGeneration,
} from '../../../../electron/engine/changes/generations/steps/fence.ts';
import { seedPath } from '../../../../electron/engine/changes/install/plan/desired.ts';
import { generationInConfig } from '../../../../electron/engine/changes/install/plan/set-aside.ts';
import {
  listOldGenerations,
  removeOldGenerations,
} from '../../../../electron/engine/changes/generations/restore/set-aside-data.ts';
import type { HostFiles } from './files.ts';
import { checkFence, exclusive, type ScriptRun, simulated } from './script-run.ts';
import { doSteps, outlastsGenerations } from './steps.ts';

const generationAt = (files: HostFiles, config: string) => generationInConfig(files.text(config)) ?? 1;
const noteIn = (files: HostFiles, folder: string) => files.text(`${folder}/${SUPERSEDED_MARKER_FILE}`)?.trim();

function renameIfThere(files: HostFiles, from: string, to: string): void {
  if (files.exists(from)) files.rename(from, to);
}

function hideSuperblock(files: HostFiles, dataDir: string): void {
  renameIfThere(files, `${dataDir}/superblock`, `${dataDir}/${FORMER_SUPERBLOCK_FILE}`);
}

export const fence = exclusive(fenceNodeData, async ({ files, stopNode }, { node, generationId, ...guards }) => {
  const { place, member, dataDir } = node;
  checkFence(files, guards.fence);
  if (generationAt(files, place.node(member.nodeId).config) >= (guards.onlyBelow ?? Number.POSITIVE_INFINITY))
    return false;
  if (files.isFolder(dataDir))
    files.write(`${dataDir}/${SUPERSEDED_MARKER_FILE}`, `${generationId}\n`, { mode: 0o644 });
  await stopNode(member.nodeId);
  hideSuperblock(files, dataDir);
  return true;
});

export const stop = exclusive(revertConfigAndStopNode, async (run, { node, steps, fence: lock, votedIn }) => {
  const { files } = run;
  const { place, member, dataDir } = node;
  checkFence(files, lock);
  if (votedIn !== undefined) {
    const birth = firstStartPathOf(place.node(member.nodeId), votedIn.number);
    const aside = `${OLD_GENERATION_PREFIX}${votedIn.number}`;
    const asides = files.list(dataDir).filter((name) => name.split('.')[0] === aside);
    const kept = [birth, ...asides.map((name) => `${dataDir}/${name}/log`)];
    const isFenced = files.text(`${dataDir}/${FORMER_SUPERBLOCK_FILE}`)?.includes(`"${votedIn.id}"`);
    if (!isFenced && !kept.some((path) => files.exists(path)))
      files.write(birth, lostDiskStartRecord(member.nodeId, votedIn.startedAtUnixMs), { mode: 0o644 });
  }
  const { config, runDir } = place.node(member.nodeId);
  await doSteps(run, { steps: steps ?? [], place: place.name, runDir, fence: lock });
  if (steps === null) files.remove(config);
  await run.stopNode(member.nodeId);
});

export const takeBack = exclusive(rollBackNodeGeneration, async (run, input) => {
  const { files } = run;
  const { place, member, dataDir } = input.node;
  checkFence(files, input.fence);
  if (!files.isFolder(dataDir)) return;
  files.remove(seedPath(place, member.nodeId));
  const [ids, fences] = [generationsToRollBack(input), [input.generationId, ...(input.earlierIds ?? [])]];
  for (const id of ids) {
    await rollBack(run, id, input.node);
    if (input.staysFenced && id === ids.at(-1)) hideSuperblock(files, dataDir);
    else if (fences.includes(noteIn(files, dataDir) || id)) {
      renameIfThere(files, `${dataDir}/${FORMER_SUPERBLOCK_FILE}`, `${dataDir}/superblock`);
      files.remove(`${dataDir}/${SUPERSEDED_MARKER_FILE}`);
    }
  }
});

async function rollBack(run: ScriptRun, generationId: string, { place, member, dataDir }: FenceInput['node']) {
  const { files, pause } = run;
  const { number } = parseGenerationId(generationId);
  const folders = files.list(dataDir).filter((name) => name.startsWith(OLD_GENERATION_PREFIX));
  const noted = folders.map((name) => `${dataDir}/${name}`).findLast((one) => noteIn(files, one) === generationId);
  const aside = (noted ?? oldGenerationFolder(dataDir, number - 1)).replace(/\.part$/, '');
  const isOnlyAside = () =>
    files.isFolder(aside) &&
    !['superblock', FORMER_SUPERBLOCK_FILE, SUPERSEDED_MARKER_FILE].some((name) => files.exists(`${dataDir}/${name}`));
  if (files.text(`${dataDir}/superblock`)?.includes(`"${generationId}"`) || isOnlyAside()) {
    for (const name of files.list(dataDir))
      if (name !== 'superblock' && !outlastsGenerations(name)) files.remove(`${dataDir}/${name}`);
    await pause();
    files.remove(`${dataDir}/superblock`);
  }
  files.remove(firstStartPathOf(place.node(member.nodeId), number));
  if (isOnlyAside()) files.rename(aside, `${aside}.part`);
  await putBack(run, `${aside}.part`, dataDir);
}

async function putBack({ files, pause }: ScriptRun, part: string, dataDir: string): Promise<void> {
  if (!files.isFolder(part)) return;
  const last = ['superblock', SUPERSEDED_MARKER_FILE];
  for (const name of [...files.list(part).filter((one) => !last.includes(one)), ...last]) {
    renameIfThere(files, `${part}/${name}`, `${dataDir}/${name}`);
    await pause();
  }
  files.removeEmpty(part);
}

export const list = simulated(listOldGenerations, ({ files }, { dataDir, config }) => {
  const copies = files.list(dataDir).flatMap((name) => {
    if (files.list(`${dataDir}/${name}`).join() === SUPERSEDED_MARKER_FILE) return [];
    const [, number] = new RegExp(`^${OLD_GENERATION_PREFIX}([1-9]\\d*)$`).exec(name) ?? [];
    return number ? [{ generation: Number(number), isOwn: false, bytes: files.bytes(`${dataDir}/${name}`) }] : [];
  });
  const own = ['log', 'snapshots'].map((name) => `${dataDir}/${name}`).filter((path) => files.isFolder(path));
  if (config === null || own.length === 0) return copies;
  const bytes = own.reduce((sum, path) => sum + files.bytes(path), 0);
  return [...copies, { generation: generationAt(files, config), isOwn: true, bytes }];
});

export const remove = simulated(removeOldGenerations, ({ files }, { dataDir, fence: lock }) => {
  checkFence(files, lock);
  for (const name of files.list(dataDir))
    if (name.startsWith(OLD_GENERATION_PREFIX)) files.remove(`${dataDir}/${name}`);
});
