import { readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { describe, expect } from 'vitest';
import { type ArchiveReplayRequest, awaitReplayResult } from '../../../../../electron/contract/changes/restore.ts';
import { OPERATION_LOCK_TTL_SECONDS } from '../../../../../electron/engine/changes/sharing/record/lock-file.ts';
import { RecordedLog } from '../../../../fixtures/recorded-log.ts';
import { LogStore } from '../../../../simulation/fleet/log-store.ts';
import { CLUSTER } from '../../../../simulation/fleet/world.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { COMMITTED, saying, story } from '../../../../simulation/fleet/stories/story.ts';

const RECIPIENT = await identityToRecipient(await generateX25519Identity());
const toRevision = (revision: number) => ({ target: { kind: 'revision', revision } }) as const;
const latest = { target: { kind: 'latest' } } as const;
const ago = (ms: number) =>
  ({ target: { kind: 'time', atUnixMs: Math.floor(Date.now() - ms) }, typed: `${ms}ms` }) as const;

/** After a backup, `k` becomes "1" to "4", with a piece after each. The third has a backup too. */
async function record(stage: Stage) {
  const store = new LogStore(stage);
  const revisions = [await stage.put(1, 'k', '0')];
  store.send();
  for (const value of ['1', '2', '3', '4']) {
    await sleep(20_000);
    revisions.push(await stage.put(1, 'k', value));
    await sleep(1000);
    store.send({ withBackup: value === '3' });
  }
  const replay = (desk: Desk, request: ArchiveReplayRequest) =>
    desk.use((calls) => awaitReplayResult(calls.restores.replay({ from: store.location, into: CLUSTER, ...request })));
  const restore = async (desk: Desk, request: ArchiveReplayRequest) => {
    const { path, name } = await replay(desk, request);
    return desk.restore({ kind: 'backup', path, name });
  };
  return { store, replay, restore, revisionOf: (value: number) => revisions[value] ?? 0 };
}

const flipped = (bytes: Buffer) => Buffer.concat([bytes.subarray(0, -1), Buffer.of((bytes.at(-1) ?? 0) ^ 1)]);

describe('a point-in-time restore', () => {
  story('previews its revision and time, can later target both generations, and can be undone', async (ann, stage) => {
    const { store, replay, restore, revisionOf } = await record(stage);
    const { path, name } = await replay(ann, ago(30_000));
    const { facts } = await ann.preview({
      kind: 'clusterRestore',
      clusterId: ann.clusterId,
      source: { kind: 'backup', path, name },
    });
    expect(facts[0]).toMatch(
      new RegExp(`revision ${revisionOf(2)} of main, written at [\\d: -]+ UTC\\. It was the latest revision at`),
    );
    await ann.done(ann.restore({ kind: 'backup', path, name }));
    expect(await stage.get(2, 'k')).toBe('2');
    store.send();
    const raised = await stage.put(1, 'k', 'second');
    await stage.put(1, 'k', 'wrong');
    await sleep(1000);
    store.send();
    await expect(replay(ann, toRevision(5000))).rejects.toMatchObject({
      data: { kind: 'noSuchMoment', remedies: [{ revision: revisionOf(4) }, { revision: raised - 1 }] },
    });
    await ann.done(restore(ann, toRevision(raised)));
    expect(await stage.get(2, 'k')).toBe('second');
    await ann.done(restore(ann, toRevision(revisionOf(1))));
    expect(await stage.get(2, 'k')).toBe('1');
    await ann.done(ann.restore({ kind: 'setAside', generation: 1 }));
    expect(await stage.get(2, 'k')).toBe('4');
  });

  for (const step of ['Stop node', 'Begin the generation', 'Write and read'])
    story(`killed at "${step}" resumes with the same command, later and without the archive`, async (ann, stage) => {
      const { restore, revisionOf } = await record(stage);
      await ann.killedAt(step, restore(ann, ago(30_000)));
      await sleep(20_000);
      const { remedies } = await ann.view();
      expect(remedies).toContainEqual(
        expect.objectContaining({ command: expect.objectContaining({ revision: revisionOf(2) }) }),
      );
      stage.powerOff(5);
      await ann.done(restore(ann, ago(30_000)));
      expect([await stage.get(2, 'k'), (await ann.whole()).generationNumber]).toEqual(['2', 2]);
    });

  for (const [step, needsStore] of [
    ['Store and record the next generation', true],
    ['Plan again', false],
    [COMMITTED, false],
  ] as const)
    story(`killed before "${step}" resumes with the same command on a new console`, async (ann, stage) => {
      const { restore } = await record(stage);
      const passphrase = 'a simulated passphrase';
      const { sealed } = await ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
      await ann.killedBefore(step, restore(ann, ago(30_000)));
      ann.close();
      await sleep(OPERATION_LOCK_TTL_SECONDS * 1000);
      const bob = await stage.newConsole([1, 2, 3, 5]);
      await bob.calls.clusters.importKeys({ sealed, passphrase });
      await bob.adopt();
      if (!needsStore) stage.powerOff(5);
      await bob.done(restore(bob, ago(30_000)));
      expect([await stage.get(2, 'k'), (await bob.whole()).generationNumber]).toEqual(['2', 2]);
    });

  story('resumes with the revision that the status names, and refuses another', async (ann, stage) => {
    const { restore, revisionOf } = await record(stage);
    await ann.killedAt('Begin the generation', restore(ann, ago(30_000)));
    await expect(restore(ann, toRevision(revisionOf(1)))).rejects.toMatchObject({ data: { kind: 'unfinishedChange' } });
    await ann.done(restore(ann, { ...toRevision(revisionOf(2)), from: undefined }));
    expect(await stage.get(2, 'k')).toBe('2');
  });

  story('into a new cluster resumes at the same revision although the archive has grown', async (_, stage) => {
    const { store, replay } = await record(stage);
    const bob = await stage.newConsole([4, 5]);
    const order = { name: 'late', hostIds: [bob.hostId(4)], peerPort: null, clientPort: null };
    const begin = async () =>
      bob.run({ kind: 'clusterRestoreAsNew', ...order, path: (await replay(bob, { ...latest, into: 'late' })).path });
    await bob.killedAt('Configuration', begin());
    await stage.put(1, 'k', 'later');
    store.send();
    const { clusterId } = await bob.done(begin());
    const restored = stage.nodes.running().filter(({ node }) => node.config.clusterId === clusterId);
    expect(restored.map((process) => process.valueOf('k'))).toEqual(['4']);
  });

  story('refuses a missing or damaged segment, and suggests the nearest good revisions', async (ann, stage) => {
    const { store, replay, revisionOf } = await record(stage);
    const [first = '', second = ''] = store.pieces;
    const good = store.read(second);
    for (const [bytes, kind, words] of [
      [null, 'noSuchMoment', 'is missing'],
      [flipped(good), 'badPiece', 'it is damaged'],
      [good.subarray(0, -5), 'badPiece', 'it is truncated'],
      [store.read(first), 'badPiece', 'a different part of the log'],
      [new RecordedLog().piece(0).bytes, 'badPiece', 'another cluster'],
      [new RecordedLog(`${ann.clusterId}/2/1`).piece(0).bytes, 'badPiece', 'another generation'],
    ] as const) {
      store.replace(second, bytes);
      await expect(replay(ann, toRevision(revisionOf(2)))).rejects.toMatchObject({
        data: { kind, message: saying(words), remedies: [{ revision: revisionOf(1) }, { revision: revisionOf(3) }] },
      });
    }
    expect(readdirSync(join(ann.stateDir, 'fetched'))).toEqual([]);
    for (const value of [1, 3])
      expect((await replay(ann, toRevision(revisionOf(value)))).manifest?.revision).toBe(revisionOf(value));
  });

  for (const [event, happen] of Object.entries<(stage: Stage) => unknown>({
    'a write': (stage) => stage.put(1, 'k', 'later'),
    'a change that makes no revision': (stage) => stage.client(1).grantLease(600),
    'the loss of the quorum': (stage) => stage.powerOff(2, 3),
  }))
    story(`accepts a past time after the last segment until ${event}`, async (ann, stage) => {
      const { replay, revisionOf } = await record(stage);
      const refusal = { data: { kind: 'noSuchMoment' } };
      await sleep(5000);
      expect((await replay(ann, ago(1000))).manifest?.revision).toBe(revisionOf(4));
      await expect(replay(ann, ago(-60_000))).rejects.toMatchObject(refusal);
      await happen(stage);
      await sleep(2000);
      await expect(replay(ann, ago(1000))).rejects.toMatchObject(refusal);
    });

  story('is not offered across an empty or truncated segment', async (ann, stage) => {
    const { store, revisionOf } = await record(stage);
    const [, second = '', , last = ''] = store.pieces;
    store.replace(second, Buffer.of());
    store.replace(last, store.read(last).subarray(0, 100));
    const at = (value: number) => ({ revision: revisionOf(value) });
    expect(await ann.calls.backups.stored({ location: store.location })).toMatchObject({
      periods: [
        { from: at(0), to: at(1) },
        { from: at(3), to: at(3) },
      ],
      gaps: [
        { from: at(1), to: at(3) },
        { from: at(3), to: null },
      ],
      unknown: [{ place: saying(last) }, { place: saying(second) }],
    });
  });

  story('starts from an older backup if the newest is damaged, and says so', async (ann, stage) => {
    const { store, replay, revisionOf } = await record(stage);
    const [older, newer = ''] = store.backups;
    const intact = await replay(ann, latest);
    store.replace(newer, flipped(store.read(newer)));
    const { manifest } = await replay(ann, latest);
    expect(manifest).toMatchObject({ revision: revisionOf(4), snapshotSha256: intact.manifest?.snapshotSha256 });
    expect([intact.manifest?.replayed, manifest?.replayed]).toMatchObject([
      { backup: newer, pieces: 1, doubts: [] },
      { backup: older, pieces: 4, doubts: [saying(newer)] },
    ]);
  });

  story('asks which cluster is meant if the archive has several', async (ann, stage) => {
    const { store, replay, revisionOf } = await record(stage);
    for (const { name, bytes } of [
      ...new RecordedLog('c-other111').backup(1, 'other'),
      ...new RecordedLog('c-namesake').backup(1, CLUSTER),
    ])
      store.replace(name, bytes);
    const bob = await stage.newConsole([5]);
    const isMain = { manifest: { clusterId: ann.clusterId } };
    expect(await replay(ann, latest)).toMatchObject(isMain);
    for (const into of ['late', CLUSTER])
      await expect(replay(bob, { ...latest, into })).rejects.toMatchObject({
        data: { kind: 'whichCluster', message: saying('c-namesake') },
      });
    expect(await replay(bob, toRevision(revisionOf(2)))).toMatchObject(isMain);
    expect(await replay(bob, { ...latest, cluster: ann.clusterId })).toMatchObject(isMain);
    expect(await replay(bob, { ...latest, from: `${store.location}/${store.backups[0]}` })).toMatchObject(isMain);
    await expect(replay(bob, { ...latest, cluster: 'none' })).rejects.toMatchObject({ data: { kind: 'notFound' } });
    await expect(replay(ann, { ...latest, from: undefined })).rejects.toMatchObject({ data: { kind: 'noStore' } });
  });
});

describe('a restore rehearsal', () => {
  story('reports damaged files and an outdated generation, and leaves no data behind', async (ann, stage) => {
    const { store, revisionOf } = await record(stage);
    const rehearse = () => ann.use((calls) => awaitReplayResult(calls.restores.rehearse({ from: store.location })));
    expect(await rehearse()).toMatchObject({ revision: revisionOf(4), segments: 1, problems: [] });
    const [backup = '', segment = ''] = [store.backups.at(-1), store.pieces.at(-1)];
    store.replace(backup, flipped(store.read(backup)));
    expect(await rehearse()).toMatchObject({ segments: 4, problems: [{ kind: 'unusableFiles' }] });
    store.replace(segment, Buffer.of());
    await expect(rehearse()).rejects.toMatchObject({ data: { kind: 'badPiece' } });
    store.send({ withBackup: true });
    const { path } = await ann.use((calls) =>
      awaitReplayResult(calls.restores.replay({ from: store.location, ...latest })),
    );
    await ann.done(ann.restore({ kind: 'backup', path }));
    expect(await rehearse()).toMatchObject({ problems: [{ kind: 'otherGeneration' }] });
    expect(readdirSync(join(ann.stateDir, 'fetched'))).toEqual([basename(dirname(path))]);
    expect(await ann.calls.restores.lastRehearsals({ clusterId: ann.clusterId })).toMatchObject({
      succeeded: null,
      failed: null,
    });
  });

  story('has its result stored for the backup destination, until the encryption keys change', async (ann, stage) => {
    const { store, revisionOf } = await record(stage);
    const { clusterId } = ann;
    const path = '/srv/share';
    const names = [...store.backups.flatMap((name) => [name, `${name}.json`]), ...store.pieces];
    for (const host of [1, 2, 3])
      for (const name of names) stage.host(host).files.write(`${path}/${name}`, store.read(name));
    await ann.done(ann.run({ kind: 'backupSettings', clusterId, store: { kind: 'folder', path } }));
    const rehearse = () => ann.use((calls) => awaitReplayResult(calls.restores.rehearse({ cluster: CLUSTER })));
    const last = () => ann.calls.restores.lastRehearsals({ clusterId });
    const succeeded = await rehearse();
    expect(succeeded).toMatchObject({ revision: revisionOf(4), problems: [] });
    expect(await last()).toEqual({ succeeded, isOutdated: false, failed: null });
    for (const name of names) stage.host(3).files.remove(`${path}/${name}`);
    expect(await rehearse()).toMatchObject({ problems: [{ kind: 'notShared' }] });
    expect(await last()).toMatchObject({ succeeded, failed: { message: saying('different files') } });
    await ann.done(ann.run({ kind: 'backupSettings', clusterId, recipients: [RECIPIENT] }));
    expect(await last()).toMatchObject({ isOutdated: true });
    expect(await rehearse()).toMatchObject({ problems: [{ kind: 'notShared' }, { kind: 'otherKey' }] });
  });
});
