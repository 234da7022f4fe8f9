/** Root's scripts run in a real shell, on folders that belong to the node's user. */
import { describe, expect, it } from 'vitest';
import { FORMER_SUPERBLOCK_FILE } from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { dataDirUnder, oldGenerationFolder } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  fenceNodeData,
  revertConfigAndStopNode,
  rollBackNodeGeneration,
} from '../../../../electron/engine/changes/generations/steps/fence.ts';
import { sha256 } from '../../../../electron/engine/changes/install/host/inspect-host.ts';
import { applyHostSteps } from '../../../../electron/engine/changes/install/host/step-script.ts';
import { seedPath } from '../../../../electron/engine/changes/install/plan/desired.ts';
import type { HostResource } from '../../../../electron/engine/changes/install/plan/resources.ts';
import { type DataMoveAction, moveDataFolder } from '../../../../electron/engine/changes/members/move-scripts.ts';
import { diskSyncScript } from '../../../../electron/engine/changes/hosts/checks/probes/disk-sync.ts';
import { removeOldGenerations } from '../../../../electron/engine/changes/generations/restore/set-aside-data.ts';
import { canMakeHost, nodeId, type SystemHost, systemHost } from '../system-host.ts';

function stepsOn({ top, place, paths, dataDir, fence, session, shell }: SystemHost) {
  const phase = 'Configuration';
  const at = { node: { place, member: { nodeId }, dataDir }, generationId: 'c-aaaaaaaa/2/1700000000000', fence };
  const apply = (resource: HostResource) => {
    const step = { resource, change: 'update', diff: null, why: '', to: oldGenerationFolder(dataDir, 1) } as const;
    return session.run(applyHostSteps, { place: place.name, runDir: paths.runDir, steps: [step] }, {});
  };
  const folders = { place: place.name, old: dataDir, new: dataDirUnder(`${top}/disk`, nodeId), config: paths.config };
  const move = (action: DataMoveAction) =>
    session.run(moveDataFolder, { folders: { ...folders, isBegun: true }, action, fence }, {});
  const ofNode = { owner: 'synod', group: 'synod', mode: 0o700 };
  const remotePath = seedPath(place, nodeId);
  const seed = { localPath: `${top}/seed`, sha256: sha256('seed\n'), bytes: 5, mode: 0o600, asNode: true };
  return {
    fence: () => session.run(fenceNodeData, at, {}),
    takeBack: () => session.run(rollBackNodeGeneration, { ...at, staysFenced: false }, {}),
    noteLoss: () =>
      session.run(
        revertConfigAndStopNode,
        { ...at, steps: [], votedIn: { id: 'c-00000001', number: 1, startedAtUnixMs: 5 } },
        {},
      ),
    setAside: () => apply({ phase, kind: 'setAside', path: dataDir, node: paths, generation: 2 }),
    deleteSetAside: () => session.run(removeOldGenerations, { place: place.name, dataDir, fence }, {}),
    makeFolder: () => apply({ phase, kind: 'folder', path: dataDir, access: ofNode }),
    handOverFiles: () => apply({ phase, kind: 'folder', path: paths.stateDir, access: ofNode, withFiles: true }),
    remove: () => apply({ phase, kind: 'noTree', path: paths.stateDir }),
    copy: () => move({ kind: 'copy' }),
    undoMove: () => move({ kind: 'undo', isChosen: true }),
    endMove: () => move({ kind: 'delete', isChosen: false }),
    upload: () => session.upload({ ...seed, remotePath, partPath: `${remotePath}.part`, compress: 'always' }),
    checkDisk: () => shell(diskSyncScript(dataDir)),
  };
}
type Step = keyof ReturnType<typeof stepsOn>;

const linkAt = (path: string, target = '$outside') => `rm -rf ${path}; ln -s ${target} ${path}`;
const [DONE, IS_LINK, DENIED] = [/^done$/, /symbolic link/, /Permission denied/];

async function expectOutsideKept(host: SystemHost, step: Step, outcome: RegExp): Promise<void> {
  const before = await host.outside();
  const run = stepsOn(host)[step];
  const ended = await run().then(() => 'done', String);
  expect(await host.outside()).toBe(before);
  expect(ended).toMatch(outcome);
}

