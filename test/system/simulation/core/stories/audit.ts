/** The hosts keep one audit log for all consoles. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import { runChange } from '../../../../../electron/contract/change-kinds.ts';
import { ClusterTrend } from '../../../../../cluster-node/shared/judgement/cluster-trend.ts';
import { auditLogPathOf } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { incidentThresholdsSchema } from '../../../../../electron/contract/incidents/incidents.ts';
import { caSignatureOf } from '../../../../../electron/engine/changes/sharing/record/signature.ts';
import { currentProblems } from '../../../../../electron/engine/incidents/tracking/pure/troubles.ts';
import { MAX_AUDIT_LOG_BYTES } from '../../../../../electron/engine/state/audit/pure/cluster-log.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import { createStandby } from '../../../../simulation/fleet/stories/pair.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';
import { STANDBY } from '../../../../simulation/fleet/world.ts';

/** It does not have the CA key. */
async function adopted(stage: Stage, hosts?: number[]): Promise<Desk> {
  const desk = await stage.newConsole(hosts);
  await desk.adopt();
  await desk.view(({ nodes }) => nodes.some(({ sample }) => sample !== null));
  return desk;
}

/** The entries of other consoles, oldest first. */
async function othersAt({ calls }: Desk): Promise<string[]> {
  const entries = (await calls.audit.list({ limit: 10_000 })).filter(({ isOfOtherConsole }) => isOfOtherConsole);
  return entries.reverse().map(({ kind, result, signature }) => `${kind} ${result} ${signature}`);
}

/** The signature of each replacement of certificates. */
async function rotationsAt({ calls }: Desk) {
  const entries = await calls.audit.list({ limit: 100 });
  return entries.filter(({ kind }) => kind === 'certificatesRotate').map(({ signature }) => signature);
}

async function logOn(number: number, desk: Desk, stage: Stage) {
  const path = auditLogPathOf(stage.place.node((await desk.nodeOn(number)).nodeId));
  const { files } = stage.host(number);
  return { read: () => files.text(path) ?? '', write: (text: string) => files.write(path, text) };
}

const usual = { peerPort: null, clientPort: null, dataFolder: null };
const CREATED = 'clusterCreate succeeded signed';

/** A log that is nearly full, of entries that begin now. */
function fullLog(real: string, kind: string): string[] {
  const entry = { ...(JSON.parse(real) as object), kind, operation: undefined, signature: undefined };
  const lineOf = (at: number) =>
    JSON.stringify({ ...entry, operationId: `o-${kind}${1000 + at}`, startedAtUnixMs: Date.now() + at });
  return Array.from({ length: Math.floor(MAX_AUDIT_LOG_BYTES / (lineOf(0).length + 2)) }, (_, at) => lineOf(at));
}

const gapsAt = async ({ calls }: Desk) =>
  (await calls.audit.list({ limit: 10_000 })).flatMap(({ operationId, gap }) => (gap ? { operationId, gap } : []));

