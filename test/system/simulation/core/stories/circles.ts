/** An apply is refused until a lost node is replaced. So a change of members must work while an apply is pending. */
import { describe, expect } from 'vitest';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import { followAdvice } from '../../../../simulation/fleet/stories/follow-advice.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { expectNothingToApply, story } from '../../../../simulation/fleet/stories/story.ts';

async function move(ann: Desk, host: number) {
  const { operationIds } = await ann.run({
    kind: 'hostChange',
    hostId: ann.hostId(host),
    address: `198.51.100.${host}`,
  });
  return { operationId: operationIds[0] ?? '' };
}

async function replaceSecond(ann: Desk, onHost: number) {
  const { nodeId, name } = await ann.nodeOn(2);
  const where = { hostId: ann.hostId(onHost), peerPort: null, clientPort: null, dataFolder: null };
  return ann.changeMembers({ kind: 'replace', clusterId: ann.clusterId, nodeId, ...where }, name);
}

async function loseSecond(ann: Desk, stage: Stage): Promise<void> {
  await stage.put(1, 'k');
  stage.empty(2);
  await ann.reopen();
}

async function expectMended(ann: Desk, stage: Stage, { readOn = 1, working = 3 } = {}): Promise<void> {
  expect((await followAdvice(ann, stage)).filter(({ state }) => state === 'failed')).toEqual([]);
  expect(await ann.whole()).toMatchObject({ generationNumber: 1, quorum: { working } });
  expect(await stage.get(readOn, 'k')).toBe('new');
  await expectNothingToApply(ann);
}

describe('a node with a lost disk is replaced despite an interrupted address change', () => {
  for (const host of [1, 2, 3])
    for (const step of ['Plan for the hosts', 'Start stopped nodes'])
      story(`of host-${host} that was killed before "${step}"`, async (ann, stage) => {
        await ann.killedBefore(step, move(ann, host));
        await loseSecond(ann, stage);
        await expectMended(ann, stage, { readOn: host === 1 ? 3 : 1 });
      });

  for (const [host, step, working] of [
    [2, 'Remove from the cluster', 3],
    [2, 'Make it a voter', 2],
    [4, 'Start the new node', 3],
  ] as const)
    story(`and a replacement on host-${host} that was abandoned before "${step}"`, async (ann, stage) => {
      await loseSecond(ann, stage);
      await ann.killedBefore('Plan for the hosts', move(ann, 3));
      await ann.done(ann.abandon());
      await ann.killedBefore(step, replaceSecond(ann, host));
      await ann.done(ann.abandon());
      await expectMended(ann, stage, { working });
    });
});

describe('following the advice repairs a cluster with a lost disk', () => {
  for (const step of [
    'Trust both authorities: bring',
    'New certificates: bring',
    'Trust the new authority only: bring',
  ])
    story(`during a CA replacement that was killed before "${step}"`, async (ann, stage) => {
      await ann.killedBefore(step, ann.rotate({ authority: true, finish: true }));
      stage.empty(2);
      await ann.reopen();
      await followAdvice(ann, stage);
      // The advice is to remove the node that the replacement has left out.
      expect(await stage.admitted(await stage.clientFiles(ann), { serializable: false })).toEqual([true, true]);
    });

  story('during an interrupted upgrade', async (ann, stage) => {
    await stage.put(1, 'k');
    await ann.reopen(2);
    await ann.killedBefore('Start stopped nodes', ann.apply());
    stage.empty(2);
    await ann.reopen(2);
    await expectMended(ann, stage);
  });

  story('by a recovery, if another host has also lost its address', async (ann, stage) => {
    await loseSecond(ann, stage);
    stage.powerOff(3);
    stage.host(3).addresses.shift();
    stage.powerOn(3);
    await ann.reopen();
    await ann.failure(move(ann, 3));
    await followAdvice(ann, stage);
    expect(await stage.get(1, 'k')).toBe('new');
  });
});
