/** A console picks up another console's changes from the hosts automatically. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { describe, expect } from 'vitest';
import { runChange } from '../../../../../electron/contract/change-kinds.ts';
import type { AlertChange } from '../../../../../electron/contract/changes/alerts.ts';
import type { SettingsChange } from '../../../../../electron/contract/model/settings.ts';
import {
  type ClusterRecord,
  signClusterRecord,
} from '../../../../../electron/engine/changes/sharing/record/cluster-record.ts';
import { OPERATION_LOCK_TTL_SECONDS } from '../../../../../electron/engine/changes/sharing/record/lock-file.ts';
import { printed } from '../../../../fixtures/engine/printed.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import { backupPathOf } from '../../../../simulation/fleet/stories/follow-advice.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { expectNothingToApply, saying, story } from '../../../../simulation/fleet/stories/story.ts';

const MIB = 2 ** 20;

/** It has the key, and its own names for the hosts. */
async function secondConsole(ann: Desk, stage: Stage, hosts = [1, 2, 3, 4, 5]): Promise<Desk> {
  const passphrase = 'a simulated passphrase';
  const { sealed } = await ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
  const bob = await stage.newConsole(hosts, 'b');
  await bob.calls.clusters.importKeys({ sealed, passphrase });
  await bob.adopt();
  await bob.whole();
  return bob;
}

/** What a command sees. */
async function current({ calls, clusterId }: Desk) {
  const { clusters, fromMemory } = await calls.fleet.get({ follow: clusterId });
  return { ...clusters[0]!, isFromMemory: fromMemory?.includes(clusterId) };
}

const alert = (desk: Desk, ...changes: AlertChange[]) =>
  desk.done(desk.run({ kind: 'alertSettings', clusterId: desk.clusterId, changes }));
const receiver = (name: string): AlertChange => ({
  kind: 'add',
  receiver: { kind: 'webhook', name, url: `https://${name}.example/secret` },
});

async function configure(desk: Desk, settings: SettingsChange) {
  const { clusterId, heartbeatMs, electionTimeoutMs } = await current(desk);
  await desk.calls.clusters.configure({ clusterId, heartbeatMs, electionTimeoutMs, settings });
}

async function replace(desk: Desk, from: number, to: number) {
  const { nodeId, name } = await desk.nodeOn(from);
  const place = { hostId: desk.hostId(to), dataFolder: null, peerPort: null, clientPort: null };
  return desk.changeMembers({ kind: 'replace', clusterId: desk.clusterId, nodeId, ...place }, name);
}

const endpointsAt = async ({ calls, clusterId }: Desk) => (await calls.clusters.access({ clusterId })).endpoints;
const keyFile = ({ stateDir, clusterId }: Desk, name: string) => join(stateDir, 'clusters', clusterId, name);

