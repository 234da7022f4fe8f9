/** A recovery is interrupted, and former members return with writes that its seed snapshot lacks. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import { stagedInputsFolder } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { OPERATION_LOCK_TTL_SECONDS } from '../../../../../electron/engine/changes/sharing/record/lock-file.ts';
import { CONSOLE_INPUTS_FOLDER } from '../../../../../electron/engine/migrations/recovery-files.ts';
import { until } from '../../../../fixtures/until.ts';
import { LOG_FILE } from '../../../../simulation/fleet/node/log-file.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';

/** The names of the files that recoveries have staged on this host. */
function stagedOn(stage: Stage, host: number): string[] {
  const { files } = stage.host(host);
  const folders = files.list(stage.place.nodesDir).map((id) => stagedInputsFolder(stage.place.node(id).stateDir));
  return folders.flatMap((folder) => files.list(folder).flatMap((name) => files.list(`${folder}/${name}`)));
}

/** Node 1 is switched off with six proposals that are not chosen. The others then write "late" in one of these slots. */
async function depose(ann: Desk, stage: Stage): Promise<void> {
  const { nodeId: target } = await ann.nodeOn(1);
  await ann.done(ann.run({ kind: 'failover', clusterId: ann.clusterId, target }));
  await stage.put(1, 'early');
  stage.powerOff(2, 3);
  await Promise.allSettled([1, 2, 3, 4, 5, 6].map((at) => stage.client(1).put(`unchosen ${at}`, 'new')));
  stage.powerOff(1);
  stage.powerOn(2, 3);
  await stage.put(2, 'late');
}

/** Returns a function that boots the host with an early record of its log lost. */
async function bootWithDamage(ann: Desk, stage: Stage, host: number): Promise<() => void> {
  const log = `${stage.place.node((await ann.nodeOn(host)).nodeId).dataDir}/${LOG_FILE}`;
  return () => {
    stage.powerOn(host);
    const { files, services } = stage.host(host);
    services.powerOff();
    files.write(log, (files.text(log) ?? '').replace(/^accepted 2 .*\n/gm, ''));
  };
}

/** Node 1 is left alone. It has the write "early", and lacks "late". */
async function leaveBehind(ann: Desk, stage: Stage): Promise<void> {
  await stage.put(1, 'early');
  await ann.whole();
  stage.powerOff(1);
  await stage.put(2, 'late');
  await stage.put(3, 'later');
  stage.powerOff(2, 3);
  stage.powerOn(1);
  await ann.reopen();
}

async function consoleWithKeys(ann: Desk, stage: Stage): Promise<Desk> {
  const passphrase = 'a simulated passphrase';
  const { sealed } = await ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
  const bob = await stage.newConsole();
  await bob.calls.clusters.importKeys({ sealed, passphrase });
  await bob.adopt();
  return bob;
}

async function addNodes(ann: Desk, hosts: readonly number[]): Promise<void> {
  const usual = { kind: 'add', clusterId: ann.clusterId, dataFolder: null, peerPort: null, clientPort: null } as const;
  for (const host of hosts) await ann.done(ann.changeMembers({ ...usual, hostId: ann.hostId(host) }));
}

async function expectBoth(stage: Stage, host: number): Promise<void> {
  expect([await stage.get(host, 'early'), await stage.get(host, 'late')]).toEqual(['new', 'new']);
}

story('a recovery drops the writes after a damaged log record only if that loss is accepted', async (ann, stage) => {
  const boot = await bootWithDamage(ann, stage, 1);
  for (const key of ['early', 'late', 'later']) await stage.put(1, key);
  stage.powerOff(1, 2, 3);
  boot();
  await ann.reopen();
  const refusal = { kind: 'lossNotAccepted', message: saying('of node-1 on host-1 are not kept') };
  expect(await ann.failure(ann.recover())).toMatchObject(refusal);
  await ann.killedAt('Start node', ann.recover({ acceptLoss: true }));
  expect(await ann.failure(ann.recover())).toMatchObject(refusal);
  await ann.done(ann.recover({ acceptLoss: true }));
  expect(await stage.get(1, 'late')).toBeNull();
});

/** Node 2 has the write "late" only in its memory, and node 1 is a deposed leader. */
async function keepOnlyInMemory(ann: Desk, stage: Stage): Promise<void> {
  const { dataDir } = stage.place.node((await ann.nodeOn(2)).nodeId);
  await depose(ann, stage);
  await ann.view(({ nodes }) => nodes.filter(({ sample }) => sample?.keys === 2).length === 2);
  stage.powerOff(3);
  // The node would end at its next write.
  await ann.view(({ hasLostMajority }) => hasLostMajority === true);
  stage.host(2).files.remove(`${dataDir}/${LOG_FILE}`);
  stage.powerOn(1);
  stage.host(1).services.powerOff();
  await ann.reopen();
}

