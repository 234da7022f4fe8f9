/**
 * Each bad input is refused with its cause and a next step, has no side effects, and works once it is corrected. The
 * hosts are real SSH servers.
 * Cases that need no real host are in test/system/simulation/core/stories/provision-refusals.ts.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { HostView, NewHost } from '../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { labUp } from '../../../electron/engine/hosts/lab/lab.ts';
import type { LabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { generateSshKeyPair } from '../../../electron/engine/hosts/ssh/keys/key-pair.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { failedChecks } from '../../fixtures/measured.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';

const isRoot = process.getuid?.() === 0;

describe.skipIf(process.platform !== 'linux')('adding hosts and creating a cluster', { timeout: 180_000 }, () => {
  const stateDir = makeStateDir();
  const dist = join(stateDir, 'dist');
  let resources: EngineResources;
  let under: EngineUnderTest;
  let lab: LabState;
  const ports = { peerPort: 17_380, clientPort: 17_379 };

  beforeAll(async () => {
    resources = withSmallRuntime(await buildResources(dist), dist);
    const script = resources.labServerPath ?? '';
    lab = await labUp({ root: join(stateDir, 'lab'), hosts: 3, server: { execPath: process.execPath, script } });
    under = await startEngine(stateDir, resources, slowTimeouts);
  });
  afterAll(async () => {
    await under.engine.close();
    await cleanUp(stateDir);
  });

  const labHost = (at: number) => {
    const host = lab.hosts[at];
    if (!host) throw new Error(`the lab has no host ${at}`);
    return host;
  };
  const addressOf = (at: number, changed: Partial<NewHost> = {}): NewHost => ({
    name: `op-${at + 1}`,
    address: labHost(at).address,
    port: labHost(at).sshPort,
    user: lab.user,
    auth: { kind: 'key', path: lab.clientKeyPath },
    ...changed,
  });
  const hosts = new Map<number, HostView>();
  const hostOf = (at: number): HostView => {
    const host = hosts.get(at);
    if (!host) throw new Error(`host ${at} was not added`);
    return host;
  };
  const trust = (host: HostView) =>
    under.client.hosts.trustKey({ hostId: host.hostId, fingerprint: host.reachability.offeredKey?.fingerprint ?? '' });
  const failureOf = async (promise: Promise<unknown>) => {
    const error = await promise.then(
      () => null,
      (reason: unknown) => reason as { code: string; data: { kind: string; message: string; nextStep: string } },
    );
    expect(error).toMatchObject({ code: 'FAILED' });
    expect(error?.data.nextStep).not.toBe('');
    return error?.data;
  };

  it('an unknown host key is trusted only when its exact fingerprint is confirmed', async () => {
    for (const at of [0, 1, 2]) {
      const added = await under.client.hosts.add(addressOf(at));
      expect(added.reachability.state).toBe('hostKeyUnknown');
      expect(added.reachability.offeredKey?.fingerprint).toBe(labHost(at).hostKeyFingerprint);
      const wrong = { hostId: added.hostId, fingerprint: `SHA256:${'A'.repeat(43)}` };
      expect((await failureOf(under.client.hosts.trustKey(wrong)))?.message).toMatch(/does not match the key/);
      const trusted = await trust(added);
      expect(trusted.reachability.state).toBe('reachable');
      expect(trusted.facts?.home).toBe(labHost(at).home);
      hosts.set(at, trusted);
    }
    const { items } = await under.client.hosts.check({ hostId: hostOf(0).hostId });
    expect(failedChecks(items)).toEqual([]);
    expect(items.map((item) => item.check)).toEqual(
      expect.arrayContaining(['reachable', 'architecture', 'free space', 'clock']),
    );
  });

  it('adding a host with the same SSH login twice is refused', async () => {
    const failure = await failureOf(under.client.hosts.add(addressOf(0, { name: 'again' })));
    expect(failure).toMatchObject({ kind: 'duplicateHost', message: expect.stringContaining('op-1') });
  });

  it('a wrong fingerprint is refused even if the host key is already trusted', async () => {
    const { hostId } = hostOf(0);
    const other = { hostId, fingerprint: labHost(1).hostKeyFingerprint };
    const rename = () => runChange(under.client, { kind: 'hostChange', ...other, name: 'renamed' });
    for (const call of [() => under.client.hosts.trustKey(other), rename])
      expect(await failureOf(call())).toMatchObject({
        kind: expect.stringMatching(/hostKeyMismatch|refused/),
        message: expect.stringContaining(
          `through ${labHost(0).hostKeyFingerprint}, and it does not have the key ${other.fingerprint}`,
        ),
      });
    const same = await under.client.hosts.trustKey({ hostId, fingerprint: labHost(0).hostKeyFingerprint });
    expect(same).toMatchObject({ name: 'op-1', reachability: { state: 'reachable' } });
  });

  it('an unreachable host can be added, but not used for a cluster', async () => {
    const dead = await under.client.hosts.add({ ...addressOf(0), name: 'dead', address: '127.0.0.77', port: 9 });
    expect(dead.reachability.state).toBe('unreachable');
    const { items } = await under.client.hosts.check({ hostId: dead.hostId });
    expect(items).toMatchObject([{ check: 'reachable', verdict: 'fail', nextStep: expect.any(String) }]);
    const hostIds = [hostOf(0).hostId, hostOf(1).hostId, dead.hostId];
    const failure = await failureOf(
      runChange(under.client, { kind: 'clusterCreate', name: 'orders', hostIds, ...ports }),
    );
    expect(failure?.message).toMatch(/dead cannot be used now: connection refused/);
    expect(readdirSync(labHost(0).home)).toEqual([]);
    await under.client.hosts.remove({ hostId: dead.hostId });
  });

  it('a wrong SSH key is reported as failed authentication, not as an unreachable host', async () => {
    const path = join(stateDir, 'stranger');
    writeFileSync(path, generateSshKeyPair().private, { mode: 0o600 });
    // Another way to write the address makes it another login.
    const address = `::ffff:${labHost(0).address}`;
    const added = await under.client.hosts.add(
      addressOf(0, { name: 'stranger', address, auth: { kind: 'key', path } }),
    );
    const trusted = await trust(added);
    expect(trusted.reachability).toMatchObject({
      state: 'authFailed',
      failure: { kind: 'authFailed', host: 'stranger' },
    });
    await under.client.hosts.remove({ hostId: added.hostId });
  });

  it('two host names that lead to the same machine are refused', async () => {
    const address = `::ffff:${labHost(0).address}`;
    const twin = await under.client.hosts.add(addressOf(0, { name: 'twin', address }));
    expect(twin.reachability.state).toBe('reachable');
    const hostIds = [hostOf(0).hostId, hostOf(1).hostId, twin.hostId];
    const plan = await previewChange(under.client, { kind: 'clusterCreate', name: 'orders', hostIds, ...ports });
    expect(plan.refusals).toEqual([expect.stringMatching(/op-1 and twin are the same machine/)]);
    const { items } = await under.client.hosts.check({ hostId: twin.hostId });
    expect(items.find((item) => item.check === 'machine identity')).toMatchObject({ verdict: 'fail' });
    await under.client.hosts.remove({ hostId: twin.hostId });
  });

  it('a port is refused while it is in use, and accepted once it is free', async () => {
    const server = createServer().listen(ports.peerPort, labHost(1).address);
    await once(server, 'listening');
    const hostIds = [0, 1, 2].map((at) => hostOf(at).hostId);
    const failure = await failureOf(
      runChange(under.client, { kind: 'clusterCreate', name: 'orders', hostIds, ...ports }),
    );
    expect(failure?.message).toMatch(/op-2: Another process is listening on port 17380/);
    server.close();
    await once(server, 'close');
    const plan = await previewChange(under.client, { kind: 'clusterCreate', name: 'orders', hostIds, ...ports });
    expect(plan.refusals).toEqual([]);
    expect(plan.puts).toHaveLength(12);
  });

  it('a ~/.synod with foreign files is refused, and no host is changed', async () => {
    const foreign = join(labHost(2).home, '.synod');
    mkdirSync(foreign);
    writeFileSync(join(foreign, 'diary.txt'), 'mine');
    const hostIds = [0, 1, 2].map((at) => hostOf(at).hostId);
    const request = { name: 'orders', hostIds, ...ports };
    expect(await failureOf(runChange(under.client, { kind: 'clusterCreate', ...request }))).toMatchObject({
      kind: 'refused',
      message: expect.stringMatching(/^op-3: .*diary\.txt/),
    });
    expect(readFileSync(join(foreign, 'diary.txt'), 'utf8')).toBe('mine');
    expect(existsSync(join(labHost(0).home, '.synod'))).toBe(false);
    expect((await under.client.fleet.get()).clusters).toEqual([]);
    rmSync(foreign, { recursive: true });
    expect((await previewChange(under.client, { kind: 'clusterCreate', ...request })).refusals).toEqual([]);
  });

  it.skipIf(!isRoot)(
    'a home directory on a full, read-only or noexec file system is refused with the cause (needs root: mount)',
    async () => {
      const { home } = labHost(1);
      const hostIds = [0, 1, 2].map((at) => hostOf(at).hostId);
      const refusal = async () =>
        (await previewChange(under.client, { kind: 'clusterCreate', name: 'full', hostIds, ...ports })).refusals;
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', home]);
      try {
        expect(await refusal()).toEqual([expect.stringMatching(/op-2: \S+ has 6\d MiB free/)]);
        execFileSync('mount', ['-o', 'remount,ro,size=2g', home]);
        expect(await refusal()).toEqual([
          expect.stringMatching(/op-2: \w+ cannot write to/),
          expect.stringMatching(/op-2: .* mounted read-only/),
        ]);
        execFileSync('mount', ['-o', 'remount,rw,noexec,size=2g', home]);
        expect(await refusal()).toEqual([expect.stringMatching(/op-2: Programs cannot be run/)]);
        // A check of the host says the same, and a plan warns of what only the check fails.
        const { items } = await under.client.hosts.check({ hostId: hostOf(1).hostId });
        const said = (check: string) => {
          const item = items.find((one) => one.check === check && one.verdict === 'fail');
          return `op-2: ${item?.found}. ${item?.nextStep}`;
        };
        expect(await refusal()).toEqual([said('home folder')]);
        execFileSync('mount', ['-o', 'remount,exec', home]);
        const { warnings } = await previewChange(under.client, {
          kind: 'clusterCreate',
          name: 'full',
          hostIds,
          ...ports,
        });
        expect(warnings).toContain(said('file system'));
      } finally {
        execFileSync('umount', [home]);
      }
      expect(await refusal()).toEqual([]);
    },
  );

  it('a changed host key fails the host check, and cannot simply be confirmed', async () => {
    const known = join(stateDir, 'known_hosts');
    const other = generateSshKeyPair().public;
    const before = readFileSync(known, 'utf8');
    writeFileSync(known, before.replace(labHost(2).hostPublicKey, other.split(' ').slice(0, 2).join(' ')));
    await under.engine.close();
    under = await startEngine(stateDir, resources);
    const { host, items } = await under.client.hosts.check({ hostId: hostOf(2).hostId });
    expect(host.reachability.state).toBe('hostKeyChanged');
    expect(items.at(-1)).toMatchObject({ check: 'host key', verdict: 'fail' });
    expect((await failureOf(trust(host)))?.kind).toBe('noOfferedKey');
    writeFileSync(known, before);
    const again = await under.client.hosts.check({ hostId: hostOf(2).hostId });
    expect(again.host.reachability.state).toBe('reachable');
  });
});
