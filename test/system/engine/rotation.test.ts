/**
 * A cluster's certificates and CA are replaced under write load, also when the engine is killed midway. No acknowledged
 * write is lost, writes never pause for a second, and the clients' history is linearizable. Then they are replaced when
 * expired, without a quorum, with hosts down, and from a computer whose clock is wrong.
 * Other cases are in test/system/simulation/core/stories/rotation.ts.
 */
import { X509Certificate } from 'node:crypto';
import { existsSync, globSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DemoCluster } from '../../../electron/cli/demo/endpoints.ts';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { Accepted } from '../../../electron/contract/changes/risks.ts';
import type { CertificateRotationRequest } from '../../../electron/contract/model/certificates.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { expectShortGap } from '../../fixtures/measured.ts';
import { until } from '../../fixtures/until.ts';
import { accepting, LOCKOUT } from '../../fixtures/engine/changes.ts';
import { admitted, copyClientFiles, swapped } from '../../fixtures/engine/client-files.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { expireCertificates } from '../../fixtures/engine/expired.ts';
import { killAtStep } from '../../fixtures/engine/kill-engine.ts';
import { LabAddresses } from '../../fixtures/engine/lab-addresses.ts';
import { printed } from '../../fixtures/engine/printed.ts';
import { whileJudged, whileWriting } from './under-load.ts';

const ALL = [true, true, true];
const NONE = [false, false, false];

