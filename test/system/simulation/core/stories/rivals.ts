/** Two consoles recover the cluster on different hosts. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import { OPERATION_LOCK_TTL_SECONDS } from '../../../../../electron/engine/changes/sharing/record/lock-file.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { COMMITTED, saying, story } from '../../../../simulation/fleet/stories/story.ts';

type Work = (desk: Desk) => Promise<unknown>;

const recover: Work = (desk) => desk.done(desk.recover());
const interrupt: Work = (desk) => desk.killedAt('Verify', desk.recover());
const dieAfterCommit: Work = (desk) => desk.killedBefore(COMMITTED, desk.recover());

/** Ann works on host 1, and then Bob on host 2. Afterwards both hosts are up. */
async function split(ann: Desk, stage: Stage, work: Record<'ann' | 'bob', readonly Work[]>): Promise<Desk> {
  const passphrase = 'a simulated passphrase';
  const { sealed } = await ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
  const bob = await stage.newConsole();
  await bob.calls.clusters.importKeys({ sealed, passphrase });
  await bob.adopt();
  bob.close();
  stage.powerOff(2, 3);
  for (const [desk, host, commands] of [
    [ann, 1, work.ann],
    [bob, 2, work.bob],
  ] as const) {
    if (host === 2) stage.powerOn(host);
    await desk.reopen();
    for (const command of commands) await command(desk);
    if (commands.at(-1) !== interrupt) await stage.put(host, `on ${host}`);
    desk.close();
    stage.powerOff(host);
  }
  stage.powerOn(1, 2);
  await sleep(OPERATION_LOCK_TTL_SECONDS * 1000);
  await Promise.all([ann.reopen(), bob.reopen()]);
  return bob;
}

async function expectOnlyOn(host: number, desks: readonly Desk[], stage: Stage): Promise<void> {
  for (const desk of desks)
    await desk.view(
      ({ nodes, unfinished }) =>
        nodes[0]?.hostId === desk.hostId(host) && unfinished.join().includes('permanently stopped'),
    );
  expect(stage.nodes.running().map(({ machine }) => machine)).toEqual([stage.host(host)]);
  expect(await stage.get(host, `on ${host}`)).toBe('new');
}

describe("every console follows the generation that has committed, and stops another console's attempts", () => {
  for (const [name, last] of Object.entries({ recorded: recover, 'reported only by its node': dieAfterCommit }))
    story(`if the commit is ${name}`, async (ann, stage) => {
      const bob = await split(ann, stage, { ann: [interrupt, interrupt], bob: [last] });
      await expectOnlyOn(2, [ann, bob], stage);
      expect(await ann.calls.restores.setAside({ clusterId: ann.clusterId })).toMatchObject({
        generations: [{ generation: 1 }],
      });
    });

  story('whose node can take part in a later recovery', async (ann, stage) => {
    const bob = await split(ann, stage, { ann: [interrupt, interrupt], bob: [recover] });
    await expectOnlyOn(2, [ann, bob], stage);
    stage.powerOff(2);
    await bob.reopen();
    await bob.done(bob.recover({ acceptLoss: true }));
    await stage.put(1, 'afterwards');
    expect((await bob.view()).generationNumber).toBe(4);
  });
});

describe('of two clusters that have both served, one command keeps', () => {
  for (const [name, host, first] of [
    ["this console's", 1, []],
    ["this console's, although the other has a later generation", 1, [interrupt]],
    ["the other console's", 2, []],
  ] as const)
    story(name, async (ann, stage) => {
      const bob = await split(ann, stage, { ann: [recover], bob: [...first, recover] });
      for (const desk of [ann, bob])
        await desk.view(
          ({ remedies = [] }) => remedies.filter(({ kind }) => kind.startsWith('keepCluster')).length === 2,
        );
      expect(stage.nodes.running()).toHaveLength(2);
      const { clusterId } = ann;
      const { outcome } = await ann.done(
        ann.run({ kind: 'clusterKeep', clusterId, ...(host === 2 && { hostId: ann.hostId(2) }) }),
      );
      await expectOnlyOn(host, [ann, bob], stage);
      const folder = join(ann.stateDir, 'clusters', clusterId);
      const path = join(folder, readdirSync(folder).find((file) => file.endsWith('.backup')) ?? '');
      expect(outcome).toContain(path);
      await bob.done(bob.restore({ kind: 'backup', path }));
      expect(await stage.get(host, `on ${3 - host}`)).toBe('new');
    });
});

story('keeping the other cluster does not make a console trust a new CA', async (ann, stage) => {
  const rotate: Work = (desk) => desk.done(desk.rotate({ authority: true }));
  await split(ann, stage, { ann: [recover], bob: [recover, rotate] });
  await expect(ann.run({ kind: 'clusterKeep', clusterId: ann.clusterId, hostId: ann.hostId(2) })).rejects.toMatchObject(
    {
      data: { kind: 'refused', message: saying('which this console does not know') },
    },
  );
  expect(stage.nodes.running()).toHaveLength(2);
});