describe('a console that shares a cluster with another', () => {
  story('picks up its alert receivers, silences and members, whether it was open or closed', async (ann, stage) => {
    await alert(ann, receiver('old'));
    const [open, closed] = [await secondConsole(ann, stage), await secondConsole(ann, stage)];
    closed.close();
    await alert(ann, { kind: 'remove', name: 'old' }, receiver('new'), { kind: 'silence', hostId: null, forMs: 1e9 });
    await ann.done(replace(ann, 3, 4));
    await closed.reopen();
    for (const bob of [open, closed]) {
      const { alerts } = await bob.view(
        ({ nodes, leaving }) => leaving.length === 0 && nodes.length === 3 && nodes[2]?.hostId === bob.hostId(4),
      );
      expect(alerts).toMatchObject({ receivers: [{ name: 'new' }], silences: [{ host: null }] });
      expect(await endpointsAt(bob)).toEqual(await endpointsAt(ann));
      await bob.whole();
      await expectNothingToApply(bob);
    }
  });

  story('sees its operation while it runs, as unfinished after a kill, and as done afterwards', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    await ann.reaches('Catch up', replace(ann, 3, 4));
    ann.close();
    const running = await bob.view(({ change }) => change?.state === 'running');
    expect(running.unfinished).toEqual([]);
    await sleep(OPERATION_LOCK_TTL_SECONDS * 1000);
    const { remedies } = await bob.view(({ unfinished }) => unfinished.length > 0);
    expect(remedies?.[0]).toMatchObject({ kind: 'replaceNode', node: 'node-3', host: 'b-4' });
    await bob.done(replace(bob, 3, 4));
    await ann.reopen();
    expect(await current(ann)).toMatchObject({ unfinished: [], leaving: [] });
    await expectNothingToApply(ann);
  });

  story('finds the cluster after all nodes have moved to other hosts', async (ann, stage) => {
    await ann.done(
      ann.changeMembers({ kind: 'remove', clusterId: ann.clusterId, nodeId: (await ann.nodeOn(3)).nodeId }, 'node-3'),
    );
    const bob = await secondConsole(ann, stage);
    bob.close();
    await ann.done(replace(ann, 1, 4));
    await ann.done(replace(ann, 2, 5));
    await bob.reopen();
    expect((await current(bob)).nodes.map(({ hostId }) => hostId)).toEqual([bob.hostId(4), bob.hostId(5)]);
  });

  story("fetches a node's new certificates later if its host was unreachable at first", async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    bob.close();
    await ann.done(ann.rotate());
    stage.refuseSsh([3]);
    await bob.reopen();
    await current(bob);
    stage.refuseSsh([]);
    await bob.reopen();
    await expectNothingToApply(bob);
  });

  story("fetches a joining node's certificates while a killed console still holds the lock", async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    bob.close();
    await ann.reaches('Catch up', replace(ann, 3, 4));
    ann.close();
    stage.refuseSsh([4]);
    await bob.reopen();
    await current(bob);
    stage.refuseSsh([]);
    await bob.reopen();
    const { change, nodes } = await current(bob);
    expect(change?.state).toBe('running');
    const name = `${nodes.find(({ hostId }) => hostId === bob.hostId(4))?.nodeId}-peer.pem`;
    expect(readFileSync(keyFile(bob, name), 'utf8')).toBe(readFileSync(keyFile(ann, name), 'utf8'));
  });

  story('takes the alert settings that the record names, not a newer revision on one host', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    bob.close();
    await alert(ann, receiver('real'));
    const { files } = stage.host(2);
    const path = `${stage.place.node((await ann.nodeOn(2)).nodeId).configDir}/duties.json`;
    files.write(
      path,
      (files.text(path) ?? '').replaceAll('real', 'forged').replace(/"revision": ?\d+/, '"revision":99'),
    );
    await bob.reopen();
    expect((await current(bob)).alerts?.receivers).toMatchObject([{ name: 'real' }]);
  });

  story('ignores a webhook secret that was altered on one host', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    bob.close();
    await alert(ann, receiver('real'));
    const { files } = stage.host(1);
    const path = `${stage.place.node((await ann.nodeOn(1)).nodeId).configDir}/duties.json`;
    files.write(path, (files.text(path) ?? '').replace('/secret', '/forged'));
    await bob.reopen();
    await current(bob);
    expect(readFileSync(keyFile(bob, 'secrets.json'), 'utf8')).toContain('real.example/secret');
  });

  story('matches a node to its wiped host, although it reaches that host at another SSH port', async (_ann, stage) => {
    stage.empty(3);
    const bob = await stage.newConsole([1, 2]);
    const { hostId } = await bob.calls.hosts.add({ ...stage.loginOf('host-3'), port: 2222 });
    await bob.adopt();
    expect((await current(bob)).nodes[2]?.hostId).toBe(hostId);
  });

  story('syncs the record before it decides whether a host can be removed', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    bob.close();
    await ann.done(replace(ann, 2, 5));
    await bob.reopen(1, { waits: false });
    await bob.calls.hosts.remove({ hostId: bob.hostId(2), isGone: false, confirmName: null });
  });

  story('reports that the other has destroyed the cluster, and can then remove it', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    bob.close();
    await ann.done(ann.destroy());
    await bob.reopen();
    expect((await current(bob)).unfinished).toEqual([saying('another console has destroyed the cluster')]);
    await bob.done(bob.destroy());
    expect((await bob.calls.fleet.get()).clusters).toEqual([]);
  });

  story('picks up a change by a less up-to-date console after all hosts have lost the record', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    bob.close();
    for (let count = 0; count < 3; count++) await alert(ann, { kind: 'configure', afterMs: 30_000 + count });
    ann.close();
    for (const host of [1, 2, 3]) stage.host(host).files.remove(stage.place.clusterRecord(ann.clusterId));
    await bob.reopen();
    expect((await bob.plan()).warnings).toContainEqual(saying('The hosts have lost the record'));
    await configure(bob, { maxTxnOps: 256 });
    await bob.done(bob.apply());
    await ann.reopen();
    expect((await current(ann)).settings).toMatchObject({ maxTxnOps: 256 });
  });

  story('warns in its plan that it would start a node that the other has stopped', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    const { nodeId } = await ann.nodeOn(3);
    await ann.done(runChange(ann.calls, { kind: 'nodeStop', clusterId: ann.clusterId, nodeId }, { why: 'disk swap' }));
    expect((await bob.plan()).warnings).toContain(
      'This starts node-3, which operator@console has stopped (disk swap).',
    );
  });

  story('shows its cached state, marked as such, if no host answers', async (ann, stage) => {
    expect(await current(ann)).toMatchObject({ isFromMemory: false });
    stage.powerOff(1, 2, 3);
    await ann.reopen();
    expect(await current(ann)).toMatchObject({ isFromMemory: true, name: 'main' });
  });
});