describe.skipIf(!canMakeHost)("root's scripts follow no link of the node's user (needs root: unshare)", () => {
  describe.each(['root', 'synod'])('to a target owned by %s', (owner) => {
    it.each<[Step, string, RegExp]>([
      ['fence', linkAt(`$data/${FORMER_SUPERBLOCK_FILE}`), DONE],
      ['fence', linkAt('$data/superseded', '$outside/file'), DONE],
      ['setAside', linkAt('$data/generation-1.part'), IS_LINK],
      ['setAside', linkAt('$data/generation-1'), DONE],
      ['takeBack', linkAt('$data/generation-1.part'), IS_LINK],
      ['takeBack', `rm $data/superblock; ${linkAt('$data/generation-1')}`, IS_LINK],
      ['noteLoss', linkAt('$state/born.json', '$outside/new'), /exist/],
      ['deleteSetAside', linkAt('$data/generation-1'), DONE],
      ['makeFolder', linkAt('$data'), IS_LINK],
      ['remove', linkAt('$data/log'), DONE],
      ['remove', linkAt('$data'), DONE],
      ['copy', linkAt('$data/log'), DONE],
      ['copy', linkAt('disk/synod'), IS_LINK],
      ['endMove', linkAt('$data'), DONE],
      ['upload', linkAt('$state/seed.snapshot'), DONE],
      ['upload', `cat seed > $outside/file; ${linkAt('$state/seed.snapshot', '$outside/file')}`, DONE],
      ['upload', linkAt('$state/seed.snapshot.part', '$outside/file'), DONE],
      ['fence', 'ln $outside/file $data/hard-link', DONE],
    ])('in the step %s after `%s`', async (step, prepare, outcome) => {
      const host = await systemHost();
      await host.shell(`chown -R ${owner} $outside; ${prepare}`);
      await expectOutsideKept(host, step, outcome);
    });
  });

  const swapData = `mv $data $state/away; ${linkAt('$data')}`;
  it.each<[Step, string, string, RegExp]>([
    ['fence', 'mv', swapData, DENIED],
    ['setAside', 'mv', linkAt('$data/generation-1.part'), DENIED],
    ['takeBack', 'rm', linkAt('$data/generation-1.part'), DENIED],
    ['deleteSetAside', 'rm', swapData, DENIED],
    ['deleteSetAside', 'chown', swapData, DENIED],
    ['makeFolder', 'chown', swapData, DONE],
    ['copy', 'cp', linkAt(`$outside/../disk/synod/${nodeId}/data.part`), DENIED],
    ['upload', 'chmod', linkAt('$state/seed.snapshot.part', '$outside/file'), /not permitted/],
    ['checkDisk', 'dd', 'ln -sf $outside/file $data/.synod-check-*', DONE],
  ])('that appears during the step %s, just before %s', async (step, program, swap, outcome) => {
    const host = await systemHost();
    await host.shell('mkdir -m 700 $data/generation-1');
    host.justBefore(program, swap);
    await expectOutsideKept(host, step, outcome);
    expect(await host.shell('ls marks')).toBe(`${program}\n`);
  });
});

it.skipIf(!canMakeHost)(
  "changing the owner of a node's files follows no symlink or hard link (needs root: unshare)",
  async () => {
    const host = await systemHost();
    await host.shell(`chown -R 64999:64999 $state $outside; ln $outside/file $data/hard; ${linkAt('$data/soft')}`);
    await expectOutsideKept(host, 'handOverFiles', DONE);
    expect(await host.shell('cd $state; find . ! -user synod ! -type l')).toBe('./data/hard\n');
  },
);

describe.skipIf(!canMakeHost)('data scripts run as the node’s user (needs root: unshare)', () => {
  const moved = `disk/synod/${nodeId}`;
  const rootSeed = (name: string, mode: number) => `install -m ${mode} seed $state/${name}`;
  const showSeed = 'cd $state; stat -c "%n %U %a" seed*';
  it.each<[Step, string, string, string]>([
    ['takeBack', '', 'ls $data; cat $data/log/1', 'log\nsuperblock\nvotes\n'],
    [
      'setAside',
      'cd $data; mv generation-1/log .; mv generation-1 generation-1.part',
      'cat $data/generation-1/log/1',
      'votes\n',
    ],
    ['noteLoss', '', 'ls $state', 'data\n'],
    ['deleteSetAside', '', 'ls $data', ''],
    ['remove', rootSeed('seed.snapshot.part', 600), 'ls lib/synod', ''],
    [
      'copy',
      `mkdir -p ${moved}/data.part/log`,
      `cat ${moved}/*/generation-1/log/1; find ${moved} ! -user synod`,
      'votes\n',
    ],
    [
      'undoMove',
      `touch $data/superblock; mv $data $data.moved; mkdir -p ${moved}/data.part/log`,
      'ls disk; ls $state',
      'data\n',
    ],
    ['endMove', 'mv $data $data.moved', 'ls $state', ''],
    ['upload', rootSeed('seed.snapshot.part', 600), showSeed, 'seed.snapshot synod 600\n'],
    ['upload', rootSeed('seed.snapshot', 644), showSeed, 'seed.snapshot synod 600\n'],
  ])('work on root-owned files of an earlier release: %s (%#)', async (step, prepare, show, shown) => {
    const host = await systemHost();
    const steps = stepsOn(host);
    await steps.fence();
    await steps.setAside();
    await host.shell(`chown root:root $data/generation-1 $data/generation-1/superseded\n${prepare}`);
    await steps[step]();
    expect(await host.shell(show)).toBe(shown);
  });

  it('fail to mark data as superseded if that user cannot reach it, but can remove it', async () => {
    const host = await systemHost();
    await host.shell('chmod 700 lib');
    await expect(stepsOn(host).fence()).rejects.toThrow(DENIED);
    await stepsOn(host).remove();
    expect(await host.shell('ls lib/synod')).toBe('');
  });

  it.each([
    ['the host has lost the user', 'echo root:x:0:0::/:/bin/sh > passwd'],
    ['the disk is reached through a link', 'mv lib mounted; ln -s mounted lib; chown root $data'],
    ['the folders have lost their permissions', 'chmod 0 $data/log $data $state'],
  ])('mark data as superseded and remove it although %s', async (_, prepare) => {
    const host = await systemHost();
    await host.shell(prepare);
    await stepsOn(host).fence();
    expect(await host.shell(`cat $data/${FORMER_SUPERBLOCK_FILE}`)).toBe('first\n');
    await stepsOn(host).remove();
    expect(await host.shell('ls lib/synod')).toBe('');
  });
});
