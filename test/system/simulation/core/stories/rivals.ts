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
const rotate: Work = (desk) => desk.done(desk.rotate({ authority: true, finish: true }));
const revocation = ({ clusterId }: Desk, serial: string) =>
  ({ kind: 'trustChange', clusterId, change: { kind: 'revokeSerial', serial } }) as const;
const revoke = (serial: string) => (desk: Desk) => desk.done(desk.run(revocation(desk, serial)));
const usual = { peerPort: null, clientPort: null, dataFolder: null };
/** Adds node-4 and node-5, on the hosts with these numbers. */
const grow: Work = async (desk) => {
  for (const host of [4, 5])
    await desk.done(
      desk.changeMembers({ kind: 'add', clusterId: desk.clusterId, hostId: desk.hostId(host), ...usual }),
    );
};

const keepRequest = (desk: Desk, host?: number) =>
  ({ kind: 'clusterKeep', clusterId: desk.clusterId, ...(host && { hostId: desk.hostId(host) }) }) as const;
const keep = (desk: Desk, host?: number) => desk.run(keepRequest(desk, host));
const keepWithLoss = (desk: Desk) => desk.run(keepRequest(desk), { kind: 'loss' });
const refusedAs = (kind: string, words: string) => ({ data: { kind, message: saying(words) } });
const says = (desk: Desk, words: string) => desk.view(({ unfinished }) => unfinished.join().includes(words));

async function replaceSecond(desk: Desk) {
  const { clusterId, leaving } = await desk.view();
  const { nodeId = '' } = leaving.find(({ name }) => name === 'node-2') ?? {};
  return desk.changeMembers({ kind: 'replace', clusterId, nodeId, hostId: desk.hostId(2), ...usual }, 'node-2');
}

/** Ann works on host 1, and then Bob on host 2. Afterwards both hosts are up. */
async function split(ann: Desk, stage: Stage, work: Record<'ann' | 'bob', readonly Work[]>): Promise<Desk> {
  const passphrase = 'a simulated passphrase';
  const { sealed } = await ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
  const bob = await stage.newConsole([1, 2, 3, 4, 5]);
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
    if (commands.at(-1) !== interrupt && commands.at(-1) !== rotate) await stage.put(host, `on ${host}`);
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

describe('all consoles switch to the recovery that has committed, and stop rival attempts', () => {
  for (const [name, last] of Object.entries({ recorded: recover, 'reported only by its node': dieAfterCommit }))
    story(`if the commit is ${name}`, async (ann, stage) => {
      const bob = await split(ann, stage, { ann: [interrupt, interrupt], bob: [last] });
      await expectOnlyOn(2, [ann, bob], stage);
      expect(await ann.calls.restores.setAside({ clusterId: ann.clusterId })).toMatchObject({
        generations: [{ generation: 1 }],
      });
    });

  story('and the node of a stopped attempt can take part in a later recovery', async (ann, stage) => {
    const bob = await split(ann, stage, { ann: [interrupt, interrupt], bob: [recover] });
    await expectOnlyOn(2, [ann, bob], stage);
    stage.powerOff(2);
    await bob.reopen();
    await bob.done(bob.recover({ acceptLoss: true }));
    await stage.put(1, 'afterwards');
    expect((await bob.view()).generationNumber).toBe(4);
  });
});

describe('of two rival recovered clusters that have both accepted writes, one command keeps', () => {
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
      const { outcome } = await ann.done(keep(ann, host === 2 ? host : undefined));
      await expectOnlyOn(host, [ann, bob], stage);
      const folder = join(ann.stateDir, 'clusters', clusterId);
      const path = join(folder, readdirSync(folder).find((file) => file.endsWith('.backup')) ?? '');
      expect(outcome).toContain(path);
      await bob.done(bob.restore({ kind: 'backup', path }));
      expect(await stage.get(host, `on ${3 - host}`)).toBe('new');
    });
});