describe('settings that are saved but not applied', () => {
  story("are kept when another console's changes are picked up or adopted", async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    await configure(bob, { quotaBytes: 64 * MIB });
    await configure(ann, { maxTxnOps: 256 });
    await ann.done(ann.apply());
    await bob.adopt();
    const { settings, lastApplied, unfinished } = await current(bob);
    expect(settings).toMatchObject({ quotaBytes: 64 * MIB, maxTxnOps: 256 });
    expect([lastApplied?.settings?.quotaBytes, lastApplied?.settings?.maxTxnOps]).toEqual([undefined, 256]);
    expect(unfinished).toEqual([]);
  });

  story('do not reach other consoles, so an abandoned setting cannot come back', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    await configure(ann, { quotaBytes: 64 * MIB });
    await alert(ann, receiver('one'));
    expect(await current(bob)).not.toHaveProperty('lastApplied');
    await ann.done(ann.abandon());
    await alert(bob, receiver('two'));
    expect(await current(ann)).not.toHaveProperty('settings.quotaBytes');
  });

  story("show a conflict with another console's value until they are applied or abandoned", async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    await configure(bob, { quotaBytes: 64 * MIB });
    await configure(ann, { quotaBytes: 128 * MIB });
    await ann.done(ann.apply());
    await current(bob);
    await ann.done(ann.restart());
    const conflict = expect.stringMatching(/conflict: this console saved quota 64MiB, .* quota 128MiB/);
    expect((await current(bob)).unfinished).toEqual([conflict]);
    expect((await bob.plan()).warnings).toContainEqual(conflict);
    await bob.done(bob.abandon());
    expect(await current(bob)).toMatchObject({ settings: { quotaBytes: 128 * MIB }, unfinished: [] });
    await expectNothingToApply(bob);
  });
});

