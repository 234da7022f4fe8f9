/** The operating system of a host is installed again, and only the data folder of its node is kept. */
import { describe, expect } from 'vitest';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import { backupPathOf, followAdvice } from '../../../../simulation/fleet/stories/follow-advice.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { expectNothingToApply, saying, story } from '../../../../simulation/fleet/stories/story.ts';

type Data = ReadonlyMap<string, string | Uint8Array>;

function dataDirOn(stage: Stage, host: number): string {
  return stage.place.node(stage.host(host).files.list(stage.place.nodesDir)[0] ?? '').dataDir;
}

/** The files of the data folder, by their paths in it. */
function copyOf(stage: Stage, host: number): Data {
  const { files } = stage.host(host);
  const dataDir = dataDirOn(stage, host);
  const found = files.find(dataDir).map((path) => [path.slice(dataDir.length), files.read(path)] as const);
  return new Map(found.flatMap(([path, content]) => (content === undefined ? [] : [[path, content]])));
}

/** `instead`: what some hosts have in place of their own data. */
async function reinstall(ann: Desk, stage: Stage, hosts: number[], instead: Record<number, Data> = {}) {
  stage.powerOff(...hosts);
  for (const host of hosts) {
    const [dataDir, data] = [dataDirOn(stage, host), instead[host] ?? copyOf(stage, host)];
    stage.empty(host);
    for (const [path, content] of data) stage.host(host).files.write(`${dataDir}${path}`, content);
  }
  await ann.reopen();
}

function changed(data: Data, owner: object): Data {
  const superblock = { ...JSON.parse(String(data.get('/superblock'))), ...owner };
  return new Map([...data, ['/superblock', JSON.stringify(superblock)]]);
}

async function beginSecondGeneration(ann: Desk, stage: Stage): Promise<void> {
  const path = backupPathOf(stage);
  await ann.done(ann.calls.backups.take({ clusterId: ann.clusterId, path, force: false, why: null }));
  await ann.done(ann.restore({ kind: 'backup', path }));
  await ann.whole();
}

async function expectKept(ann: Desk, stage: Stage, generationNumber: number): Promise<void> {
  expect(await ann.whole()).toMatchObject({ generationNumber, quorum: { working: 3 } });
  for (const host of [1, 2, 3]) expect(await stage.get(host, 'k')).toBe('new');
  await expectNothingToApply(ann);
}

/** Neither the apply nor a later start may use the data, and it stays where it is. */
async function expectRefused(ann: Desk, stage: Stage, host: number, words: string) {
  const before = copyOf(stage, host);
  const failure = await ann.failure(ann.apply());
  expect(failure?.message).toContain(words);
  expect(stage.host(host).files.exists(stage.place.node((await ann.nodeOn(host)).nodeId).config)).toBe(false);
  expect(copyOf(stage, host)).toEqual(before);
  return failure;
}

describe('an apply reinstalls a node and keeps its data', () => {
  for (const hosts of [[2], [1, 2, 3]]) {
    story(`on host ${hosts.join()}, as the status advises`, async (ann, stage) => {
      await stage.put(1, 'k');
      const { nodeId } = await ann.nodeOn(2);
      await reinstall(ann, stage, hosts);
      expect(await followAdvice(ann, stage)).toMatchObject([{ state: 'succeeded' }]);
      await expectKept(ann, stage, 1);
      expect(await ann.nodeOn(2)).toMatchObject({ nodeId });
    });

    story(`on host ${hosts.join()}, after a restore`, async (ann, stage) => {
      await beginSecondGeneration(ann, stage);
      await stage.put(1, 'k');
      await reinstall(ann, stage, hosts);
      await ann.done(ann.apply());
      await expectKept(ann, stage, 2);
    });
  }

  for (const step of ['Compare the data', 'Install the files', 'Start stopped nodes'])
    story(`when it is run again after a kill before "${step}"`, async (ann, stage) => {
      await stage.put(1, 'k');
      await reinstall(ann, stage, [1, 2, 3]);
      await ann.killedBefore(step, ann.apply());
      await ann.done(ann.apply());
      await expectKept(ann, stage, 1);
    });
});