describe.skipIf(process.platform !== 'linux')('replacing certificates', { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  let resources: EngineResources;
  let under: EngineUnderTest;
  let clusterId = '';
  const name = 'orders';
  const addresses = new LabAddresses(stateDir);
  const sshPorts = new Map<string, { address: string; port: number }>();

  beforeAll(async () => {
    const dist = join(stateDir, 'dist');
    resources = withSmallRuntime(await buildResources(dist), dist);
    under = await startEngine(stateDir, resources, slowTimeouts);
    const { client } = under;
    await succeeded(client, (await client.lab.up({ hosts: 3 })).operationId);
    const { hosts } = await client.fleet.get();
    // This process serves SSH for two hosts, so that they can lose their power.
    for (const { hostId, name: host, address } of hosts.slice(1)) {
      sshPorts.set(host, await addresses.answersAt(host, address));
      await runChange(client, { kind: 'hostChange', hostId, ...sshPorts.get(host) });
    }
    const hostIds = hosts.map(({ hostId }) => hostId);
    const created = await runChange(client, { kind: 'clusterCreate', name, hostIds, peerPort: null, clientPort: null });
    clusterId = (await succeeded(client, created.operationId)).clusterId ?? '';
  });
  afterAll(async () => {
    await under.engine.close();
    addresses.close();
    await cleanUp(stateDir);
  });

  const keysDir = () => join(stateDir, 'clusters', clusterId);
  const rotate = async (order: Partial<CertificateRotationRequest>, ...risks: Accepted['risks']) => {
    const request = { kind: 'certificatesRotate', clusterId, authority: false, ...order } as const;
    return (await runChange(under.client, request, { ...accepting(...risks), why: 'a test' })).operationId;
  };
  const view = async () => {
    const [cluster] = (await under.client.fleet.get()).clusters;
    if (cluster === undefined) throw new Error('there is no cluster');
    return cluster;
  };
  const whole = () => snapshotWhere(under.client, ({ clusters: [one] }) => one?.health.level === 'ok');
  const pids = async () => (await whole()).clusters[0]?.nodes.map(({ sample }) => sample?.pid);
  const expire = async (upTo: 'nodes' | 'clients' | 'authority') => {
    const homes = (await under.client.lab.status()).hosts.map(({ home }) => home);
    await expireCertificates({ stateDir, cluster: await view(), homes }, upTo);
    const hasLoaded = async () =>
      (await view()).nodes.every(({ sample }) => (sample?.certificates?.expireAtUnixMs ?? Infinity) < Date.now());
    await until('nodes with expired certificates', hasLoaded);
  };
  const powerOn = async (host: string) => {
    const { address = '', port = 0 } = sshPorts.get(host) ?? {};
    await addresses.answersAt(host, address, { port });
    // A new engine does not wait for its next attempt to connect.
    await under.engine.close();
    under = await startEngine(stateDir, resources);
  };
  /** What each host has at a place of its node's folder. */
  const onHosts = async (file: string) =>
    (await under.client.lab.status()).hosts.map(({ home }) => {
      const nodes = join(home, '.synod/nodes');
      return readFileSync(join(nodes, readdirSync(nodes)[0] ?? '', file), 'utf8');
    });
  const serialOf = (text: string) => new X509Certificate(text).serialNumber;

  /** Clients with the files of now write during the work, and read everything from every node after it. */
  const underLoad = async (work: () => Promise<void>) => {
    const demo = await DemoCluster.connect(under.client);
    const { acknowledged, gapMs } = await whileJudged(demo, () => whileWriting(demo.nodes, work));
    expect(await demo.lost(acknowledged, 20_000)).toEqual([]);
    demo.close();
    expectShortGap(gapMs);
  };

  /** A file in place of the folder keeps the hosts from writing theirs. */
  const withTwoHostsUnwritable = async <T>(work: () => Promise<T>) => {
    const homes = (await under.client.lab.status()).hosts.slice(1).map(({ home }) => home);
    const folders = homes.flatMap((home) => globSync(join(home, '.synod/nodes/*/tls')));
    for (const path of folders) {
      renameSync(path, `${path}.aside`);
      writeFileSync(path, '');
    }
    const result = await work();
    for (const path of folders) {
      rmSync(path);
      renameSync(`${path}.aside`, path);
    }
    return result;
  };

  const filesNow = () => copyClientFiles(under.client, clusterId);

  it("gives every node new certificates without a restart, and leaves the clients' files and an unapplied settings change alone", async () => {
    const before = { files: await filesNow(), peers: await onHosts('tls/peer.pem'), pids: await pids() };
    const { heartbeatMs, electionTimeoutMs } = await view();
    await under.client.clusters.configure({ clusterId, heartbeatMs: 60, electionTimeoutMs: 400 });
    await underLoad(async () => {
      await succeeded(under.client, await rotate({}));
    });
    expect({ files: await filesNow(), pids: await pids() }).toEqual({ files: before.files, pids: before.pids });
    for (const old of before.peers) expect((await onHosts('tls/peer.pem')).map(serialOf)).not.toContain(serialOf(old));
    expect(readdirSync(keysDir()).filter((file) => /^(next|rotation.json)$/.test(file))).toEqual([]);
    await under.client.clusters.configure({ clusterId, heartbeatMs, electionTimeoutMs });
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
      refusals: [],
    });
    await succeeded(under.client, await rotate({ clients: true }));
    expect(serialOf((await filesNow()).cert)).not.toBe(serialOf(before.files.cert));
    expect(await admitted(before.files)).toEqual(ALL);
    expect(await under.client.audit.list({ limit: 1 })).toMatchObject([{ kind: 'certificatesRotate', why: 'a test' }]);
  });

  it('replaces the CA despite lost hosts, a certificate renewal and a killed console, and refuses old clients only at the end', async () => {
    const [old, before] = [await filesNow(), await pids()];
    const few = await withTwoHostsUnwritable(async () => ended(under.client, await rotate({ authority: true })));
    expect(few.failure?.message).toContain('Only 1 of 3 nodes trust the new CA');
    expect(printed(few.failure)).toContain('rotate-certificates orders --authority');
    expect((await filesNow()).cert).toBe(old.cert);
    await underLoad(async () => {
      const held = await succeeded(under.client, await rotate({ authority: true }));
      expect(held.outcome).toContain('Distribute the new files to clients now');
      expect(printed(held)).toContain('synod cluster rotate-certificates orders --finish');
    });
    expect([await admitted(old), await admitted(await filesNow())]).toEqual([ALL, ALL]);
    const plan = await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId });
    expect(plan).toMatchObject({ changes: 0, warnings: [expect.stringContaining('is not finished')] });
    expect(printed(plan)).toContain('synod cluster rotate-certificates');

    // As from cron: a renewal must not end the pause.
    await succeeded(under.client, await rotate({}));
    expect((await view()).keys?.replacement).toBe('paused');
    await expect(rotate({ finish: true })).rejects.toMatchObject({ data: { kind: 'notAgreed' } });
    expect([await admitted(old), await admitted(await filesNow())]).toEqual([ALL, ALL]);

    const moved = await filesNow();
    const lost = await withTwoHostsUnwritable(async () => ended(under.client, await rotate({ finish: true }, LOCKOUT)));
    expect(lost.failure?.message).toContain('Only 1 of 3 nodes have certificates from the new CA');
    expect((await onHosts('tls/ca.pem')).map((text) => text.match(/BEGIN/g)?.length)).toEqual([2, 2, 2]);
    expect(await admitted(await filesNow())).toEqual(ALL);

    await underLoad(async () => {
      await under.engine.close();
      await killAtStep({ stateDir, resources, work: ['rotate', name] }, 'New certificates: Load');
      under = await startEngine(stateDir, resources);
      await succeeded(under.client, await rotate({ finish: true }, LOCKOUT));
    });
    expect(existsSync(join(keysDir(), 'next'))).toBe(false);
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
      warnings: [],
    });
    const now = await filesNow();
    expect(serialOf(now.cert)).toBe(serialOf(moved.cert));
    expect(now.ca.match(/BEGIN/g)).toHaveLength(1);
    expect(serialOf(now.ca)).not.toBe(serialOf(old.ca));
    expect(await admitted({ ...now, cert: old.cert, key: old.key })).toEqual(NONE);
    expect(await admitted(old)).toEqual(NONE);
    expect(await onHosts('tls/ca.pem')).toEqual([now.ca, now.ca, now.ca]);
    expect(await pids()).toEqual(before);
  });

  it('changes nothing if clock skew would make the new certificates invalid', async () => {
    const before = await onHosts('tls/peer.pem');
    await under.engine.close();
    under = await startEngine(stateDir, resources, { clock: () => Date.now() + 3 * 86_400_000 });
    const { failure } = await ended(under.client, await rotate({}));
    expect(failure).toMatchObject({ kind: 'wrongClock', message: expect.stringContaining('host-1 is 3 d behind') });
    expect(await onHosts('tls/peer.pem')).toEqual(before);
    expect(existsSync(join(keysDir(), 'rotation.json'))).toBe(false);
    await under.engine.close();
    under = await startEngine(stateDir, resources);
  });

  it('renews expired certificates with two of three hosts down, and on each host that returns', async () => {
    const files = await filesNow();
    await until('a write', () => swapped(files, 'a', 'kept'));
    await expire('nodes');
    expect(await admitted(files)).toEqual(NONE);
    // No certificate is valid, so this goes through SSH.
    const backup = { clusterId, path: join(stateDir, 'expired.backup'), force: false, why: null };
    await succeeded(under.client, (await under.client.backups.take(backup)).operationId);
    for (const host of sshPorts.keys()) await addresses.cutPower(host);
    const alone = await succeeded(under.client, await rotate({}));
    expect(alone.outcome).toMatch(/node-2 was skipped.*does not appear to have a quorum/s);
    expect(await admitted(files)).toEqual([true, false, false]);
    await powerOn('host-2');
    await succeeded(under.client, await rotate({}));
    expect(await until('a write', () => swapped(files, 'a', 'kept'))).toBe('kept');
    expect((await view()).unfinished).toEqual([expect.stringContaining('skipped node-3.')]);
    await powerOn('host-3');
    await succeeded(under.client, (await runChange(under.client, { kind: 'clusterApply', cluster: name })).operationId);
    expect([await filesNow(), await admitted(files), (await view()).unfinished]).toEqual([files, ALL, []]);
  });

  it('also replaces the CA if it has expired, without being asked to', async () => {
    await expire('authority');
    const { outcome } = await succeeded(under.client, await rotate({}));
    expect(outcome).toContain('Its CA was no longer valid');
    expect(await until('a write', async () => swapped(await filesNow(), 'a', 'last'))).toBe('kept');
    await whole();
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
      warnings: [],
    });
  });
});