story("a recovery prefers a running node's in-memory state to a deposed leader's longer log", async (ann, stage) => {
  await keepOnlyInMemory(ann, stage);
  expect((await ann.previewRecovery()).risks).toContainEqual(
    expect.objectContaining({ kind: 'loss', subject: 'memory', isPossible: true }),
  );
  await ann.done(ann.recover());
  await expectBoth(stage, 1);
});

/** Nodes 1 and 2 are left, and only node 2 has the write "late". */
async function keepOnlyOnOneDisk(ann: Desk, stage: Stage): Promise<void> {
  await leaveBehind(ann, stage);
  stage.powerOn(2);
  stage.host(2).services.powerOff();
  await ann.reopen();
}

describe('a second console resumes an interrupted recovery with the data staged on the hosts', () => {
  async function loseConsoleAndHost(ann: Desk, bob: Desk, stage: Stage): Promise<void> {
    ann.close();
    stage.powerOff(2);
    await sleep(OPERATION_LOCK_TTL_SECONDS * 1000);
    await bob.reopen();
  }

  const sources = [
    ["a node's memory", keepOnlyInMemory, 'Read the disks again'],
    ['a disk that was lost afterwards', keepOnlyOnOneDisk, 'Plan again'],
  ] as const;
  for (const [source, prepare, step] of sources) {
    for (const isAbandoned of [false, true])
      story(`from ${source}${isAbandoned ? ', also after an abandonment' : ''}`, async (ann, stage) => {
        const bob = await consoleWithKeys(ann, stage);
        await prepare(ann, stage);
        await ann.killedBefore(step, ann.recover());
        if (isAbandoned) await ann.done(ann.abandon());
        await loseConsoleAndHost(ann, bob, stage);
        await bob.done(bob.recover());
        await expectBoth(stage, 1);
        await until('the copy is deleted', () => stagedOn(stage, 1).length === 0);
      });

    story(`and requires consent if the copy of ${source} is gone`, async (ann, stage) => {
      const bob = await consoleWithKeys(ann, stage);
      const { stateDir } = stage.place.node((await ann.nodeOn(1)).nodeId);
      await prepare(ann, stage);
      await ann.killedBefore(step, ann.recover());
      stage.host(1).files.remove(stagedInputsFolder(stateDir));
      await loseConsoleAndHost(ann, bob, stage);
      const refusal = { kind: 'lossNotAccepted', message: saying('that an interrupted recovery has read') };
      expect(await bob.failure(bob.recover())).toMatchObject(refusal);
    });
  }

  story("from the first console's seed snapshot, if that was the only copy", async (ann, stage) => {
    const bob = await consoleWithKeys(ann, stage);
    await stage.put(1, 'early');
    await ann.whole();
    stage.powerOff(1);
    await stage.put(2, 'late');
    stage.powerOff(3);
    await ann.reopen();
    await ann.killedBefore('Plan again', ann.recover());
    stage.powerOff(2);
    stage.powerOn(1);
    await ann.reopen();
    await ann.killedBefore('Plan again', ann.recover({ acceptUnseen: true }));
    await loseConsoleAndHost(ann, bob, stage);
    await bob.done(bob.recover());
    await expectBoth(stage, 1);
  });
});

story('a recovery uses and then deletes inputs that an older release kept on the console', async (ann, stage) => {
  const onHost = stagedInputsFolder(stage.place.node((await ann.nodeOn(1)).nodeId).stateDir);
  const onConsole = join(ann.stateDir, 'clusters', ann.clusterId, CONSOLE_INPUTS_FOLDER);
  await keepOnlyOnOneDisk(ann, stage);
  await ann.killedBefore('Plan again', ann.recover());
  await ann.done(ann.abandon());
  const { files } = stage.host(1);
  for (const path of files.find(onHost).filter((one) => !files.isFolder(one))) {
    const to = join(onConsole, path.slice(onHost.length));
    mkdirSync(dirname(to), { recursive: true });
    writeFileSync(to, files.read(path) ?? '');
  }
  files.remove(onHost);
  stage.powerOff(2);
  await ann.reopen();
  await ann.done(ann.recover());
  await expectBoth(stage, 1);
  expect(existsSync(onConsole)).toBe(false);
});

story('a recovery copies to a host only the data that it lacks, and only once', async (ann, stage) => {
  await keepOnlyOnOneDisk(ann, stage);
  for (const _ of [1, 2]) {
    await ann.killedBefore('Plan again', ann.recover());
    expect([stagedOn(stage, 1), stagedOn(stage, 2)]).toEqual([['entries-0', 'sources.json'], []]);
  }
});

