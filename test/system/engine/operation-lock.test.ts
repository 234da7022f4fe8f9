/**
 * Two real engines compete to change one cluster: simultaneously, after one is killed, and after one is suspended.
 * Other cases are in test/system/simulation/core/stories/adoption.ts.
 */
import { readdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { parseOperationLockOwner } from '../../../electron/engine/changes/sharing/record/lock-file.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { until } from '../../fixtures/until.ts';
import { destroyCluster } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  ended,
  snapshotWhere,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { killAtStep, pauseAtStep } from '../../fixtures/engine/kill-engine.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';

const ports = { peerPort: 17_680, clientPort: 17_679 };
/** Short, so that an owner's death need not be waited for long; long enough to be renewed in time on a busy computer. */
const lockSeconds = 12;

describe.skipIf(process.platform !== 'linux')('the lock for changing a cluster', { timeout: 240_000 }, () => {
  const consoles = new Consoles();
  const passphrase = 'correct horse battery staple';
  let resources: EngineResources;
  let first: Console;
  let second: Console;
  let clusterId = '';

  beforeAll(async () => {
    process.env['SYNOD_TEST_LOCK_SECONDS'] = String(lockSeconds);
    resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, 3);
    first = await consoles.start(resources, ['a-1', 'a-2', 'a-3'], { lockSeconds });
    const hostIds = first.hosts.map((host) => host.hostId);
    const created = await runChange(first.client, { kind: 'clusterCreate', name: 'orders', hostIds, ...ports });
    await succeeded(first.client, created.operationId);
    clusterId = created.clusterId;
    second = await consoles.start(resources, ['b-1', 'b-2', 'b-3'], { lockSeconds });
    await adoptAt(second);
  }, 180_000);
  afterAll(async () => {
    delete process.env['SYNOD_TEST_LOCK_SECONDS'];
    await consoles.down();
  });

  const adoptAt = async ({ client, hosts }: Console) => {
    const request = { hostIds: hosts.map(({ hostId }) => hostId), cluster: null, authority: null };
    const { digest } = await client.clusters.previewAdoption(request);
    return client.clusters.adopt({ ...request, digest });
  };
  const restart = async ({ client }: Console) =>
    ended(client, (await runChange(client, { kind: 'clusterRestart', clusterId })).operationId);
  const locks = () => consoles.filesAt('locks', `${clusterId}.json`);
  const records = () => consoles.filesAt('clusters', `${clusterId}.json`);
  /** Commands that could change a host. */
  const changesOf = async ({ client }: Console, operationId: string) => {
    const entries = await client.audit.list({ limit: 20 });
    const commands = entries.find((entry) => entry.operationId === operationId)?.commands ?? [];
    return commands.map(({ command }) => command).filter((command) => !/^(read the lock|take|release)/.test(command));
  };

  it('is not needed to write a key over SSH from a console without the CA key', async () => {
    await snapshotWhere(second.client, ({ clusters }) => clusters[0]?.health.level === 'ok');
    const asked = { clusterId, key: 'through-ssh', why: null };
    await second.client.keys.put({ ...asked, value: btoa('written'), seenRevision: 0 });
    const read = await first.client.keys.get({ ...asked, asKnownBy: null, revision: null, valueBytesUpTo: 100 });
    expect(read.found?.value).toBe(btoa('written'));
  });

  it('goes to one of two consoles that start at once, and the other changes nothing', async () => {
    const { sealed } = await first.client.clusters.exportKeys({ clusterId, passphrase });
    await second.client.clusters.importKeys({ sealed, passphrase });
    const before = records();
    const both = await Promise.all([first, second].map(async (one) => ({ one, operation: await restart(one) })));
    const won = both.filter(({ operation }) => operation.state === 'succeeded');
    const lost = both.filter(({ operation }) => operation.state === 'failed');
    expect([won.length, lost.length], JSON.stringify(both.map(({ operation }) => operation.failure))).toEqual([1, 1]);
    const [winner, loser] = [won[0]?.operation, lost[0]?.operation];
    expect(loser?.failure).toMatchObject({ kind: 'lockedByOther', host: expect.stringMatching(/^[ab]-1$/) });
    expect(loser?.failure?.message).toContain(`"Restart orders", ${winner?.operationId}, since 20`);
    expect(loser?.failure?.nextStep).toMatch(/within \d+ s/);
    expect(await changesOf(lost[0]?.one as Console, loser?.operationId ?? '')).toEqual([]);
    const [record, ...others] = records();
    expect(others).toEqual([record, record]);
    expect(record).not.toBe(before[0]);
    expect(record).toContain(winner?.operationId);
    expect(locks()).toEqual([null, null, null]);
  });

  it('stays on the hosts when its owner is killed', async () => {
    await consoles.close(first.stateDir);
    await killAtStep({ stateDir: first.stateDir, resources, work: ['restart', 'orders'] }, 'Catch up');
    const owners = locks().map((text) => parseOperationLockOwner(text ?? ''));
    expect(owners).toEqual(owners.map(() => expect.objectContaining({ title: 'Restart orders' })));
    expect((await adoptAt(second)).lastOperation).toMatchObject({ title: 'Restart orders', result: 'inProgress' });
  });

  it('is taken over from a suspended owner, whose operation fails when it resumes', async () => {
    const asleep = await pauseAtStep({ stateDir: first.stateDir, resources, work: ['restart', 'orders'] }, 'Catch up');
    const takeOver = async () => {
      const restarted = async () => {
        const { operationId } = await runChange(second.client, { kind: 'clusterRestart', clusterId });
        await succeeded(second.client, operationId);
        return true;
      };
      await until('the other restarts', restarted, 60_000);
      return asleep.wake();
    };
    const said = await takeOver().finally(() => asleep.kill());
    expect(said).toMatch(/^ended failed .*"kind":"lockLost"/);
    expect(said).toContain('another operation took it');
    expect(new Set(records()).size).toBe(1);
    expect(locks()).toEqual([null, null, null]);
  });

  it('leaves no file on the hosts when the second console destroys the cluster', async () => {
    await succeeded(second.client, (await destroyCluster(second.client, { clusterId, name: 'orders' })).operationId);
    for (const { home } of consoles.lab.hosts) expect(readdirSync(home)).not.toContain('.synod');
  });
});
