/** Creating a cluster on the two spare hosts, which have unexpected files. */
import { describe, expect } from 'vitest';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';

const name = 'orders';
const requestFor = (ann: Desk, hosts: number[]) => ({
  kind: 'clusterCreate' as const,
  name,
  hostIds: hosts.map((host) => ann.hostId(host)),
  peerPort: null,
  clientPort: null,
});

const apply = (ann: Desk, plan: string | null = null) => ann.run({ kind: 'clusterApply', cluster: name, plan });

async function destroy(ann: Desk, stage: Stage): Promise<void> {
  await ann.done(ann.destroy(name));
  for (const { files, home } of [stage.host(4), stage.host(5)]) expect(files.list(home)).toEqual([]);
}

describe('creating a cluster', () => {
  story('accepts a data directory for a host that it does not use', async (ann) => {
    const dataFolders = { [ann.hostId(5)]: '/srv' };
    expect((await ann.preview({ ...requestFor(ann, [4]), dataFolders })).refusals).toEqual([]);
  });

  story('changes no host if one has changed since the plan, and succeeds on a second run', async (ann, stage) => {
    const [four, five] = [stage.host(4), stage.host(5)];
    const { hash } = await ann.preview(requestFor(ann, [4, 5]));
    five.files.makeFolder(`${five.home}/.synod`);
    const applied = apply(ann, hash?.slice(0, 4));
    const clusterId = (ann.clusterId = (await applied).clusterId);
    expect(await ann.failure(applied)).toMatchObject({
      kind: 'stalePlan',
      message: expect.stringMatching(/host-5: .*\.synod was absent, is now folder/),
    });
    expect(four.files.exists(`${four.home}/.synod`)).toBe(false);
    expect(await ann.view()).toMatchObject({ lifecycle: 'incomplete' });
    await ann.done(apply(ann));
    expect(await ann.plan()).toMatchObject({ changes: 0, refusals: [] });
    expect(await ann.failure(apply(ann, hash))).toMatchObject({ kind: 'stalePlan' });
    expect(await ann.view()).toMatchObject({ lifecycle: 'provisioned' });
    const hostId = ann.hostId(4);
    const change = { kind: 'add', clusterId, hostId, peerPort: null, clientPort: null, dataFolder: null } as const;
    expect((await ann.preview({ kind: 'membersChange', change })).refusals).toEqual([
      saying('host-4 already hosts node-1'),
    ]);
    await expect(ann.calls.hosts.remove({ hostId })).rejects.toMatchObject({ data: { kind: 'hostInUse' } });
    await destroy(ann, stage);
  });

  story("does not overwrite another cluster's data in a node's directory", async (ann, stage) => {
    ann.clusterId = (await ann.done(ann.run(requestFor(ann, [4])))).clusterId ?? '';
    const { nodeId } = await ann.nodeOn(4);
    const [{ files }, { config }] = [stage.host(4), stage.place.node(nodeId)];
    const [own, other] = [files.text(config) ?? '', JSON.stringify({ clusterId: 'c-zzzzzzzz', nodeId })];
    files.write(config, other);
    expect(await ann.failure(apply(ann))).toMatchObject({
      kind: 'foreignData',
      host: 'host-4',
    });
    expect(files.text(config)).toBe(other);
    files.write(config, own);
    await ann.done(apply(ann));
    await destroy(ann, stage);
  });
});
