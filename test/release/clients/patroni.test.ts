/**
 * Patroni, which speaks nothing but etcd's gateway, on a cluster with its certificates: it bootstraps PostgreSQL with a replica, keeps the
 * leader while Synod's own is killed, and switches over. It goes on with the same files after a restore in place,
 * a renewal after expiry, and a recovery.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { until } from '../../fixtures/until.ts';
import { documented } from './client-site.ts';
import { createManagedCluster, type ManagedCluster } from './managed-cluster.ts';
import { missing, startPatroni } from '../../fixtures/clients/patroni.ts';

const run = promisify(execFile);

interface Shown {
  readonly Member: string;
  readonly Role: string;
  readonly State: string;
}

describe.runIf(missing === null)('Patroni', { timeout: 400_000 }, () => {
  const dir = mkdtempSync(join(tmpdir(), 'synod-patroni-'));
  let stop: (() => Promise<unknown>) | undefined;
  let cluster: ManagedCluster;
  let endpoints: string[];
  let restPorts: number[];

  beforeAll(async () => {
    cluster = await createManagedCluster();
    endpoints = await cluster.endpoints();
    ({ stop, restPorts } = await startPatroni(dir, {
      files: cluster.files,
      storeOf: () => parse(documented('Patroni', endpoints)) as object,
    }));
  }, 120_000);

  afterAll(async () => {
    await stop?.();
    await cluster?.close();
    rmSync(dir, { recursive: true, force: true });
  }, 60_000);

  const ctl = async (...args: string[]) =>
    (await run('patronictl', ['-c', join(dir, 'pg1.json'), ...args], { cwd: dir })).stdout;
  const shown = async () => JSON.parse(await ctl('list', '-f', 'json')) as Shown[];
  const leaderOf = (members: readonly Shown[]) => members.find(({ Role }) => Role === 'Leader')?.Member;
  /** As a load balancer asks. Waits use it first, because each patronictl costs a second. */
  const membersAt = async (path: 'primary' | 'replica') => {
    const answers = await Promise.all(
      restPorts.map((port) => fetch(`http://127.0.0.1:${port}/${path}`, { method: 'OPTIONS' })),
    );
    return ['pg1', 'pg2'].filter((_, at) => answers[at]?.ok);
  };
  const bothServe = async () => (await membersAt('replica')).length === 1 && (await membersAt('primary')).length === 1;

  it('bootstraps PostgreSQL with a replica', async () => {
    const members = await until(
      'a leader and a replica',
      async () => {
        if (!(await bothServe())) return false;
        const all = await shown();
        return all.length === 2 && all.every(({ State }) => State === 'running' || State === 'streaming') && all;
      },
      300_000,
    );
    expect(members.map(({ Role }) => Role).toSorted()).toEqual(['Leader', 'Replica']);
  });

  it("keeps its primary when Synod's leader is killed, and can then switch over", async () => {
    const before = leaderOf(await shown());
    await cluster.killLeader();
    // Longer than the lease of Patroni's leader.
    for (const endMs = performance.now() + 22_000; performance.now() < endMs;) {
      await pause(1000);
      expect(await membersAt('primary')).toEqual([before]);
    }
    expect(leaderOf(await shown())).toBe(before);
    await cluster.heal();
    const next = before === 'pg1' ? 'pg2' : 'pg1';
    await ctl('switchover', 'orders', '--leader', before ?? '', '--candidate', next, '--force');
    await until('the switchover', async () => (await bothServe()) && leaderOf(await shown()) === next, 120_000);
  });

  /** Puts a word into the shared configuration, and waits until both members have saved it. */
  async function isTagged(tag: string): Promise<void> {
    await until('an edit', () => ctl('edit-config', '--force', '-s', `tag=${tag}`), 120_000);
    await until(
      'a leader and a replica that have read it',
      async () => {
        const haveRead = ['pg1', 'pg2'].every((name) =>
          readFileSync(join(dir, name, 'data/patroni.dynamic.json'), 'utf8').includes(tag),
        );
        if (!haveRead || !(await bothServe())) return false;
        const all = await shown();
        const roles = all.map(({ Role }) => Role).toSorted();
        return (
          roles.join() === 'Leader,Replica' && all.every(({ State }) => State === 'running' || State === 'streaming')
        );
      },
      120_000,
    );
  }

  it('gets its configuration back when the Synod cluster is restored from a backup, and keeps running', async () => {
    await isTagged('backed_up');
    await cluster.backUp();
    await ctl('edit-config', '--force', '-s', 'maximum_lag_on_failover=4711');
    await cluster.restore();
    const restored = await until('the configuration', () => ctl('show-config'), 120_000);
    expect(restored).toContain('backed_up');
    expect(restored).not.toContain('4711');
    await isTagged('restored');
  });

  it("keeps running after the nodes' expired certificates are renewed", async () => {
    await cluster.expire();
    const logOf = (name: string) => readFileSync(join(dir, `${name}.log`), 'utf8');
    await until('its complaint', () => logOf('pg1').includes('certificate verify failed'), 120_000);
    await cluster.renew();
    expect(await until('the configuration', () => ctl('show-config'), 120_000)).toContain('restored');
    await isTagged('renewed');
  });

  it("keeps running after Synod's disaster recovery from the loss of two of three hosts", async () => {
    await cluster.loseMajorityAndRecover();
    expect(await until('the configuration', () => ctl('show-config'), 120_000)).toContain('renewed');
    await isTagged('recovered');
  });
});

if (missing !== null) it(`skipped: ${missing}`, ({ skip }) => skip(missing ?? ''));
