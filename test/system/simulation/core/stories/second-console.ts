/** One console is interrupted while it replaces the data. A recovery at another console must still find that data. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import { oldGenerationFolder } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { OPERATION_LOCK_TTL_SECONDS } from '../../../../../electron/engine/changes/sharing/record/lock-file.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import { backupPathOf, followAdvice } from '../../../../simulation/fleet/stories/follow-advice.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';

const START = 'Start stopped nodes';

/** It has the keys and the present record. `k` is written afterwards. */
async function secondConsole(ann: Desk, stage: Stage): Promise<Desk> {
  const passphrase = 'a simulated passphrase';
  const { sealed } = await ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
  const bob = await stage.newConsole();
  await bob.calls.clusters.importKeys({ sealed, passphrase });
  await bob.adopt();
  bob.close();
  await stage.put(1, 'k');
  return bob;
}

async function backUp(ann: Desk, stage: Stage) {
  const path = backupPathOf(stage);
  await ann.done(ann.calls.backups.take({ clusterId: ann.clusterId, path, force: false, why: null }));
  return { kind: 'backup', path } as const;
}

async function interruptRecovery(ann: Desk, stage: Stage, step: string): Promise<void> {
  stage.empty(2, 3);
  await ann.reopen();
  await ann.killedBefore(step, ann.recover());
}

/** The first console is gone for good, and its lock expires. */
async function changeOver(ann: Desk, bob: Desk): Promise<void> {
  ann.close();
  await sleep(OPERATION_LOCK_TTL_SECONDS * 1000);
  await bob.reopen();
}

async function expectKept(bob: Desk, stage: Stage): Promise<void> {
  await followAdvice(bob, stage);
  expect(await stage.get(1, 'k')).toBe('new');
}

describe('a recovery on a second console keeps the data', () => {
  for (const step of ['Read the disks again', 'Install the files', START])
    story(`of a recovery that was killed before "${step}"`, async (ann, stage) => {
      const bob = await secondConsole(ann, stage);
      await interruptRecovery(ann, stage, step);
      await changeOver(ann, bob);
      await expectKept(bob, stage);
    });

  for (const step of [
    'Mark the cluster as provisioning',
    'Store and record',
    'Restore the previous data',
    'End the attempt',
  ])
    story(`of a recovery whose abandonment was killed before "${step}"`, async (ann, stage) => {
      const bob = await secondConsole(ann, stage);
      await interruptRecovery(ann, stage, START);
      await ann.killedBefore(step, ann.abandon());
      await changeOver(ann, bob);
      await expectKept(bob, stage);
    });

  story('that an interrupted restore has set aside', async (ann, stage) => {
    const backup = await backUp(ann, stage);
    const bob = await secondConsole(ann, stage);
    await ann.killedBefore(START, ann.restore(backup));
    stage.empty(2, 3);
    await changeOver(ann, bob);
    await bob.done(bob.recover({ acceptLoss: true }));
    expect(await stage.get(1, 'k')).toBe('new');
  });

  story('that the first console has moved to another directory', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    const { nodeId } = await ann.nodeOn(1);
    await ann.done(ann.changeMembers({ kind: 'move', clusterId: ann.clusterId, nodeId, dataFolder: '/srv' }));
    stage.empty(2, 3);
    await bob.reopen();
    await expectKept(bob, stage);
  });

  for (const generation of [1, 2]) {
    story(`of generation ${generation} if the host has lost power while setting it aside`, async (ann, stage) => {
      if (generation > 1) await ann.done(ann.restore(await backUp(ann, stage)));
      const bob = await secondConsole(ann, stage);
      const { dataDir } = stage.place.node((await ann.nodeOn(1)).nodeId);
      stage.empty(2, 3);
      await ann.reopen();
      await ann.reaches('Begin the generation', ann.recover());
      while (!stage.host(1).files.exists(`${oldGenerationFolder(dataDir, generation)}.part/log`)) await sleep(1);
      stage.powerOff(1);
      ann.close();
      stage.powerOn(1);
      await changeOver(ann, bob);
      await bob.done(bob.recover({ acceptLoss: true }));
      expect(await stage.get(1, 'k')).toBe('new');
    });

    story(`of generation ${generation} if no record says that it was set aside`, async (ann, stage) => {
      if (generation > 1) await ann.done(ann.restore(await backUp(ann, stage)));
      const bob = await secondConsole(ann, stage);
      await interruptRecovery(ann, stage, START);
      for (const host of [1, 2, 3]) stage.host(host).files.remove(stage.place.clusterRecord(ann.clusterId));
      await changeOver(ann, bob);
      const { account, warnings } = await bob.previewRecovery();
      expect(account).toMatchObject({ generation, isComplete: false });
      expect(warnings).toContainEqual(saying('Another console has started'));
      await bob.done(bob.recover({ acceptLoss: true }));
      expect(await stage.get(1, 'k')).toBe('new');
    });
  }
});
