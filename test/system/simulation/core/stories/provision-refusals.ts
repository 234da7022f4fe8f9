/** A new cluster on the two spare hosts meets files that it did not expect. */
import { describe, expect } from 'vitest';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';

const name = 'orders';
const requestFor = (ann: Desk, hosts: number[]) => ({
  name,
  hostIds: hosts.map((host) => ann.hostId(host)),
  peerPort: null,
  clientPort: null,
});

async function destroy(ann: Desk, stage: Stage): Promise<void> {
  await ann.done(ann.calls.actions.run({ kind: 'clusterDestroy', clusterId: ann.clusterId, confirmName: name }));
  for (const { files, home } of [stage.host(4), stage.host(5)]) expect(files.list(home)).toEqual([]);
}

describe('a new cluster', () => {
  story('may have data folders for more hosts than it uses', async (ann) => {
    const dataFolders = { [ann.hostId(5)]: '/srv' };
    expect((await ann.calls.clusters.plan({ ...requestFor(ann, [4]), dataFolders })).refusals).toEqual([]);
  });

  story('changes no host if one has changed since the plan, and a second run recovers', async (ann, stage) => {
    const { clusters, hosts } = ann.calls;
    const [four, five] = [stage.host(4), stage.host(5)];
    const { hash } = await clusters.plan(requestFor(ann, [4, 5]));
    five.files.makeFolder(`${five.home}/.synod`);
    const applied = clusters.apply({ name, plan: hash?.slice(0, 4) ?? null, why: null });
    const clusterId = (ann.clusterId = (await applied).clusterId);
    expect(await ann.failure(applied)).toMatchObject({
      kind: 'stalePlan',
      message: expect.stringMatching(/host-5: .*\.synod was absent, is now folder/),
    });
    expect(four.files.exists(`${four.home}/.synod`)).toBe(false);
    expect(await ann.view()).toMatchObject({ lifecycle: 'incomplete' });
    await ann.done(clusters.apply({ name, plan: null, why: null }));
    expect(await ann.plan()).toMatchObject({ changes: 0, refusals: [] });
    expect(await ann.failure(clusters.apply({ name, plan: hash, why: null }))).toMatchObject({ kind: 'stalePlan' });
    expect(await ann.view()).toMatchObject({ lifecycle: 'provisioned' });
    const hostId = ann.hostId(4);
    const change = { kind: 'add', clusterId, hostId, peerPort: null, clientPort: null, dataFolder: null } as const;
    expect((await clusters.previewMembers(change)).refusals).toEqual([saying('host-4 already hosts node-1')]);
    await expect(hosts.remove({ hostId })).rejects.toMatchObject({ data: { kind: 'hostInUse' } });
    await destroy(ann, stage);
  });

  story("does not touch another cluster's data in its node's place", async (ann, stage) => {
    const { clusters } = ann.calls;
    ann.clusterId = (await ann.done(clusters.create(requestFor(ann, [4])))).clusterId ?? '';
    const { nodeId } = await ann.nodeOn(4);
    const [{ files }, { config }] = [stage.host(4), stage.place.node(nodeId)];
    const [own, other] = [files.text(config) ?? '', JSON.stringify({ clusterId: 'c-zzzzzzzz', nodeId })];
    files.write(config, other);
    expect(await ann.failure(clusters.apply({ name, plan: null, why: null }))).toMatchObject({
      kind: 'foreignData',
      host: 'host-4',
    });
    expect(files.text(config)).toBe(other);
    files.write(config, own);
    await ann.done(clusters.apply({ name, plan: null, why: null }));
    await destroy(ann, stage);
  });
});
