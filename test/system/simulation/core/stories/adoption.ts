import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import type { Operation } from '../../../../../electron/contract/model/model.ts';
import {
  type ClusterRecord,
  signClusterRecord,
  verifyClusterRecord,
} from '../../../../../electron/engine/changes/sharing/record/cluster-record.ts';
import { OPERATION_LOCK_TTL_SECONDS } from '../../../../../electron/engine/changes/sharing/record/lock-file.ts';
import { printed } from '../../../../fixtures/engine/printed.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { expectNothingToApply, saying, story } from '../../../../simulation/fleet/stories/story.ts';

const passphrase = 'correct horse battery staple';
const HOSTS = [1, 2, 3];

const keyFile = ({ stateDir, clusterId }: Desk, name: string) => join(stateDir, 'clusters', clusterId, name);
const namesIn = (stage: Stage, folder: string) =>
  HOSTS.map((host) => stage.host(host).files.list(`${stage.host(host).home}/.synod/${folder}`));
const textsOf = ({ clusterId }: Desk, stage: Stage) =>
  HOSTS.map((host) => stage.host(host).files.text(stage.place.clusterRecord(clusterId)) ?? '');
/** As they are, signed by the authority that this console knows. */
const recordsOf = (desk: Desk, stage: Stage) =>
  textsOf(desk, stage).map((text) => verifyClusterRecord(text, [readFileSync(keyFile(desk, 'ca.pem'), 'utf8')]).record);
const look = (desk: Desk, { hosts = [1], authority = null as string | null } = {}) =>
  desk.calls.clusters.previewAdoption({ hostIds: hosts.map((host) => desk.hostId(host)), cluster: null, authority });
const exportKeys = ({ calls, clusterId }: Desk) => calls.clusters.exportKeys({ clusterId, passphrase });
const lockOf = ({ steps }: Operation) => steps.find(({ step }) => step === 'Lock')?.detail;

/** As if another console with the key had written it on the third host. */
function plant(desk: Desk, stage: Stage, record: ClusterRecord): void {
  const read = (name: string) => readFileSync(keyFile(desk, name), 'utf8');
  const text = signClusterRecord(record, { certificate: read('ca.pem'), key: read('ca.key') });
  stage.host(3).files.write(stage.place.clusterRecord(desk.clusterId), text);
}

/** It has the key, and its own names for the hosts. */
async function secondConsole(ann: Desk, stage: Stage): Promise<Desk> {
  const bob = await stage.newConsole(HOSTS, 'b');
  await bob.calls.clusters.importKeys({ sealed: (await exportKeys(ann)).sealed, passphrase });
  await bob.adopt();
  await bob.whole();
  return bob;
}

