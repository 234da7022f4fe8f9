import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import type { MembershipChange } from '../../../../../electron/contract/changes/members.ts';
import { printed } from '../../../../fixtures/engine/printed.ts';
import { until } from '../../../../fixtures/until.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { expectNothingToApply, story } from '../../../../simulation/fleet/stories/story.ts';

const usual = { peerPort: null, clientPort: null, dataFolder: null };
const add = (ann: Desk, host: number) =>
  ({ kind: 'add', clusterId: ann.clusterId, hostId: ann.hostId(host), ...usual }) as const;
const remove = ({ clusterId }: Desk, nodeId: string) => ({ kind: 'remove', clusterId, nodeId }) as const;
const refusals = async (ann: Desk, change: MembershipChange) =>
  (await ann.preview({ kind: 'membersChange', change })).refusals;
const nodesOn = (stage: Stage, host: number) => stage.host(host).files.list(stage.place.nodesDir);

describe('membership changes', () => {
  story('are refused in the preview if the data directory of the new node does not exist', async (ann) => {
    const { nodeId } = await ann.nodeOn(1);
    const missing = { ...add(ann, 4), dataFolder: '/srv/typo' };
    for (const change of [
      missing,
      { ...missing, allowUnsafeDisk: true },
      { ...missing, kind: 'replace' as const, nodeId },
    ])
      expect(await refusals(ann, change)).toEqual([expect.stringContaining('/srv/typo does not exist')]);
    expect(await refusals(ann, { ...missing, dataFolder: '/srv' })).toEqual([]);
  });

  story('grow a cluster from three nodes to five and back, under write load', async (ann, stage) => {
    await stage.underLoad(async () => {
      for (const host of [4, 5]) await ann.done(ann.changeMembers(add(ann, host)));
      const { nodes, quorum } = await ann.view();
      expect(nodes.map(({ hostId }) => hostId)).toEqual([1, 2, 3, 4, 5].map((host) => ann.hostId(host)));
      expect(quorum.voters).toBe(5);
      await expectNothingToApply(ann);
      for (const role of ['leader', 'follower']) {
        const node = await until(`a ${role}`, async () =>
          (await ann.view()).nodes.find(({ condition }) => condition === role),
        );
        await ann.done(ann.changeMembers(remove(ann, node.nodeId), node.name));
      }
    });
    expect(await ann.view()).toMatchObject({
      nodes: { length: 3 },
      quorum: { voters: 3, size: 2, working: 3, tolerates: 1 },
    });
    await expectNothingToApply(ann);
  });

  story('resume after the engine is killed while adding or removing a node', async (ann, stage) => {
    await stage.underLoad(async () => {
      await ann.killedAt('Catch up', ann.changeMembers(add(ann, 4)));
      await ann.done(ann.changeMembers(add(ann, 4)));
      expect((await ann.view()).quorum.voters).toBe(4);

      const change = remove(ann, (await ann.nodeOn(4)).nodeId);
      await ann.killedAt('Remove programs', ann.changeMembers(change, 'node-4'));
      const view = await ann.view();
      expect(view.unfinished.join(' ')).toContain('was removed, but its host was not cleaned');
      expect(printed(view)).toContain('synod cluster remove-node main ');
      await ann.done(ann.changeMembers(change, 'node-4'));
    });
    expect((await ann.view()).quorum.voters).toBe(3);
    expect(nodesOn(stage, 4)).toEqual([]);
    await expectNothingToApply(ann);
  });

  story('replace a stopped node, but refuse to remove a working one while it is down', async (ann, stage) => {
    await ann.done(ann.act('nodeStop', 2));
    const other = remove(ann, (await ann.nodeOn(1)).nodeId);
    expect((await refusals(ann, other)).join(' ')).toMatch(/1 of 2 voters working.* is not working now/);
    const change = { ...add(ann, 4), kind: 'replace', nodeId: (await ann.nodeOn(2)).nodeId } as const;
    const { outcome } = await stage.underLoad(() => ann.done(ann.changeMembers(change, 'node-2')));
    expect(outcome).toContain('has replaced node-2 as a voter');
    expect((await ann.view()).quorum.voters).toBe(3);
    expect(nodesOn(stage, 2)).toEqual([]);
    await expectNothingToApply(ann);
  });

  story('leave an unfinished replacement node out of a later recovery', async (ann, stage) => {
    const change = { ...add(ann, 2), kind: 'replace', nodeId: (await ann.nodeOn(2)).nodeId } as const;
    await stage.put(2, 'k');
    await ann.changeMembers(change, 'node-2');
    while ((await ann.view()).nodes.length < 4) await sleep(1);
    await ann.reopen();
    expect(await ann.plan()).toMatchObject({ remedies: [{ kind: 'replaceNode' }, { kind: 'abandonChange' }] });
    stage.empty(1, 3);
    await ann.reopen();
    await ann.done(ann.recover());
    expect((await ann.view()).nodes.map(({ name }) => name)).toEqual(['node-1', 'node-2', 'node-3']);
    expect(await stage.get(2, 'k')).toBe('new');
  });

  story('keep an apply from starting a node that an interrupted replacement has not added yet', async (ann, stage) => {
    const change = { ...add(ann, 2), kind: 'replace', nodeId: (await ann.nodeOn(2)).nodeId } as const;
    await ann.killedAt('Configuration', ann.changeMembers(change, 'node-2'));
    // Like a command, it plans before the nodes have reported.
    void ann.reopen();
    await ann.done(ann.apply((await ann.plan()).hash));
    expect(stage.nodes.running()).toHaveLength(2);
    expect(printed(await ann.view())).toContain('synod cluster replace-node main node-2');
    await ann.done(ann.changeMembers(change, 'node-2'));
    expect((await ann.whole()).quorum.voters).toBe(3);
  });

  story("move a node's data to another directory and back, leaving nothing behind", async (ann, stage) => {
    const move = { kind: 'move', clusterId: ann.clusterId, nodeId: (await ann.nodeOn(1)).nodeId } as const;
    for (const dataFolder of ['/srv', null]) {
      await stage.underLoad(() => ann.done(ann.changeMembers({ ...move, dataFolder })));
      expect(stage.host(1).files.list('/srv')).toEqual(dataFolder === null ? [] : ['synod']);
      await expectNothingToApply(ann);
    }
  });

  story('move the only node of a cluster to another host', async (ann) => {
    const request = { name: 'solo', hostIds: [ann.hostId(1)], peerPort: 3380, clientPort: 3379 };
    ann.clusterId = (await ann.done(ann.run({ kind: 'clusterCreate', ...request }))).clusterId ?? '';
    const change = { ...add(ann, 2), kind: 'replace', nodeId: (await ann.nodeOn(1)).nodeId } as const;
    const { outcome } = await ann.done(ann.changeMembers(change, 'node-1'));
    expect(outcome).toContain('solo has 1 voter, 1 of them working');
    await ann.done(ann.destroy('solo'));
  });
});