describe('keeping one of two rival recovered clusters', () => {
  story(
    "needs consent if the other's nodes are unreachable, and warns until their writes are saved",
    async (ann, stage) => {
      await split(ann, stage, { ann: [recover], bob: [recover, grow] });
      stage.refuseSsh([4, 5]);
      await ann.reopen();
      await expect(keep(ann)).rejects.toMatchObject(refusedAs('lossNotAccepted', 'node-4 on host-4 and node-5'));
      expect((await ann.done(keepWithLoss(ann))).outcome).not.toContain('one cluster again');
      const { health } = await says(ann, 'node-5 on host-5');
      expect(health).toMatchObject({ level: 'warn', headline: saying('given up is not saved') });
      // The only host that answers has lost the other cluster's record by now.
      await expect(keep(ann)).rejects.toMatchObject(refusedAs('lossNotAccepted', 'node-5'));
      stage.refuseSsh([]);
      await ann.reopen();
      expect((await ann.done(keep(ann, 1))).outcome).toContain('one cluster again');
      expect(stage.nodes.running().map(({ machine }) => machine)).toEqual([stage.host(1)]);
      expect((await ann.view()).unfinished.join()).not.toContain('given up');
    },
  );

  story('can be completed without nodes that are permanently lost', async (ann, stage) => {
    await split(ann, stage, { ann: [recover], bob: [recover, grow] });
    stage.powerOff(4, 5);
    await ann.done(keepWithLoss(ann));
    await ann.done(keepWithLoss(ann));
    expect((await ann.view()).unfinished.join()).not.toContain('given up');
  });

  story('lets no console delete a stopped node before its writes are saved', async (ann, stage) => {
    const bob = await split(ann, stage, { ann: [recover], bob: [recover] });
    await ann.killedAt('Back up', keep(ann));
    await sleep(OPERATION_LOCK_TTL_SECONDS * 1000);
    for (const desk of [ann, bob]) {
      await expect(replaceSecond(desk)).rejects.toMatchObject(refusedAs('lossNotAccepted', 'node-2'));
      await says(desk, 'its writes are not saved');
    }
    await ann.done(keep(ann));
    await ann.done(replaceSecond(ann));
  });

  story('protects the unsaved writes of a node that returns later, and stops it', async (ann, stage) => {
    const bob = await split(ann, stage, { ann: [recover], bob: [recover] });
    stage.powerOff(2);
    await bob.done(bob.run(keepRequest(bob, 1), { kind: 'loss' }));
    await says(bob, 'It may still serve clients');
    stage.powerOn(2);
    await says(bob, 'It is stopped, but its writes are not saved');
    await expect(replaceSecond(bob)).rejects.toMatchObject(refusedAs('lossNotAccepted', 'node-2'));
    await bob.done(keep(bob));
    await expectOnlyOn(1, [ann, bob], stage);
  });

  story('does not count a node that has lost its log as saved', async (ann, stage) => {
    await split(ann, stage, { ann: [recover], bob: [recover] });
    await ann.killedAt('Back up', keep(ann));
    const { nodeId = '' } = (await ann.view()).leaving.find(({ name }) => name === 'node-2') ?? {};
    stage.host(2).files.remove(join(stage.place.node(nodeId).dataDir, 'log'));
    expect((await ann.done(keep(ann))).outcome).toContain('could not be saved completely');
    await expect(replaceSecond(ann)).rejects.toMatchObject(refusedAs('lossNotAccepted', 'node-2'));
  });

  story('never discards the only cluster that has accepted writes', async (ann, stage) => {
    const bob = await split(ann, stage, { ann: [interrupt], bob: [recover] });
    stage.powerOn(3);
    await bob.reopen();
    for (const host of [1, 3, 4, undefined])
      expect((await bob.preview(keepRequest(bob, host))).refusals).toHaveLength(1);
  });

  story("changes nothing if the other's hosts cannot be locked", async (ann, stage) => {
    const bob = await split(ann, stage, { ann: [recover], bob: [recover, grow] });
    const isOwn = async () => expect((await ann.view()).nodes.map(({ name }) => name)).toEqual(['node-1']);
    stage.refuseSsh([4, 5]);
    await ann.reopen();
    await expect(keep(ann, 2)).rejects.toMatchObject(refusedAs('refused', 'not a majority'));
    await isOwn();
    // Only hosts that Ann's cluster does not have show Bob's lock.
    stage.refuseSsh([1, 2]);
    await bob.reopen();
    await bob.killedAt('Record', bob.run(revocation(bob, 'bb')));
    stage.refuseSsh([]);
    await ann.reopen();
    expect(await ann.failure(keep(ann, 2))).toMatchObject({ kind: 'lockedByOther' });
    await isOwn();
  });

  story('takes the newest record of the chosen one, and the certificate revocations of both', async (ann, stage) => {
    const withoutHost4: Work = async (desk) => {
      stage.refuseSsh([4]);
      await desk.reopen();
      await revoke('bb')(desk);
      stage.refuseSsh([]);
    };
    await split(ann, stage, { ann: [recover, revoke('aa')], bob: [recover, grow, withoutHost4] });
    await ann.done(keep(ann, 4));
    const { revoked } = await ann.calls.cas.ofCluster({ clusterId: ann.clusterId });
    expect(revoked.map(({ serial }) => serial.toLowerCase())).toEqual(['bb', 'aa']);
    await says(ann, 'Apply the plan');
    await ann.done(ann.apply());
  });

  story('is refused if the chosen one has a CA that this console does not know', async (ann, stage) => {
    const beginRotation: Work = (desk) => desk.done(desk.rotate({ authority: true }));
    await split(ann, stage, { ann: [recover], bob: [recover, beginRotation] });
    await expect(keep(ann, 2)).rejects.toMatchObject(refusedAs('refused', 'which this console does not know'));
    expect(stage.nodes.running()).toHaveLength(2);
  });

  for (const [whose, work] of Object.entries({
    other: { ann: [recover], bob: [recover, grow, rotate] },
    kept: { ann: [recover, rotate], bob: [recover, grow] },
  }))
    story(`finds all nodes of the other after the ${whose} one has replaced its CA`, async (ann, stage) => {
      await split(ann, stage, work);
      await says(ann, 'Keep one of them');
      await expect(keep(ann, 2)).rejects.toMatchObject({
        data: { message: saying('which this console does not know'), nextStep: saying('from the console') },
      });
      stage.refuseSsh([5]);
      await ann.reopen();
      await expect(keep(ann)).rejects.toMatchObject(refusedAs('lossNotAccepted', 'node-5 on host-5'));
      stage.refuseSsh([]);
      await ann.reopen();
      await ann.done(keep(ann));
      expect(stage.nodes.running().map(({ machine }) => machine)).toEqual([stage.host(1)]);
    });
});

story("one host that replays an abandoned recovery's record cannot make a console switch to it", async (ann, stage) => {
  const [{ files }, path] = [stage.host(1), stage.place.clusterRecord(ann.clusterId)];
  const onHost = () => stage.nodes.running().find(({ machine }) => machine === stage.host(1)) ?? expect.unreachable();
  stage.powerOff(2, 3);
  await ann.reopen();
  await ann.killedAt('Verify', ann.recover());
  const [record, { generation, generationStartedAtUnixMs }] = [files.text(path) ?? '', onHost().glance()];
  await ann.done(ann.abandon());
  stage.powerOn(2, 3);
  await ann.whole();
  await ann.done(ann.restart());

  const glance = onHost().glance.bind(onHost());
  onHost().glance = () => ({ ...glance(), generation, generationStartedAtUnixMs, hasServed: true });
  files.write(path, record);
  await sleep(30_000);
  expect(stage.nodes.running()).toHaveLength(3);
  const { generationNumber, quorum } = await ann.view();
  expect([generationNumber, quorum.working]).toEqual([1, 2]);
});
