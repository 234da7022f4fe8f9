/** A new console restores a cluster under its own name, and the original returns. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import { acceptsWrites, type Etcdctl, etcdctlOf, WAIT_MS } from './source.ts';

const RESTORE = 'synod cluster restore orders.backup --name orders --hosts db4';

describe.runIf(hasEtcdctl)('restoring a cluster under its old name from a new console', { timeout: 300_000 }, () => {
  const site = new Site(['db1', 'db4']);
  let firstState = '';
  let original: Etcdctl;

  beforeAll(async () => {
    await site.openPlain();
    firstState = site.stateDir;
    await site.succeeds('synod cluster create orders --hosts db1');
    await site.succeeds('synod cluster backup orders --to orders.backup');
    await site.succeeds(
      'echo a long passphrase | synod cluster export-keys orders --out orders.keys --passphrase-stdin',
    );
    original = await etcdctlOf(site, 'orders');
    await site.openNewConsole();
    await site.addHosts(['db4']);
  }, 300_000);

  afterAll(() => site.close());

  it('is refused while the original cluster responds, even without the CA key', async () => {
    const { code, said } = await site.run(`${RESTORE} --confirm orders`);
    expect([code, said]).toEqual([1, expect.stringContaining('is not lost')]);
  });

  it("needs confirmation, and blocks the original cluster's writes when it returns, even after another restore", async () => {
    const onFirst = (words: string) => site.succeeds(`synod --state ${firstState} ${words}`);
    await onFirst('node stop node-1 --yes');
    await site.succeeds('echo a long passphrase | synod cluster import-keys orders.keys --passphrase-stdin');
    expect((await site.run(RESTORE)).code).toBe(2);
    const { code, said } = await site.run(`${RESTORE} --confirm orders`);
    expect([code, said]).toEqual([0, expect.stringMatching(/orders\s+freezes\s+it/)]);
    await site.succeeds('synod cluster restore orders.backup --into orders --confirm orders');
    await onFirst('node start node-1');
    await until('the freeze', async () => /Frozen by a standby/.exec(await onFirst('status orders')), WAIT_MS);
    expect([await acceptsWrites(original), await acceptsWrites(await etcdctlOf(site, 'orders'))]).toEqual([
      false,
      true,
    ]);
  });
});

if (!hasEtcdctl) it('skipped: needs etcdctl', ({ skip }) => skip());