describe('the record of a cluster', () => {
  story('is on each host, signed by its CA, and not rewritten by an apply that changes nothing', async (ann, stage) => {
    const { clusterId } = ann;
    const [record] = recordsOf(ann, stage);
    expect(record).toMatchObject({
      sequence: 2,
      cluster: {
        clusterId,
        name: 'main',
        place: 'home',
        releaseVersion: (await ann.calls.fleet.get()).engineVersion,
      },
      lastOperation: { kind: 'clusterCreate', result: 'succeeded' },
      members: HOSTS.map((host) => ({ name: `node-${host}`, host: { name: `host-${host}` } })),
    });
    expect(recordsOf(ann, stage)).toEqual([record, record, record]);
    expect(textsOf(ann, stage).join()).not.toMatch(/PRIVATE|clientKey|auth"/);
    await ann.done(ann.apply());
    expect(recordsOf(ann, stage)).toEqual([record, record, record]);
    expect(namesIn(stage, 'locks')).toEqual([[], [], []]);
  });

  story('that has the same sequence number as a different one is replaced by the next change', async (ann, stage) => {
    const record = recordsOf(ann, stage)[0]!;
    plant(ann, stage, { ...record, lastOperation: { ...record.lastOperation, title: 'Another' } });
    await ann.calls.fleet.get({ follow: null });
    await ann.done(ann.restart());
    expect(new Set(textsOf(ann, stage)).size).toBe(1);
  });

  story('of a superseded generation is ignored, even with a higher sequence number', async (ann, stage) => {
    const record = recordsOf(ann, stage)[0]!;
    stage.empty(1, 2);
    await ann.reopen();
    await ann.done(ann.recover());
    plant(ann, stage, { ...record, sequence: 1_000_500 });
    expect(await look(ann, { hosts: [3] })).toMatchObject({ standing: 'same' });
    await ann.done(ann.restart());
    expect(recordsOf(ann, stage).map(({ cluster }) => cluster.generation?.number)).toEqual([2, 2, 2]);
  });

  story('is refused if it was tampered with, and reported if other hosts have a valid one', async (ann, stage) => {
    const [sound = ''] = textsOf(ann, stage);
    const tamper = (from: string, to: string) =>
      stage.host(2).files.write(stage.place.clusterRecord(ann.clusterId), sound.replace(from, to));
    tamper('"name": "main"', '"name": "others"');
    const refusal = { kind: 'recordNotOurs', host: 'host-2', message: saying('signature does not match its content') };
    await expect(ann.restart()).rejects.toMatchObject({ data: refusal });
    expect(await ann.plan()).toMatchObject({ hash: null, refusals: [saying('cannot be trusted')] });
    expect(namesIn(stage, 'locks')).toEqual([[], [], []]);
    expect(textsOf(ann, stage)[0]).toBe(sound);

    tamper('"sequence": 2', '"sequence": 9');
    const bob = await stage.newConsole([1, 2], 'b');
    await expect(look(bob, { hosts: [2] })).rejects.toMatchObject({
      data: { kind: 'recordNotOurs', message: saying('b-2') },
    });
    expect(await look(bob, { hosts: [2, 1] })).toMatchObject({
      sequence: 2,
      differences: [saying('The record on b-2 cannot be trusted')],
    });
  });
});

describe('a second console', () => {
  story(
    'previews an adoption, and refuses a CA that differs from the given fingerprint',
    async ({ clusterId }, stage) => {
      const bob = await stage.newConsole([1, 2], 'b');
      const { authority, members, ...found } = await look(bob);
      expect(found).toMatchObject({
        clusterId,
        name: 'main',
        sequence: 2,
        standing: 'new',
        hasKey: false,
        isAuthorityKnown: false,
        lastOperation: { title: 'Create main', result: 'succeeded' },
        differences: [],
        newHosts: [{ name: 'host-3', address: stage.host(3).address }],
      });
      expect(members.map(({ host, state }) => `${host} ${state}`)).toEqual(['b-1 seen', 'b-2 seen', 'host-3 unknown']);
      expect((await bob.calls.fleet.get()).clusters).toEqual([]);
      await expect(look(bob, { authority: `SHA256:${'0'.repeat(64)}` })).rejects.toMatchObject({
        data: { kind: 'wrongAuthority', message: saying(authority) },
      });
      expect(await look(bob, { authority })).toMatchObject({ isAuthorityKnown: true });
    },
  );

  story(
    'can restart without the CA key but not recover, and imports the key only with its passphrase',
    async (ann, stage) => {
      const { clusterId } = ann;
      const bob = await stage.newConsole(HOSTS, 'b');
      const { clusters } = bob.calls;
      expect(await bob.adopt()).toMatchObject({ standing: 'same', hasKey: false, newHosts: [] });
      await bob.whole();
      await expectNothingToApply(bob);
      const { steps } = await bob.done(bob.restart());
      expect(steps.find(({ step }) => step === 'Record')).toMatchObject({ state: 'skipped' });
      const recovery = await bob.previewRecovery();
      expect(recovery).not.toHaveProperty('failure');
      expect(recovery.refusals).toEqual([expect.not.stringContaining('key'), saying('key')]);
      const failure = await bob.failure(bob.apply());
      expect(failure).toMatchObject({ kind: 'noAuthorityKey' });
      expect(printed(failure)).toContain('synod cluster export-keys');
      await expect(clusters.access({ clusterId })).rejects.toMatchObject({ data: { kind: 'noAuthorityKey' } });
      expect(existsSync(keyFile(bob, 'ca.key'))).toBe(false);

      const { sealed } = await exportKeys(ann);
      expect(sealed).not.toContain('PRIVATE');
      for (const wrong of [{ passphrase: `${passphrase}!` }, { sealed: sealed.replace('"main"', '"others"') }])
        await expect(clusters.importKeys({ sealed, passphrase, ...wrong })).rejects.toMatchObject({
          data: { kind: 'wrongPassphrase' },
        });
      const { authority } = await look(bob);
      expect(await clusters.importKeys({ sealed, passphrase })).toMatchObject({ clusterId, authority });
      expect(readFileSync(keyFile(bob, 'ca.key'), 'utf8')).toBe(readFileSync(keyFile(ann, 'ca.key'), 'utf8'));
    },
  );

  story('can upgrade the cluster, and both stay in sync even if hosts lose their record', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    await bob.reopen(2);
    await bob.done(bob.apply());
    await ann.reopen(2);
    await ann.done(ann.restart());
    expect(namesIn(stage, 'releases').map(({ length }) => length)).toEqual([2, 2, 2]);
    await expectNothingToApply(bob);

    bob.close();
    await ann.done(ann.restart());
    for (const host of [2, 3]) stage.host(host).files.remove(stage.place.clusterRecord(ann.clusterId));
    await bob.reopen(2);
    expect(await look(bob)).toMatchObject({ standing: 'same', hasKey: true });
    await bob.done(bob.restart());
    const [record, ...others] = recordsOf(ann, stage);
    expect(others).toEqual([record, record]);
    expect(record?.lastOperation).toMatchObject({ kind: 'clusterRestart', result: 'succeeded' });
    expect(namesIn(stage, 'locks')).toEqual([[], [], []]);
  });

  story('trusts a new CA only when given its fingerprint, and can then import its key', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    const old = await look(bob);
    await ann.done(ann.rotate({ authority: true, finish: true }));
    const { sealed, authority } = await exportKeys(ann);
    await expect(look(bob)).rejects.toMatchObject({ data: { kind: 'recordNotOurs' } });
    const { unfinished } = await bob.view(({ remedies }) => remedies?.[0]?.authority === authority);
    expect(unfinished).toEqual([saying('This console is behind')]);
    await expect(bob.restart()).rejects.toMatchObject({ data: { kind: 'recordNotOurs', host: 'b-1' } });
    expect(authority).not.toBe(old.authority);
    const importKeys = () => bob.calls.clusters.importKeys({ sealed, passphrase });
    await expect(importKeys()).rejects.toMatchObject({ data: { kind: 'otherAuthority' } });
    expect(await bob.adopt(authority)).toMatchObject({ hasKey: false });
    await importKeys();
    await bob.done(bob.restart());
    await expectNothingToApply(bob);
  });
});

describe('the operation lock of a killed console', () => {
  story('does not block that same console when it starts again', async (ann, stage) => {
    await ann.killedAt('Restart node', ann.restart());
    expect(namesIn(stage, 'locks').flat()).toHaveLength(3);
    expect(lockOf(await ann.done(ann.restart()))).toBe('on 3 of 3 hosts');
    expect(namesIn(stage, 'locks')).toEqual([[], [], []]);
  });

  story('blocks another console until it expires, and the takeover is reported', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    await ann.reaches('Restart node', ann.restart());
    ann.close();
    expect(await bob.failure(bob.restart())).toMatchObject({
      kind: 'lockedByOther',
      host: 'b-1',
      message: expect.stringMatching(/expires in .* unless it is renewed/),
    });
    expect(await bob.ended(bob.act('nodeKill', 1))).toMatchObject({
      state: 'failed',
      steps: [],
      failure: { kind: 'lockedByOther' },
    });
    await new Promise<void>((resolve) => stage.scheduler.after((OPERATION_LOCK_TTL_SECONDS + 1) * 1000, resolve));
    expect(lockOf(await bob.done(bob.restart()))).toMatch(
      /taken over on b-\d from .* \("Restart main"\), whose lock had expired/,
    );
  });
});