describe('the audit log of a cluster', () => {
  story(
    'is shown in full at its size limit, with a gap marked where the hosts dropped unseen entries',
    async (ann, stage) => {
      const bob = await adopted(stage);
      const logs = await Promise.all([1, 2, 3].map((host) => logOn(host, ann, stage)));
      const lines = fullLog(logs[0]?.read().split('\n').at(-1) ?? '', 'late');
      expect(await gapsAt(bob)).toEqual([]);
      for (const log of logs) log.write(lines.join('\n'));
      expect((await othersAt(bob)).filter((one) => one.startsWith('late'))).toHaveLength(lines.length);
      expect(await gapsAt(bob)).toEqual([{ operationId: 'o-late1000', gap: saying('the hosts had dropped them') }]);
      expect(await gapsAt(await adopted(stage))).toEqual([]);
    },
  );

  story('names the same person for a running change as the status and a refusal do', async (ann) => {
    const request = { kind: 'clusterRestart', clusterId: ann.clusterId } as const;
    const person = () => ({ name: 'olga', role: 'operator' }) as const;
    await ann.use((calls) => calls.changes.run({ request }, { context: { person } }));
    await ann.view(({ health }) => health.headline.includes('“Restart main” by olga is running'));
    await expect(ann.restart()).rejects.toThrow('Restart main, started by olga');
    expect(await ann.calls.audit.list({ limit: 1 })).toMatchObject([{ kind: 'clusterRestart', who: 'olga' }]);
  });

  story('says that newer entries may be missing while no host answers', async (ann, stage) => {
    stage.powerOff(2, 3);
    await ann.reopen();
    expect(await gapsAt(ann)).toEqual([]);
    stage.powerOff(1);
    expect(await gapsAt(ann)).toMatchObject([{ gap: saying('No host of main has answered') }]);
  });

  story("shows each console the other's changes once, and who has stopped a node", async (ann, stage) => {
    const bob = await adopted(stage);
    const { clusterId } = ann;
    const { nodeId } = await ann.nodeOn(3);
    await ann.done(runChange(ann.calls, { kind: 'nodeStop', clusterId, nodeId }, { why: 'new disk' }));
    const stoppedBy = { who: 'operator@console', why: 'new disk', signature: 'signed' };
    // The samples alone make it read the log.
    await sleep(2000);
    expect(bob.fleet.clusterViews()[0]?.nodes[2]).toMatchObject({ stoppedBy });
    expect(await othersAt(bob)).toEqual([CREATED, 'nodeStop succeeded signed']);
    await bob.done(bob.act('nodeStart', 3));
    expect(await othersAt(ann)).toEqual(['nodeStart succeeded unsigned']);
  });

  story('keeps another console from starting a node that was stopped on purpose', async (ann, stage) => {
    const passphrase = 'a simulated passphrase';
    const { sealed } = await ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
    const bob = await adopted(stage);
    await bob.calls.clusters.importKeys({ sealed, passphrase });
    await ann.done(ann.act('nodeStop', 3));
    await bob.reopen();
    await bob.ended(bob.rotate());
    expect(await bob.nodeOn(3)).toMatchObject({ condition: 'stopped' });
  });

  story('lets another console treat the outage of a rolling restart as planned', async (ann, stage) => {
    const bob = await adopted(stage);
    await bob.whole();
    const trend = new ClusterTrend(null);
    const unplannedAt = () => {
      const { fleet } = bob;
      const sources = { trendOf: () => trend, thresholds: incidentThresholdsSchema.parse({}) };
      const look = currentProblems(fleet.snapshot(), [], {
        ...sources,
        observedOf: (one) => fleet.observed(one.clusterId),
      });
      return look.troubles.map((trouble) => !look.isPlanned(trouble));
    };
    await ann.reaches('Lock', ann.restart());
    while (stage.nodes.running().length === 3) await sleep(1);
    // The restart stands still with one node down.
    const host = stage.hosts.all.find((one) => !stage.nodes.running().some(({ machine }) => machine === one));
    ann.close();
    host?.powerOff();
    await sleep(10_000);
    expect(new Set(unplannedAt())).toEqual(new Set([false]));
    expect(await othersAt(bob)).toEqual([CREATED, 'clusterRestart unknown signed']);
    await sleep(150_000);
    expect(unplannedAt()).toContain(true);
  });

  story('does not wait for a dead host, which catches up with the next change of any console', async (ann, stage) => {
    const bob = await adopted(stage);
    const log = await logOn(3, ann, stage);
    const { nodeId } = await ann.nodeOn(1);
    const start = async (desk: Desk, why: string) => {
      const sinceMs = Date.now();
      await desk.done(runChange(desk.calls, { kind: 'nodeStart', clusterId: desk.clusterId, nodeId }, { why }));
      return Date.now() - sinceMs;
    };
    stage.powerOff(3);
    await ann.reopen();
    expect(await start(ann, 'missed')).toBeLessThan(500);
    ann.close();
    stage.powerOn(3);
    await bob.reopen();
    await othersAt(bob);
    expect(log.read()).not.toContain('missed');
    await start(bob, 'later');
    expect(log.read()).toContain('missed');
  });

  story("is copied to a replacement node's host, and removed with the cluster", async (ann, stage) => {
    const { nodeId } = await ann.nodeOn(1);
    const change = { kind: 'replace', clusterId: ann.clusterId, nodeId, hostId: ann.hostId(4), ...usual } as const;
    await ann.done(ann.changeMembers(change, 'node-1'));
    expect((await logOn(4, ann, stage)).read()).toContain('clusterCreate');
    await ann.done(ann.destroy());
    await sleep(5000);
    for (const number of [1, 2, 3, 4]) expect(stage.host(number).files.find(stage.place.roots[0] ?? '')).toEqual([]);
  });

  story('shows no forged or damaged entry as signed, and stays within its size limit', async (ann, stage) => {
    const log = await logOn(1, ann, stage);
    const real = JSON.parse(log.read().split('\n').at(-1) ?? '') as { signature: object };
    const forged = [
      { ...real, operationId: 'o-altered1', kind: 'altered' },
      { ...real, version: 99, result: 'failed', signature: undefined },
      { ...real, operationId: 'o-stripped', kind: 'stripped', signature: 'signed' },
      { ...real, operationId: 'o-otherca1', kind: 'otherCa', signature: { ...real.signature, authority: 'AA' } },
      { ...real, operationId: 'o-nodate01', kind: 'noDate', startedAtUnixMs: 1e300, signature: undefined },
      { ...real, operationId: 'o-cluster1', kind: 'elsewhere', clusterId: 'c-00000000', signature: undefined },
    ].map((one) => JSON.stringify(one));
    log.write([...forged, 'null', '{"torn', 'x'.repeat(MAX_AUDIT_LOG_BYTES)].join('\n'));
    const bob = await adopted(stage);
    const shown = [CREATED, 'otherCa succeeded unverified', 'stripped succeeded unsigned'];
    expect((await othersAt(bob)).toSorted()).toEqual(shown);
    await bob.done(bob.act('nodeStop', 3));
    expect(log.read().length).toBeLessThan(10_000);
    expect(log.read()).toContain('nodeStop');
  });

  story('stays signed on every console after a CA replacement, whose entry names the new CA', async (ann, stage) => {
    const passphrase = 'a simulated passphrase';
    const bob = await adopted(stage);
    const exportKeys = () => ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
    await bob.calls.clusters.importKeys({ sealed: (await exportKeys()).sealed, passphrase });
    await bob.done(bob.act('nodeStart', 3));
    await ann.done(ann.rotate({ authority: true }));
    await ann.done(ann.rotate({ finish: true }));
    const [finish] = await ann.calls.audit.list({ limit: 1 });
    const { authority } = await exportKeys();
    await bob.adopt(authority);
    expect(finish).toMatchObject({ title: 'Finish the CA replacement of main', outcome: saying(authority) });
    for (const desk of [ann, bob, await adopted(stage)]) {
      const entries = await desk.calls.audit.list({ limit: 100 });
      const changes = entries.filter(({ kind }) => /^(clusterCreate|nodeStart|certificatesRotate)$/.test(kind));
      expect(changes.map(({ signature }) => signature)).toEqual(['signed', 'signed', 'signed', 'signed']);
    }
  });

  story(
    'gets no signature from a new CA for a forged entry, or for one that the old CA signs later',
    async (ann, stage) => {
      const log = await logOn(1, ann, stage);
      const { signature, ...real } = JSON.parse(log.read().split('\n').at(-1) ?? '') as { signature: object };
      const add = (entry: object) => log.write(`${log.read()}\n${JSON.stringify(entry)}`);
      const { tls } = await ann.calls.clusters.access({ clusterId: ann.clusterId });
      const read = (end: string) => readFileSync(tls!.ca.replace(/pem$/, end), 'utf8');
      const leaked = { certificate: read('pem'), key: read('key') };
      add({ ...real, operationId: 'o-otherca1', kind: 'otherCa', signature: { ...signature, authority: 'AA' } });
      add({ ...real, operationId: 'o-stripped', kind: 'stripped' });
      await ann.done(ann.rotate({ authority: true, finish: true }));
      const late = { ...real, operationId: 'o-leaked01', kind: 'leaked' };
      add({ ...late, signature: caSignatureOf(late, leaked) });
      const forged = ['leaked succeeded unverified', 'otherCa succeeded unverified', 'stripped succeeded unsigned'];
      expect((await othersAt(ann)).toSorted()).toEqual(forged);
      const genuine = ['certificatesRotate succeeded signed', CREATED];
      expect((await othersAt(await adopted(stage))).toSorted()).toEqual([...genuine, ...forged]);
    },
  );

  story(
    'stays signed if a CA replacement fails after its pause and is abandoned for the old CA',
    async (ann, stage) => {
      await ann.done(ann.rotate({ authority: true }));
      stage.refuseSsh([3]);
      await ann.reopen();
      expect(await ann.failure(ann.rotate({ finish: true }))).toMatchObject({ message: saying('would be cut off') });
      stage.refuseSsh([]);
      await ann.reopen();
      await ann.done(ann.run({ kind: 'abandon', clusterId: ann.clusterId }, { kind: 'lockout' }));
      await ann.done(ann.apply());
      for (const desk of [ann, await adopted(stage)]) expect(await rotationsAt(desk)).toEqual(['signed', 'signed']);
    },
  );

  story('stays signed if a CA replacement is interrupted and then abandoned for the new CA', async (ann, stage) => {
    await ann.done(ann.rotate({ authority: true }));
    await ann.killedBefore('Enter the phase forgetOld', ann.rotate({ finish: true }));
    await ann.done(ann.run({ kind: 'abandon', clusterId: ann.clusterId }, { kind: 'lockout' }));
    await ann.done(ann.apply());
    for (const desk of [ann, await adopted(stage)]) expect(await rotationsAt(desk)).toEqual(['signed', 'signed']);
  });

  story("stays signed on a standby that follows its source's CA replacement", async (ann) => {
    await createStandby(ann, [4]);
    await ann.done(ann.rotate({ authority: true, finish: true }));
    const entries = await ann.calls.audit.list({ limit: 100, cluster: STANDBY });
    expect(entries.length).toBeGreaterThan(1);
    expect(new Set(entries.map(({ signature }) => signature))).toEqual(new Set(['signed']));
  });
});
