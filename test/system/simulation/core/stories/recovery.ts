import { describe, expect } from 'vitest';
import { RECOVERY_LOSSES } from '../../../../simulation/fleet/accepting.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { COMMITTED, saying, story } from '../../../../simulation/fleet/stories/story.ts';

async function loseMajority(ann: Desk, stage: Stage): Promise<void> {
  stage.powerOff(2, 3);
  await ann.reopen();
}

/** Makes the next script slow, so that hosts have time to return within its step. */
function delayNextScript({ hosts }: Stage): void {
  const usual = hosts.onCall;
  hosts.onCall = () => {
    hosts.onCall = usual;
    return { arrivesAfterMs: 15_000 };
  };
}

story('after a recovery, a node action does not wait for the lost hosts', async (ann, stage) => {
  await loseMajority(ann, stage);
  await ann.done(ann.recover());
  await ann.reopen();
  const askedAtUnixMs = Date.now();
  await ann.done(ann.act('nodeStop', 1));
  expect(Date.now() - askedAtUnixMs).toBeLessThan(2500);
});

describe('when unreachable hosts return', () => {
  story('after a destroy that deleted nothing, it can be abandoned without losing a write', async (ann, stage) => {
    stage.refuseSsh([1, 2, 3]);
    await ann.reopen();
    await ann.failure(ann.destroy());
    stage.refuseSsh([]);
    await stage.put(1, 'after the destruction');
    const remedies = [{ kind: 'destroyCluster' }, { kind: 'abandonChange' }];
    await expect(ann.apply()).rejects.toMatchObject({ data: { kind: 'unfinishedChange', remedies } });
    await ann.done(ann.abandon());
    await ann.whole();
    expect(await stage.get(2, 'after the destruction')).toBe('new');
  });

  story('briefly during a recovery, a write that they accept is kept', async (ann, stage) => {
    await loseMajority(ann, stage);
    const begun = ann.recover();
    await ann.reaches('Connect', begun);
    stage.slowDown(15_000);
    stage.powerOn(2);
    await stage.put(1, 'meanwhile');
    stage.powerOff(2);
    await ann.done(begun);
    expect(await stage.get(1, 'meanwhile')).toBe('new');
  });

  story('after a recovery has read the disks, it is refused and the survivor starts again', async (ann, stage) => {
    await loseMajority(ann, stage);
    const recovery = ann.recover();
    await ann.reaches('Read the disks again', recovery);
    delayNextScript(stage);
    stage.refuseSsh([2, 3]);
    stage.powerOn(2, 3);
    await stage.put(2, 'before the generation');
    expect(await ann.failure(recovery)).toMatchObject({
      kind: 'consentOutdated',
      message: saying('node-2 serves clients'),
    });
    expect(await stage.get(1, 'before the generation')).toBe('new');
    stage.refuseSsh([]);
    await ann.reopen();
    await ann.whole();
  });

  story('after a recovery has set the data aside, it is rolled back', async (ann, stage) => {
    await loseMajority(ann, stage);
    const recovery = ann.recover();
    await ann.reaches('Runtime', recovery);
    stage.powerOn(2, 3);
    for (const host of [2, 3]) stage.host(host).services.powerOff();
    expect(JSON.stringify(await ann.failure(recovery))).toMatch(
      /consentOutdated.*host-2 is responding again.*was abandoned/,
    );
    for (const host of [2, 3]) stage.host(host).services.boot();
    await stage.put(2, 'after the generation');
    expect(await stage.get(1, 'after the generation')).toBe('new');
  });
});

describe('when a recovered node is lost too, the next recovery', () => {
  story(
    'uses a former member only if the loss is accepted, and keeps what an interrupted one has read',
    async (ann, stage) => {
      const preview = async () => {
        const { losesAll, account } = await ann.previewRecovery();
        return [losesAll, account?.generation];
      };
      const { dataDir } = stage.place.node((await ann.nodeOn(3)).nodeId);
      await stage.put(3, 'first');
      await loseMajority(ann, stage);
      await ann.done(ann.recover());
      const second = await stage.put(1, 'second');
      stage.powerOn(3);
      await ann.reopen();
      await ann.view(({ unfinished }) => unfinished.join().includes('permanently stopped'));

      stage.powerOff(1);
      await ann.reopen();
      expect(await preview()).toEqual([true, 1]);
      expect(await ann.failure(ann.recover())).toMatchObject({ kind: 'lossNotAccepted' });
      await ann.done(ann.recover({ acceptLoss: true }));
      expect(await stage.put(3, 'third')).toBeGreaterThan(second + 999_000_000);
      expect(await stage.get(3, 'first')).toBe('new');

      stage.powerOff(3);
      stage.host(3).files.remove(`${dataDir}/superblock`);
      stage.powerOn(3);
      await ann.reopen();
      await ann.reaches('Start node', ann.recover());
      stage.powerOff(3);
      stage.powerOn(1);
      stage.host(1).services.powerOff();
      await ann.reopen();
      expect(await preview()).toEqual([false, 4]);
      await ann.done(ann.recover({ acceptUnseen: true }));
      expect(await stage.get(1, 'third')).toBe('new');
    },
  );

  /** Node 1 recovers without the write "last", which node 2 has accepted, and is lost during its start. */
  async function interruptWithoutLastWrite(ann: Desk, stage: Stage): Promise<void> {
    const { nodeId: target } = await ann.nodeOn(3);
    await ann.done(ann.run({ kind: 'failover', clusterId: ann.clusterId, target }));
    await stage.put(3, 'first');
    await ann.whole();
    stage.powerOff(1);
    await stage.put(3, 'last');
    stage.powerOff(2, 3);
    stage.powerOn(1);
    await ann.reopen();
    await ann.killedAt('Start node', ann.recover());
    stage.powerOff(1);
  }

  story('keeps the last write that a returned follower has accepted', async (ann, stage) => {
    await interruptWithoutLastWrite(ann, stage);
    stage.powerOn(2);
    await ann.reopen();
    const { account } = await ann.previewRecovery();
    expect(account).toMatchObject({ generation: 1, acceptedSlots: 1 });
    await ann.done(ann.recover({ acceptUnseen: true }));
    expect(await stage.get(2, 'last')).toBe('new');
  });

  story('keeps the recovered writes if the node of an earlier interrupted recovery returns', async (ann, stage) => {
    await interruptWithoutLastWrite(ann, stage);
    stage.powerOn(2);
    await ann.reopen();
    await ann.killedAt('Start node', ann.recover({ acceptUnseen: true }));
    stage.powerOff(2);
    stage.powerOn(1);
    await ann.reopen();
    await ann.done(ann.recover({ acceptUnseen: true }));
    expect(await stage.get(1, 'last')).toBe('new');
  });
});