describe('an apply on a reinstalled host refuses', () => {
  story("a clone of another node's disk", async (ann, stage) => {
    await reinstall(ann, stage, [2], { 2: copyOf(stage, 1) });
    await expectRefused(ann, stage, 2, `holds data of the node ${(await ann.nodeOn(1)).nodeId}`);
  });

  story("another cluster's data, also after a restore", async (ann, stage) => {
    await beginSecondGeneration(ann, stage);
    await reinstall(ann, stage, [2], { 2: changed(copyOf(stage, 2), { clusterId: 'c-00000000' }) });
    await expectRefused(ann, stage, 2, 'holds data of the cluster c-00000000');
  });

  story('data of an earlier generation', async (ann, stage) => {
    const earlier = copyOf(stage, 2);
    await beginSecondGeneration(ann, stage);
    await stage.put(1, 'k');
    await reinstall(ann, stage, [2], { 2: earlier });
    const failure = await expectRefused(ann, stage, 2, 'except data of an earlier generation');
    expect(failure?.remedies).toMatchObject([{ kind: 'replaceNode', node: 'node-2' }]);
    await followAdvice(ann, stage);
    await expectKept(ann, stage, 2);
  });

  story('a quorum of old copies while the most recent disk cannot be read', async (ann, stage) => {
    const old = { 1: copyOf(stage, 1), 2: copyOf(stage, 2) };
    await stage.put(1, 'k');
    await reinstall(ann, stage, [1, 2], old);
    stage.host(3).files.remove(`${stage.host(3).home}/.synod/runtime`);
    const failure = await expectRefused(ann, stage, 1, 'The data on host-3 cannot be read');
    expect(failure?.remedies).toMatchObject([{ kind: 'checkHosts' }, { kind: 'recoverCluster' }]);
  });

  story('data of a later generation', async (ann, stage) => {
    await reinstall(ann, stage, [2], { 2: changed(copyOf(stage, 2), { clusterId: `${ann.clusterId}/2/1` }) });
    await expectRefused(ann, stage, 2, 'is in generation 2');
  });

  story('data without a superblock', async (ann, stage) => {
    await reinstall(ann, stage, [2], { 2: new Map([...copyOf(stage, 2), ['/superblock', 'damaged']]) });
    await expectRefused(ann, stage, 2, 'no intact superblock');
  });

  story('another disk of the same node', async (ann, stage) => {
    await reinstall(ann, stage, [2], { 2: changed(copyOf(stage, 2), { incarnation: 'f'.repeat(16) }) });
    await expectRefused(ann, stage, 2, 'from another disk');
  });

  for (const [hosts, way, generation] of [
    [[2], 'replaceNode', 1],
    [[2, 3], 'recoverCluster', 2],
  ] as const)
    story(`an older copy of the data on host ${hosts.join()}`, async (ann, stage) => {
      const older = { 2: copyOf(stage, 2), 3: copyOf(stage, 3) };
      await stage.put(1, 'k');
      // A simulated node writes down what it knows of its peers when it stops.
      await ann.done(ann.restart());
      await reinstall(ann, stage, [...hosts], older);
      expect((await expectRefused(ann, stage, 2, 'an older copy'))?.remedies).toMatchObject([{ kind: way }]);
      await followAdvice(ann, stage);
      await expectKept(ann, stage, generation);
    });
});

describe('a recovery with reinstalled hosts', () => {
  story('identifies their data in its preview without changing them, and keeps it', async (ann, stage) => {
    await stage.put(1, 'k');
    await reinstall(ann, stage, [1]);
    stage.powerOff(2, 3);
    await ann.reopen();
    const before = stage.host(1).files.find('/');
    expect(await ann.previewRecovery()).toMatchObject({
      losesAll: false,
      nodes: [{ survives: true, found: saying('its data of generation 1; not read yet') }, {}, {}],
      account: { isComplete: false, entries: [{ label: 'Not read yet' }] },
    });
    expect(stage.host(1).files.find('/')).toEqual(before);
    await ann.done(ann.recover());
    expect(await stage.get(1, 'k')).toBe('new');
  });

  story('first recommends an apply, and sets the data aside under its own generation number', async (ann, stage) => {
    await beginSecondGeneration(ann, stage);
    await stage.put(1, 'k');
    await reinstall(ann, stage, [1, 2, 3]);
    expect(await ann.previewRecovery()).toMatchObject({ losesAll: false, remedies: [{ kind: 'applyPlan' }] });
    await ann.done(ann.recover());
    await expectKept(ann, stage, 3);
    expect(stage.host(1).files.exists(`${dataDirOn(stage, 1)}/generation-2/superblock`)).toBe(true);
  });

  story('is advised, and keeps the data, if too few nodes are installed to replace a wiped one', async (ann, stage) => {
    await stage.put(1, 'k');
    await reinstall(ann, stage, [1, 2, 3], { 3: new Map() });
    expect(await ann.plan()).toMatchObject({ remedies: [{ kind: 'recoverCluster' }] });
    await ann.done(ann.recover());
    await expectKept(ann, stage, 2);
  });

  story("does not use a disk that holds another node's data", async (ann, stage) => {
    await reinstall(ann, stage, [1, 2, 3], { 2: copyOf(stage, 1) });
    expect((await ann.previewRecovery()).nodes[1]).toMatchObject({
      survives: false,
      found: saying("another node's data"),
    });
  });

  story('needs an accepted loss if their data is of an earlier generation', async (ann, stage) => {
    const earlier = { 1: copyOf(stage, 1), 2: copyOf(stage, 2), 3: copyOf(stage, 3) };
    await beginSecondGeneration(ann, stage);
    await reinstall(ann, stage, [1, 2, 3], earlier);
    expect(await ann.previewRecovery()).toMatchObject({ losesAll: true });
    await ann.failure(ann.recover());
    expect(await ann.failure(ann.recover())).toMatchObject({ kind: 'lossNotAccepted' });
  });
});
