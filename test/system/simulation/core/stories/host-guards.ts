/** Bob knows the hosts, but has not adopted Ann's cluster. */
import { describe, expect } from 'vitest';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';
import { CLUSTER } from '../../../../simulation/fleet/world.ts';

const enter = (desk: Desk, host: number) => desk.run({ kind: 'maintenanceEnter', hostId: desk.hostId(host) });
const reboot = (desk: Desk, host: number) =>
  desk.run({ kind: 'hostReboot', hostIds: [desk.hostId(host)], waitMs: 60_000, allowsDegraded: true });
const NODE = `node-3 of ${CLUSTER}`;

describe('a node of a cluster that the console has not adopted', () => {
  story('blocks maintenance and reboots of its host while its quorum needs it', async (ann, stage) => {
    const bob = await stage.newConsole();
    await ann.done(ann.act('nodeStop', 1));
    const { bootId } = stage.host(3);
    const refusal = {
      kind: 'wouldLoseQuorum',
      message: saying(`${CLUSTER} would lose its quorum without node-3`),
      remedies: [{ kind: 'adoptCluster', host: 'host-3', cluster: CLUSTER }],
    };
    expect(await bob.failure(enter(bob, 3))).toMatchObject(refusal);
    expect(await bob.failure(reboot(bob, 3))).toMatchObject(refusal);
    expect(stage.host(3).bootId).toBe(bootId);
  });

  story('is shown as in maintenance to its own console too', async (ann, stage) => {
    const bob = await stage.newConsole();
    const hostId = bob.hostId(3);
    for (const order of [
      { kind: 'maintenanceEnter', hostId } as const,
      { kind: 'hostReboot' as const, hostIds: [hostId] },
    ])
      expect((await bob.preview(order)).warnings).toEqual([saying(NODE)]);
    expect((await bob.done(enter(bob, 3))).outcome).toContain(NODE);
    expect(await ann.failure(enter(ann, 2))).toMatchObject({ kind: 'busy', message: saying('is in maintenance') });
    await bob.done(bob.run({ kind: 'maintenanceExit', hostId }));
    await ann.done(enter(ann, 2));
  });

  story('is put in maintenance during a reboot of its host, and writes continue', async (ann, stage) => {
    const bob = await stage.newConsole();
    const { bootId } = stage.host(3);
    await stage.underLoad(async () => {
      await Promise.all([bob.done(reboot(bob, 3)), ann.view(({ maintenance }) => maintenance !== undefined)]);
      expect(stage.nodes.running()).toHaveLength(3);
    });
    expect(stage.host(3).bootId).not.toBe(bootId);
    await ann.done(enter(ann, 2));
  });

  story('allows maintenance if it is stopped, but no reboot, which could not be verified', async (ann, stage) => {
    const bob = await stage.newConsole();
    await ann.done(ann.act('nodeStop', 3));
    expect((await bob.done(enter(bob, 3))).outcome).toContain(`${NODE} is not running`);
    expect(await bob.failure(reboot(bob, 3))).toMatchObject({ kind: 'nodeNotRunning' });
  });

  story('blocks maintenance if its state cannot be queried', async (ann, stage) => {
    const bob = await stage.newConsole();
    stage.host(3).files.remove(stage.place.node((await ann.nodeOn(3)).nodeId).configDir + '/launch.json');
    stage.host(3).files.remove(stage.place.node((await ann.nodeOn(3)).nodeId).versionLinks.release);
    expect(await bob.failure(enter(bob, 3))).toMatchObject({ kind: 'noAnswer', message: saying('It is unknown') });
  });

  story("lets its host be removed only after the host's name is typed", async (_, stage) => {
    const bob = await stage.newConsole([3, 4]);
    const hostId = bob.hostId(3);
    await expect(bob.calls.hosts.remove({ hostId })).rejects.toThrow(NODE);
    await bob.calls.hosts.remove({ hostId, confirmName: 'host-3' });
    await bob.calls.hosts.remove({ hostId: bob.hostId(4) });
    expect((await bob.calls.fleet.get()).hosts).toEqual([]);
  });
});

story('a node directory with a damaged configuration blocks maintenance until it is moved away', async (ann, stage) => {
  const { configDir } = stage.place.node('n-aaaaaaaa');
  stage.host(4).files.write(`${configDir}/config.json`, 'damaged');
  const failure = await ann.failure(enter(ann, 4));
  expect(failure).toMatchObject({
    message: saying('~/.synod/nodes/n-aaaaaaaa'),
    nextStep: saying('move that directory'),
  });
  expect(failure?.remedies).toBeUndefined();
  stage.host(4).files.remove(configDir);
  await ann.done(enter(ann, 4));
});

story('a host is called empty only if it responds, and a dead host can be removed', async (ann, stage) => {
  const hostId = ann.hostId(4);
  expect((await ann.done(enter(ann, 4))).outcome).toBe('host-4 has no node, so it can be taken down at any time.');
  stage.powerOff(4);
  await ann.reopen();
  const { outcome } = await ann.done(enter(ann, 4));
  expect(outcome).toContain("from this console's memory");
  expect(outcome).not.toContain('has no node');
  expect(await ann.calls.hosts.previewRemoval({ hostId })).toMatchObject({ unlisted: [], isFromMemory: true });
  await ann.calls.hosts.remove({ hostId });
});