describe("a console that is behind the cluster's record", () => {
  story('refuses changes while the record names a host that it does not know', async (ann, stage) => {
    const bob = await secondConsole(ann, stage, [1, 2, 3]);
    await ann.done(replace(ann, 3, 4));
    const behind = await current(bob);
    expect(behind.unfinished).toEqual([expect.stringMatching(/This console is behind: node-4 is on host-4/)]);
    expect(printed(behind.wayOut)).toMatch(/synod cluster adopt --host b-[12] --cluster main/);
    expect((await bob.calls.fleet.get()).hosts).toHaveLength(3);
    const refusal = { data: { kind: 'behind', remedies: [{ kind: 'adoptCluster' }] } };
    await expect(bob.restart()).rejects.toMatchObject(refusal);
    await expect(configure(bob, { maxTxnOps: 256 })).rejects.toMatchObject(refusal);
    expect((await bob.calls.clusters.shared({ clusterId: bob.clusterId })).behind).toMatchObject(refusal.data);
    expect(await bob.plan()).toMatchObject({ hash: null, refusals: [saying('This console is behind')] });

    await ann.done(ann.act('nodeStop', 1));
    stage.powerOff(4);
    await bob.view(({ nodes }) => nodes[0]?.service?.state === 'stopped');
    await bob.done(bob.act('nodeStart', 1));
    await bob.view(({ nodes }) => nodes[0]?.service?.state === 'running');
    stage.powerOn(4);
    await bob.adopt();
    expect((await current(bob)).unfinished).toEqual([]);
  });

  story('still encrypts a backup to the keys that the other console has set', async (ann, stage) => {
    const bob = await secondConsole(ann, stage, [1, 2, 3]);
    await ann.done(replace(ann, 3, 4));
    const { clusterId } = ann;
    const recipients = [await identityToRecipient(await generateX25519Identity())];
    await ann.done(ann.run({ kind: 'backupSettings', clusterId, recipients }));
    const path = backupPathOf(stage);
    await bob.done(bob.calls.backups.take({ clusterId, path, force: false, why: null }));
    expect((await current(bob)).backups.settings.recipients).toBeUndefined();
    expect(readFileSync(path, 'latin1')).toMatch(/^age-encryption\.org/);
    await bob.adopt();
  });

  story('says so in the result of every call about the cluster', async (ann, stage) => {
    const bob = await secondConsole(ann, stage, [1, 2, 3, 5]);
    await ann.done(replace(ann, 3, 4));
    const { calls, clusterId } = bob;
    const [{ nodeId }, hostId] = [await bob.nodeOn(1), bob.hostId(1)];
    const source = { kind: 'setAside', generation: null } as const;
    const asked: Record<string, () => Promise<unknown>> = {
      access: () => calls.clusters.access({ clusterId }),
      file: () => calls.clusterFiles.write({ clusterId }),
      cas: () => calls.cas.ofCluster({ clusterId }),
      backups: () => calls.backups.scheduled({ clusterId }),
      plan: () => bob.plan(),
      apply: () => bob.ended(bob.apply()),
      restart: () => bob.ended(bob.restart()),
      rotate: () => bob.ended(bob.rotate()),
      configure: () => configure(bob, { quotaBytes: 512 * MIB }),
      previewMembers: () => bob.preview({ kind: 'membersChange', change: { kind: 'remove', clusterId, nodeId } }),
      changeMembers: () => bob.ended(bob.changeMembers({ kind: 'remove', clusterId, nodeId }, 'node-1')),
      shared: () => calls.clusters.shared({ clusterId }),
      alert: () => bob.ended(bob.run({ kind: 'alertSettings', clusterId, changes: [receiver('ops')] })),
      stop: () => bob.preview({ kind: 'nodeStop', clusterId, nodeId }),
      maintenance: () => bob.preview({ kind: 'maintenanceEnter', hostId }),
      recovery: () => bob.previewRecovery(),
      previewRestore: () => bob.preview({ kind: 'clusterRestore', clusterId, source }),
      restore: () => bob.ended(bob.restore(source)),
    };
    const silent: Record<string, string> = {};
    for (const [name, ask] of Object.entries(asked)) {
      const said = JSON.stringify(await ask().catch((error: unknown) => error));
      if (!/console is behind|"kind":"behind"/.test(said)) silent[name] = said.slice(0, 600);
    }
    expect(silent).toEqual({});
    await bob.adopt();
    await bob.whole();
    expect(await endpointsAt(bob)).toEqual(await endpointsAt(ann));
  });

  for (const isOpen of [true, false])
    story(`reports a different cluster of the same name on the hosts (open: ${isOpen})`, async (ann, stage) => {
      const bob = await secondConsole(ann, stage);
      if (!isOpen) bob.close();
      await ann.done(ann.destroy());
      await sleep(5000);
      const hostIds = [1, 2, 3].map((host) => ann.hostId(host));
      const created = ann.run({ kind: 'clusterCreate', name: 'main', hostIds, peerPort: null, clientPort: null });
      ann.clusterId = (await ann.done(created)).clusterId ?? '';
      if (!isOpen) await bob.reopen();
      const status = await bob.view(({ isBehind }) => isBehind === true);
      expect(status.unfinished).toEqual([saying('now serve a different cluster of the same name')]);
      expect(
        JSON.stringify(status).match(/.{0,80}(recover|restoreInPlace|replaceNode|hasLostMajority|no-quorum).{0,40}/gi),
      ).toBeNull();
      expect(status.health.headline).toContain('Its hosts no longer have this cluster');
      expect(status.wayOut?.remedies).toMatchObject([{ kind: 'destroyCluster' }, { kind: 'adoptCluster' }]);
      await expect(endpointsAt(bob)).rejects.toThrow('different cluster');
      const { refusals } = await bob.previewRecovery();
      expect(refusals).toContainEqual(saying('different cluster'));
      await bob.done(bob.destroy());
      bob.clusterId = (await bob.adopt()).clusterId;
      await Promise.all([ann.whole(), bob.whole()]);
      await expectNothingToApply(ann);
    });

  story('reports that no host has a record if another console has destroyed the cluster', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    expect((await current(bob)).hasNoRecord).toBeUndefined();
    bob.close();
    await ann.done(ann.destroy());
    await bob.reopen(1, { waits: false });
    expect(await current(bob)).toMatchObject({ hasNoRecord: true, unfinished: [saying('No host has a record')] });
    await bob.done(bob.destroy());
  });

  story('catches up as soon as the unknown host is added', async (ann, stage) => {
    const bob = await secondConsole(ann, stage, [1, 2, 3]);
    await ann.done(replace(ann, 3, 4));
    await bob.view(({ remedies }) => remedies?.[0]?.kind === 'adoptCluster');
    await bob.addHosts([4], 'b');
    await bob.whole();
    await expectNothingToApply(bob);
  });

  story('does not trust a new CA by itself, although the known CA has signed the record', async (ann, stage) => {
    const bob = await secondConsole(ann, stage);
    const trusted = readFileSync(keyFile(bob, 'ca.pem'), 'utf8');
    await ann.done(ann.rotate({ authority: true }));
    expect((await current(bob)).unfinished).toEqual([saying('the nodes trust the CA SHA256:')]);
    expect(readFileSync(keyFile(bob, 'ca.pem'), 'utf8')).toBe(trusted);
    await bob.adopt();
    const keyless = await stage.newConsole();
    await keyless.adopt();
    for (const desk of [bob, keyless])
      expect((await current(desk)).unfinished).toEqual([saying('the new key is not on this computer')]);
  });

  story('says so even while another console holds the lock', async (ann, stage) => {
    const bob = await secondConsole(ann, stage, [1, 2, 3]);
    await ann.reaches('Catch up', replace(ann, 3, 4));
    ann.close();
    expect(await current(bob)).toMatchObject({
      change: { state: 'running' },
      unfinished: [saying('This console is behind')],
    });
  });

  story('refuses a restart and advises an upgrade if a later release has written the record', async (ann, stage) => {
    const path = stage.place.clusterRecord(ann.clusterId);
    const { signature: _, ...record } = JSON.parse(stage.host(1).files.text(path) ?? '') as ClusterRecord & {
      signature: unknown;
    };
    const [certificate = '', key = ''] = ['ca.pem', 'ca.key'].map((name) => readFileSync(keyFile(ann, name), 'utf8'));
    const later = { ...record, formatVersion: 99 as 3, sequence: record.sequence + 1 };
    stage.host(1).files.write(path, signClusterRecord(later, { certificate, key }));
    expect((await current(ann)).unfinished).toEqual([
      expect.stringMatching(/behind: a later release .* Upgrade Synod/),
    ]);
    await expect(ann.restart()).rejects.toMatchObject({ data: { kind: 'behind' } });
    await ann.done(ann.act('nodeStop', 1));
  });
});