story('a recovery needs an accepted loss if an unreachable earlier attempt may have committed', async (ann, stage) => {
  await leaveBehind(ann, stage);
  await ann.killedAt('Start node', ann.recover());
  stage.powerOff(1);
  stage.powerOn(2);
  await ann.reopen();
  expect(await ann.failure(ann.recover())).toMatchObject({ kind: 'lossNotAccepted', message: saying('node-1') });
});

story('the data that a recovery has staged on a host is kept until the cluster serves again', async (ann, stage) => {
  await keepOnlyOnOneDisk(ann, stage);
  await ann.killedAt('Verify', ann.recover());
  await sleep(20_000);
  expect(stagedOn(stage, 1)).not.toEqual([]);
  await ann.done(ann.abandon());
  await sleep(20_000);
  expect(stagedOn(stage, 1)).not.toEqual([]);
  stage.powerOn(3);
  await until('the copy is deleted', () => stagedOn(stage, 1).length === 0);
  await expectBoth(stage, 1);
});

describe('after the node of an interrupted recovery is lost, the next recovery', () => {
  story("keeps a chosen write in place of a deposed leader's proposals", async (ann, stage) => {
    await depose(ann, stage);
    stage.powerOff(2, 3);
    stage.powerOn(1);
    await ann.reopen();
    expect((await ann.previewRecovery()).account?.acceptedSlots).toBeGreaterThanOrEqual(6);
    await ann.killedAt('Start node', ann.recover());
    stage.powerOff(1);
    stage.powerOn(2);
    await ann.reopen();
    await ann.done(ann.recover({ acceptUnseen: true }));
    await expectBoth(stage, 2);
    expect(await stage.get(2, 'unchosen 6')).toBeNull();
  });

  story('keeps the writes of a quorum that returns after a second interruption', async (ann, stage) => {
    await leaveBehind(ann, stage);
    await ann.killedAt('Start node', ann.recover());
    stage.powerOff(1);
    stage.empty(1);
    await ann.reopen();
    await ann.killedAt('Start node', ann.recover({ acceptLoss: true }));
    stage.powerOff(1);
    stage.powerOn(2, 3);
    await ann.reopen();
    await ann.done(ann.recover({ acceptUnseen: true }));
    await expectBoth(stage, 2);
  });

  story('keeps the seed snapshot, and reports the writes after a gap in a returned log as lost', async (ann, stage) => {
    const boot = await bootWithDamage(ann, stage, 2);
    await leaveBehind(ann, stage);
    await ann.killedAt('Start node', ann.recover());
    stage.powerOff(1);
    boot();
    await ann.reopen();
    expect(await ann.failure(ann.recover())).toMatchObject({ message: saying('of node-2 on host-2 are not kept') });
    await ann.done(ann.recover({ acceptLoss: true }));
    expect(await stage.get(2, 'early')).toBe('new');
  });

  story('needs an accepted loss on a second console, which has no seed snapshot', async (ann, stage) => {
    const boot = await bootWithDamage(ann, stage, 2);
    const bob = await consoleWithKeys(ann, stage);
    await leaveBehind(ann, stage);
    await ann.killedAt('Start node', ann.recover());
    ann.close();
    await sleep(OPERATION_LOCK_TTL_SECONDS * 1000);
    await bob.reopen();
    stage.powerOff(1);
    boot();
    await bob.reopen();
    expect(await bob.failure(bob.recover({ acceptUnseen: true }))).toMatchObject({ kind: 'lossNotAccepted' });
  });
});

story('a repeated recovery includes the writes of a former member that has returned', async (ann, stage) => {
  await addNodes(ann, [4, 5]);
  await stage.put(1, 'early');
  await ann.whole();
  stage.powerOff(1, 2);
  await stage.put(3, 'late');
  stage.powerOff(3, 4, 5);
  stage.empty(3);
  stage.powerOn(1, 2);
  await ann.reopen();
  await ann.killedAt('Verify', ann.recover());
  stage.powerOff(3);
  stage.powerOn(4);
  await ann.reopen();
  await ann.view(({ quorum }) => quorum.working === 2);
  await ann.done(ann.recover());
  expect(stage.nodes.running().map((process) => process.valueOf('late'))).toEqual(['new', 'new', 'new']);
});

