/** The cluster was upgraded to a later release, and the console is the earlier one again. */
import { describe, expect } from 'vitest';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import { backupPathOf } from '../../../../simulation/fleet/stories/follow-advice.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { expectNothingToApply, saying, story } from '../../../../simulation/fleet/stories/story.ts';

const [EARLIER, LATER] = [97, 99];
const downgrade = { kind: 'downgrade', subject: '99.0.0' } as const;
const named = {
  risks: expect.arrayContaining([{ ...downgrade, text: saying('to 97.0.0') }]),
  warnings: expect.arrayContaining([saying('downgrade from Synod 99.0.0')]),
};
const NOT_ACCEPTED = { data: { kind: 'downgradeNotAccepted' } };
const why = null;

async function fallBehind(ann: Desk): Promise<void> {
  await ann.reopen(LATER);
  expect((await ann.plan()).risks ?? []).toEqual([]);
  await ann.done(ann.apply());
  await ann.reopen(EARLIER);
}

const applyAccepting = (ann: Desk) => ann.apply(null, downgrade);

function hostsOnLater({ hosts, place }: Stage): number {
  const launches = hosts.all.flatMap(({ files }) =>
    files.list(place.nodesDir).map((nodeId) => files.text(`${place.nodesDir}/${nodeId}/launch.json`)),
  );
  return launches.filter((text) => text?.includes('/99.0.0-')).length;
}

describe("a console that is older than the cluster's release", () => {
  story('previews a downgrade, and applies it only if that exact downgrade is accepted', async (ann, stage) => {
    await fallBehind(ann);
    const plan = await ann.plan();
    expect(plan).toMatchObject(named);
    await expect(ann.apply(plan.hash)).rejects.toMatchObject(NOT_ACCEPTED);
    await expect(ann.apply()).rejects.toMatchObject(NOT_ACCEPTED);
    await expect(ann.apply(null, { ...downgrade, subject: '98.0.0' })).rejects.toMatchObject(NOT_ACCEPTED);
    expect(hostsOnLater(stage)).toBe(3);
    await ann.done(applyAccepting(ann));
    expect(hostsOnLater(stage)).toBe(0);
    await expectNothingToApply(ann);
  });

  story('needs consent again to resume an interrupted downgrade', async (ann, stage) => {
    await fallBehind(ann);
    await ann.killedBefore('Take the lock', applyAccepting(ann));
    await ann.reopen(EARLIER);
    expect(await ann.plan()).toMatchObject(named);
    expect(await ann.failure(ann.apply())).toMatchObject({ kind: 'downgradeNotAccepted' });
    expect(hostsOnLater(stage)).toBe(3);
    await ann.done(applyAccepting(ann));
  });

  story('refuses to add, replace, move or restart nodes, which would downgrade them', async (ann) => {
    await fallBehind(ann);
    const { clusterId } = ann;
    const { nodeId } = await ann.nodeOn(3);
    const coming = { clusterId, hostId: ann.hostId(4), peerPort: null, clientPort: null, dataFolder: null };
    const tooOld = 'which would be a downgrade';
    await expect(ann.changeMembers({ kind: 'add', ...coming })).rejects.toThrow(tooOld);
    await expect(ann.changeMembers({ kind: 'replace', nodeId, ...coming }, 'node-3')).rejects.toThrow(tooOld);
    await expect(ann.changeMembers({ kind: 'move', clusterId, nodeId, dataFolder: '/mnt' })).rejects.toThrow(tooOld);
    expect(await ann.failure(ann.restart())).toMatchObject({ kind: 'consoleTooOld' });
  });

  story('keeps the newer release when it replaces certificates, or stops and starts a node', async (ann, stage) => {
    await fallBehind(ann);
    await ann.done(ann.rotate());
    await ann.done(ann.act('nodeStop', 1));
    await ann.done(ann.act('nodeStart', 1));
    expect(hostsOnLater(stage)).toBe(3);
  });

  story('restores a backup only if the downgrade is accepted', async (ann, stage) => {
    await fallBehind(ann);
    const { clusterId } = ann;
    const source = { kind: 'backup', path: backupPathOf(stage) } as const;
    await ann.done(ann.calls.backups.take({ clusterId, path: source.path, force: false, why }));
    expect(await ann.preview({ kind: 'clusterRestore', clusterId, source })).toMatchObject(named);
    await expect(ann.restore(source)).rejects.toMatchObject(NOT_ACCEPTED);
    await ann.done(ann.run({ kind: 'clusterRestore', clusterId, source }, downgrade));
    expect(hostsOnLater(stage)).toBe(0);
  });

  story('recovers the cluster only if the downgrade is accepted', async (ann, stage) => {
    await fallBehind(ann);
    stage.empty(2, 3);
    await ann.reopen(EARLIER);
    const { clusterId } = ann;
    const preview = await ann.previewRecovery();
    expect(preview).toMatchObject(named);
    expect(await ann.failure(ann.recover())).toMatchObject({ kind: 'downgradeNotAccepted' });
    expect(hostsOnLater(stage)).toBe(1);
    const survivors = preview.nodes.map(({ nodeId }) => nodeId);
    await ann.done(ann.run({ kind: 'clusterRecover', clusterId, survivors }, downgrade));
    expect(hostsOnLater(stage)).toBe(0);
  });
});