describe('an interrupted recovery onto wiped hosts', () => {
  async function interrupt(ann: Desk, stage: Stage, step: string): Promise<void> {
    await stage.put(3, 'k');
    stage.empty(1, 2);
    await ann.reopen();
    await (step === COMMITTED ? ann.killedBefore(step, ann.recover()) : ann.killedAt(step, ann.recover()));
  }

  story('starts again, although those hosts have no files yet', async (ann, stage) => {
    await interrupt(ann, stage, 'Begin the generation');
    await ann.done(ann.recover());
    expect((await ann.whole()).generationNumber).toBe(3);
    expect(await stage.get(1, 'k')).toBe('new');
  });

  for (const [loss, kind] of [
    ['empty', 'replaceNode'],
    ['powerOff', 'applyPlan'],
  ] as const)
    story(`finishes without a node that is lost after the commit (by ${loss})`, async (ann, stage) => {
      await interrupt(ann, stage, COMMITTED);
      stage[loss](1);
      await ann.reopen();
      const { nodes } = await ann.previewRecovery();
      expect(nodes).toMatchObject([{ survives: false, staysMember: true }, { survives: true }, { survives: true }]);
      expect(await ann.done(ann.recover())).toMatchObject({ remedies: [{ kind }] });
      expect(stage.nodes.running().map(({ generation }) => generation)).toEqual([2, 2]);
      expect(await stage.get(2, 'k')).toBe('new');
    });

  story('is abandoned together with the earlier attempt that it has replaced', async (ann, stage) => {
    await interrupt(ann, stage, 'Verify');
    await ann.killedAt('Verify', ann.recover());
    await ann.done(ann.abandon());
    // The emptied nodes must not form a quorum without the data.
    for (const host of [1, 2]) await ann.failure(ann.act('nodeStart', host));
    expect((await ann.view()).generationNumber).toBe(1);
    await ann.done(ann.recover());
    expect(await stage.get(1, 'k')).toBe('new');
  });

  story('cannot be abandoned once it has replaced an attempt whose host was wiped', async (ann, stage) => {
    await interrupt(ann, stage, 'Verify');
    stage.empty(1);
    await ann.reopen();
    await ann.killedAt('Verify', ann.recover());
    expect((await ann.view()).change?.remedies).toMatchObject([{ kind: 'continueChange' }]);
    const { refusals } = await ann.preview({ kind: 'abandon', clusterId: ann.clusterId });
    expect(refusals).toEqual([saying('cannot be abandoned')]);
    await ann.done(ann.recover());
    expect(await stage.get(1, 'k')).toBe('new');
  });

  story('starts again with its own writes if most of the hosts are wiped again', async (ann, stage) => {
    await interrupt(ann, stage, COMMITTED);
    await stage.put(3, 'k', 'later');
    stage.empty(1, 2);
    await ann.reopen();
    await ann.done(ann.recover());
    expect(await stage.get(1, 'k')).toBe('later');
  });
});

story('a recovery reconnects to a host whose SSH connection died in a past network outage', async (ann, stage) => {
  await loseMajority(ann, stage);
  stage.host(1).unplug();
  stage.host(1).plugIn();
  const { nodes } = await ann.previewRecovery();
  expect(nodes.map(({ disk }) => disk)).toEqual(['read', 'away', 'away']);
});

story('a recovery is refused for a cluster whose creation has installed nothing', async (ann) => {
  await ann.done(ann.destroy());
  const hostIds = [1, 2, 3].map((host) => ann.hostId(host));
  await ann.killedAt(
    'Connect',
    ann.run({ kind: 'clusterCreate', name: 'main', hostIds, peerPort: null, clientPort: null }),
  );
  ann.clusterId = (await ann.calls.fleet.get()).clusters[0]?.clusterId ?? '';
  const { clusterId } = ann;
  const { nodes, refusals } = await ann.previewRecovery();
  expect(refusals).toEqual([expect.stringContaining('nothing to recover')]);
  const request = { kind: 'clusterRecover', clusterId, survivors: nodes.map(({ nodeId }) => nodeId) } as const;
  expect((await ann.failure(ann.run(request, ...RECOVERY_LOSSES)))?.remedies).toMatchObject([{ kind: 'applyPlan' }]);
  await ann.done(ann.apply());
});