describe('the nodes of an interrupted recovery refuse writes', () => {
  const expectRefusal = (stage: Stage, host: number) =>
    expect(stage.client(host).put('superseding', 'new')).rejects.toMatchObject({ kind: 'unavailable' });

  async function interrupt(ann: Desk, stage: Stage): Promise<void> {
    await stage.put(1, 'early');
    await ann.whole();
    stage.powerOff(2, 3);
    await ann.reopen();
    await ann.killedAt('Verify', ann.recover());
  }

  story('until the recovery is resumed, as the status advises', async (ann, stage) => {
    await interrupt(ann, stage);
    await ann.reopen();
    const { change } = await ann.view(({ health }) => health.headline.startsWith('Puts are refused'));
    expect(change?.remedies).toMatchObject([{ kind: 'continueChange' }, { kind: 'abandonChange' }]);
    await expectRefusal(stage, 1);
    await ann.done(ann.recover());
    await stage.client(1).put('afterwards', 'new');
    expect(await stage.get(1, 'early')).toBe('new');
  });

  story('even if they never hear from the majority that has returned', async (ann, stage) => {
    await interrupt(ann, stage);
    stage.powerOff(1);
    stage.powerOn(2, 3);
    await stage.put(2, 'late');
    stage.powerOff(2, 3);
    stage.powerOn(1);
    await sleep(20_000);
    await expectRefusal(stage, 1);
    stage.powerOn(2, 3);
    await ann.reopen();
    await ann.done(ann.abandon());
    await stage.put(1, 'afterwards');
    await expectBoth(stage, 1);
  });

  story('and a new recovery may leave one of them out, although they have a quorum', async (ann, stage) => {
    await stage.put(3, 'early');
    stage.empty(1, 2);
    await ann.reopen();
    await ann.killedAt('Verify', ann.recover());
    stage.powerOff(1);
    await ann.reopen();
    await ann.view(({ quorum }) => quorum.working === 2);
    await ann.done(ann.recover({ without: [(await ann.nodeOn(2)).nodeId] }));
    await stage.put(3, 'afterwards');
    expect(await stage.get(3, 'early')).toBe('new');
  });
});

describe('a majority returns during an interrupted recovery, writes, and is lost again', () => {
  async function abandonAsAdvised(ann: Desk, stage: Stage): Promise<void> {
    await stage.put(1, 'early');
    await ann.whole();
    stage.powerOff(2, 3);
    await ann.reopen();
    await ann.killedAt('Verify', ann.recover());
    stage.powerOn(2, 3);
    await stage.put(2, 'late');
    await sleep(3000);
    stage.powerOff(1, 2, 3);
    stage.powerOn(1);
    await sleep(20_000);
    await expect(stage.client(1).put('superseding', 'new')).rejects.toMatchObject({ kind: 'unavailable' });
    await ann.reopen();
    expect(await ann.previewRecovery()).toMatchObject({ refusals: [saying('Abandon the recovery')] });
    await ann.done(ann.abandon());
  }

  story('its writes are kept if the recovery is abandoned and it returns again', async (ann, stage) => {
    await abandonAsAdvised(ann, stage);
    stage.powerOn(2, 3);
    await stage.put(1, 'afterwards');
    await expectBoth(stage, 1);
  });

  story('a new recovery restores service without it', async (ann, stage) => {
    await abandonAsAdvised(ann, stage);
    await ann.done(ann.recover());
    await stage.put(1, 'afterwards');
    expect(await stage.get(1, 'early')).toBe('new');
  });

  /** Only node 1 runs when the majority returns. */
  async function holdBackTwo(ann: Desk, stage: Stage): Promise<void> {
    await addNodes(ann, [4, 5]);
    await stage.put(1, 'early');
    await ann.whole();
    stage.powerOff(3, 4, 5);
    await ann.reopen();
    await ann.killedAt('Verify', ann.recover());
    stage.powerOff(2);
    stage.powerOn(3, 4, 5);
    await stage.put(3, 'late');
    await sleep(3000);
    stage.powerOff(3, 4, 5);
    stage.powerOn(2);
    await sleep(20_000);
    await ann.reopen();
  }

  story('a recovered node that has not heard from it refuses writes too', async (ann, stage) => {
    await holdBackTwo(ann, stage);
    await expect(stage.client(2).put('superseding', 'new')).rejects.toMatchObject({ kind: 'unavailable' });
    await ann.view(({ unfinished }) => unfinished.some((text) => text.includes('former members have returned')));
    await ann.done(ann.abandon());
    stage.powerOn(3, 4, 5);
    await stage.put(2, 'afterwards');
    await expectBoth(stage, 2);
  });

  story('a new recovery restores service even if a recovered node is lost too', async (ann, stage) => {
    await holdBackTwo(ann, stage);
    stage.powerOff(2);
    await ann.reopen();
    await ann.done(ann.recover());
    await stage.put(1, 'afterwards');
    expect(await stage.get(1, 'early')).toBe('new');
  });
});
