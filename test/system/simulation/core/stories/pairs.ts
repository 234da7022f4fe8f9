import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, vi } from 'vitest';
import { ServiceMonitor } from '../../../../../cluster-node/services/standby/service-monitor.ts';
import { runChange } from '../../../../../electron/contract/change-kinds.ts';
import { EtcdClient } from '../../../../../electron/engine/hosts/etcd/client.ts';
import { yes } from '../../../../simulation/fleet/accepting.ts';
import { createStandby, idOf, promote, standbyOf } from '../../../../simulation/fleet/stories/pair.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';
import { CLUSTER, STANDBY } from '../../../../simulation/fleet/world.ts';

describe('with a source and its standby', () => {
  story('the status advises promoting the standby once the source is destroyed', async (ann) => {
    const standbyId = await createStandby(ann, [4]);
    const accepted = [{ kind: 'deletion', subject: CLUSTER }, { kind: 'outage' }] as const;
    await ann.done(ann.run({ kind: 'clusterDestroy', clusterId: ann.clusterId }, ...accepted));
    ann.clusterId = standbyId;
    const { health } = await ann.view((standby) => standby.health.level === 'warn');
    expect(health.remedies).toContainEqual({ kind: 'promoteStandby', cluster: STANDBY });
  });

  story("stopping a standby's node is not reported as stopping writes", async (ann) => {
    ann.clusterId = await createStandby(ann, [4]);
    const request = { kind: 'nodeStop', clusterId: ann.clusterId, nodeId: (await ann.nodeOn(4)).nodeId } as const;
    const { warnings } = await ann.preview(request);
    const { outcome } = await ann.done(ann.run(request));
    const { health } = await ann.view((standby) => standby.health.level === 'bad');
    expect(health.headline).toBe('The standby has no quorum: node-1 is stopped.');
    expect([...warnings, outcome].join(' ')).not.toMatch(/writes/i);
  });

  story('a frozen source stays frozen through a rolling restart', async (ann, stage) => {
    await promote(ann, await createStandby(ann, [4]));
    await ann.done(ann.restart());
    expect(await stage.admitted(await stage.clientFiles(ann))).toEqual([false, false, false]);
  });

  story('a failback needs no accepted outage while the frozen source is stopped', async (ann) => {
    const [sourceId, successorId] = [ann.clusterId, await createStandby(ann, [4])];
    await promote(ann, successorId);
    for (const host of [1, 2, 3]) {
      const { nodeId } = await ann.nodeOn(host);
      await ann.done(ann.run({ kind: 'nodeStop', clusterId: sourceId, nodeId }, ...yes(CLUSTER), { kind: 'outage' }));
    }
    ann.clusterId = successorId;
    const request = standbyOf(ann, [], CLUSTER);
    const { risks = [] } = await ann.preview(request);
    expect(risks.map(({ kind }) => kind)).not.toContain('outage');
    expect(await ann.done(ann.run(request, ...risks))).toMatchObject({ outcome: saying(`is a standby of ${STANDBY}`) });
  });

  story('an interrupted failback picks up later revocations, and resumes without loss', async (ann, stage) => {
    const [sourceId, successorId] = [ann.clusterId, await createStandby(ann, [4])];
    await promote(ann, successorId);
    await ann.view(({ health }) => health.headline.includes('Serves no clients'));
    ann.clusterId = successorId;
    const { endpoints, ...tls } = await stage.clientFiles(ann);
    await new EtcdClient({ endpoint: endpoints[0] ?? '', tls }).put('only', 'at the successor');
    const wayBack = standbyOf(ann, [], CLUSTER);
    await ann.killedBefore('Check the hosts again', ann.run(wayBack));
    const change = { kind: 'revokeSerial', serial: new X509Certificate(tls.cert).serialNumber } as const;
    await ann.done(ann.run({ kind: 'trustChange', clusterId: successorId, change }, { kind: 'lockout' }));
    await sleep(5000);
    const halfMade = stage.nodes.running().filter(({ node }) => node.config.clusterId === sourceId);
    expect(halfMade.map((process) => process.tlsErrorFor(tls) === null)).toEqual([false, false, false]);
    expect(await ann.done(ann.run(wayBack))).toMatchObject({ outcome: saying(`is a standby of ${STANDBY}`) });
  });

  story('a console freezes a returning source if the promoted standby cannot reach it', async (ann, stage) => {
    const [sourceId, successorId] = [ann.clusterId, await createStandby(ann, [4])];
    stage.powerOff(1, 2, 3);
    stage.cutSites();
    await promote(ann, successorId, { kind: 'loss' });
    ann.clusterId = successorId;
    await ann.whole();
    ann.close();
    stage.powerOn(1, 2, 3);
    await stage.put(1, 'only here');
    await ann.reopen();
    const { health } = await ann.view((successor) => successor.health.detail.includes('It is frozen now'));
    expect(health).toMatchObject({ level: 'warn', detail: saying(`${CLUSTER} has 1 write that`) });
    expect(health.remedies).toContainEqual({ kind: 'exportWrites', cluster: CLUSTER, revision: expect.any(Number) });
    expect(JSON.stringify(await ann.calls.audit.list({ limit: 100 }))).toContain(`Freeze ${CLUSTER}`);
    ann.clusterId = sourceId;
    expect(await stage.admitted(await stage.clientFiles(ann))).toEqual([false, false, false]);
  });

  story('a promoted standby gets a missed revocation once its former source returns', async (ann, stage) => {
    const clusterId = await createStandby(ann, [4]);
    const [bob, files] = [await stage.newConsole([4]), await stage.clientFiles(ann)];
    await bob.adopt(null, 4);
    stage.powerOff(4);
    const change = { kind: 'revokeSerial', serial: new X509Certificate(files.cert).serialNumber } as const;
    await ann.done(ann.run({ kind: 'trustChange', clusterId: ann.clusterId, change }, { kind: 'lockout' }));
    ann.close();
    stage.powerOff(1, 2, 3);
    stage.powerOn(4);
    await bob.reopen();
    await promote(bob, clusterId, { kind: 'loss' });
    const admits = () => stage.nodes.running().some((process) => process.tlsErrorFor(files) === null);
    expect(admits()).toBe(true);
    stage.powerOn(1, 2, 3);
    await sleep(10_000);
    expect(admits()).toBe(false);
  });

  story(
    'a promotion first finishes an interrupted copy of a revocation, even if the source is lost',
    async (ann, stage) => {
      const [clusterId, files] = [await createStandby(ann, [4]), await stage.clientFiles(ann)];
      stage.cutSites();
      const change = { kind: 'revokeSerial', serial: new X509Certificate(files.cert).serialNumber } as const;
      const revoking = ann.run({ kind: 'trustChange', clusterId: ann.clusterId, change }, { kind: 'lockout' });
      await ann.killedBefore('Trust as the source does', revoking);
      stage.powerOff(1, 2, 3);
      await promote(ann, clusterId, { kind: 'loss' });
      expect(stage.nodes.running().map((process) => process.tlsErrorFor(files) === null)).toEqual([false]);
    },
  );

  story('both sides warn that a detached source accepts writes, until a restart freezes it', async (ann, stage) => {
    const [sourceId, successorId] = [ann.clusterId, await createStandby(ann, [4])];
    stage.powerOff(1, 2, 3);
    await promote(ann, successorId, { kind: 'loss' });
    await ann.done(ann.run({ kind: 'standbyDetach', clusterId: successorId }, { kind: 'loss' }));
    stage.powerOn(1, 2, 3);
    await ann.view(({ health }) => health.headline.includes('still accepts writes'));
    await sleep(10_000);
    await stage.put(1, 'only here');
    const { nodeId } = await ann.nodeOn(1);
    ann.clusterId = successorId;
    await ann.view(({ health }) => health.level === 'warn' && health.headline.includes('two sides'));
    await ann.done(ann.run({ kind: 'nodeRestart', clusterId: sourceId, nodeId }));
    await ann.whole();
    ann.clusterId = sourceId;
    expect(await stage.admitted(await stage.clientFiles(ann))).toEqual([false, false, false]);
  });

  story(
    'destroying a detached successor needs an accepted outage, even on a console without the source',
    async (ann, stage) => {
      const clusterId = await createStandby(ann, [4]);
      await promote(ann, clusterId);
      await ann.done(ann.run({ kind: 'standbyDetach', clusterId }));
      const bob = await stage.newConsole([4]);
      await bob.adopt(null, 4);
      const request = { kind: 'clusterDestroy', clusterId } as const;
      const deletion = { kind: 'deletion', subject: STANDBY } as const;
      await expect(runChange(bob.calls, request, { accepted: { risks: [deletion] } })).rejects.toMatchObject({
        data: { kind: 'notAgreed', message: saying(`former source ${CLUSTER}`) },
      });
      await bob.done(bob.run(request, deletion, { kind: 'outage' }));
    },
  );

  story("a promotion is refused if another console has just changed the source's CA", async (ann, stage) => {
    const clusterId = await createStandby(ann, [4]);
    const bob = await stage.newConsole([4]);
    await bob.adopt(null, 4);
    bob.clusterId = clusterId;
    await bob.view(({ nodes }) => nodes[0]?.sample?.serving.standby?.service?.isCompared === true);
    stage.refuseSsh([4]);
    await ann.reopen();
    // The change and the promotion fit between two of the standby's regular comparisons.
    const compare = vi.spyOn(ServiceMonitor.prototype, 'compare');
    onTestFinished(() => compare.mockRestore());
    while (compare.mock.settledResults.length === 0) await sleep(10);
    await ann.done(ann.rotate({ authority: true }));
    const request = { kind: 'standbyPromote', clusterId } as const;
    expect(await bob.failure(bob.run(request, ...yes(STANDBY)))).toMatchObject({ message: saying("source's CA") });
    await stage.put(1, 'still served');
    await bob.done(bob.run(request, ...yes(STANDBY), { kind: 'lockout' }));
  });

  story('a restore under the same name needs an accepted loss unless it can freeze the source', async (ann, stage) => {
    const [clusterId, path, passphrase] = [ann.clusterId, join(stage.folder, 'backup'), 'a long passphrase'];
    await ann.done(ann.calls.backups.take({ clusterId, path, force: false, why: null }));
    const successorId = await createStandby(ann, [4]);
    await promote(ann, successorId);
    ann.clusterId = successorId;
    await ann.done(ann.rotate({ authority: true, finish: true }));
    await ann.done(ann.run(standbyOf(ann, [], CLUSTER)));
    await ann.done(ann.run({ kind: 'standbyPromote', clusterId }));
    ann.clusterId = clusterId;
    const [files, { sealed }] = [
      await stage.clientFiles(ann),
      await ann.calls.clusters.exportKeys({ clusterId, passphrase }),
    ];
    ann.close();
    stage.powerOff(1, 2, 3);
    const bob = await stage.newConsole([5]);
    const place = { name: CLUSTER, hostIds: [bob.hostId(5)], peerPort: null, clientPort: null };
    const restore = () => bob.run({ kind: 'clusterRestoreAsNew', ...place, path });
    await expect(restore()).rejects.toMatchObject({
      data: { kind: 'lossNotAccepted', message: saying('both clusters accept writes') },
    });
    await bob.calls.clusters.importKeys({ sealed, passphrase });
    await bob.done(restore());
    stage.powerOn(1, 2, 3);
    await sleep(10_000);
    expect(await stage.admitted(files)).toEqual([false, false, false]);
  });

  story("two promoted standbys are reported until one becomes the other's standby", async (ann, stage) => {
    const [secondId, thirdId] = [await createStandby(ann, [4]), await createStandby(ann, [5], 'third')];
    const bob = await stage.newConsole([5]);
    await bob.adopt(null, 5);
    stage.powerOff(1, 2, 3);
    await promote(ann, secondId, { kind: 'loss' });
    await bob.done(bob.run({ kind: 'standbyPromote', clusterId: thirdId }, ...yes('third'), { kind: 'loss' }));
    for (const clusterId of [thirdId, secondId]) {
      ann.clusterId = clusterId;
      await ann.view(({ health }) => health.level === 'warn' && health.headline.includes('two successors'));
    }
    const { risks = [] } = await ann.preview({ kind: 'clusterDestroy', clusterId: thirdId });
    expect(risks.filter(({ kind }) => kind !== 'deletion')).toMatchObject([
      { kind: 'loss', text: saying(`also served by ${STANDBY}`) },
    ]);
    await ann.done(ann.run(standbyOf(ann, [], 'third'), ...yes('third'), { kind: 'outage' }));
    await ann.whole();
  });

  story('a recovered standby is reported as still a standby, not as serving', async (ann, stage) => {
    await ann.done(ann.run({ ...standbyOf(ann, [3, 4, 5]), peerPort: 3380, clientPort: 3379 }));
    ann.clusterId = await idOf(ann, STANDBY);
    stage.powerOff(4, 5);
    await ann.reopen();
    const { nodes, consent } = await ann.previewRecovery();
    const survivors = nodes.filter(({ survives }) => survives).map(({ nodeId }) => nodeId);
    const request = { kind: 'clusterRecover', clusterId: ann.clusterId, survivors } as const;
    const { outcome } = await ann.done(runChange(ann.calls, request, { accepted: { risks: yes(STANDBY), consent } }));
    expect(outcome).toContain(`${STANDBY} is still a standby`);
  });

  story('a recovery of the source needs an accepted loss if the standby has later writes', async (ann, stage) => {
    await createStandby(ann, [4]);
    stage.powerOff(1);
    await stage.put(2, 'without the survivor');
    await sleep(2000);
    stage.powerOff(2, 3);
    stage.powerOn(1);
    await ann.reopen();
    await expect(ann.recover()).rejects.toMatchObject({
      data: { kind: 'lossNotAccepted', message: saying('so promote it instead') },
    });
    await ann.done(ann.recover({ acceptLoss: true }));
  });

  story("a recovery of the source is lossless if its survivor has all the standby's writes", async (ann, stage) => {
    await createStandby(ann, [4]);
    await stage.put(1, 'everywhere');
    await sleep(2000);
    stage.powerOff(2, 3);
    await ann.reopen();
    await ann.done(ann.recover());
  });

  story("creating a standby is refused while the source's recovery is unfinished", async (ann, stage) => {
    stage.powerOff(2, 3);
    await ann.reopen();
    await ann.killedAt('Verify', ann.recover());
    await expect(ann.run(standbyOf(ann, [4]))).rejects.toMatchObject({
      data: { kind: 'refused', remedies: [{ kind: 'continueChange' }, { kind: 'abandonChange' }] },
    });
    await ann.done(ann.recover());
    await createStandby(ann, [4]);
  });

  story('replacing a successor that has not frozen its former source needs an accepted loss', async (ann, stage) => {
    const successorId = await createStandby(ann, [4]);
    stage.powerOff(1, 2, 3);
    await promote(ann, successorId, { kind: 'loss' });
    ann.clusterId = successorId;
    const request = { kind: 'standbyPromote', clusterId: await createStandby(ann, [5], 'third') } as const;
    await expect(ann.run(request, ...yes('third'))).rejects.toMatchObject({
      data: { kind: 'lossNotAccepted', message: saying(`has not frozen its former source ${CLUSTER}`) },
    });
    stage.powerOn(1, 2, 3);
    await ann.view(({ nodes }) => nodes[0]?.sample?.serving.standby?.isSourceFrozen === true);
    await ann.done(ann.run(request, ...yes('third')));
  });
});
