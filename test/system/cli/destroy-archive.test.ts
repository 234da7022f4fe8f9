/** `cluster destroy` deletes no write that the archive lacks, unless the operator accepts that. */
import { globSync, mkdirSync, mkdtempSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { scheduledBackupsSchema } from '../../../electron/contract/model/scheduled-backups.ts';
import { commandsIn } from '../../fixtures/cli/synod.ts';

vi.setConfig({ testTimeout: 300_000, hookTimeout: 120_000 });

const folder = mkdtempSync(join(tmpdir(), 'sy-destroy-'));
const commands = commandsIn(folder);

/** Returns the result as text. */
async function synod(line: string, exitCode = 0): Promise<string> {
  const { code, result, said } = await commands.run(...line.split(' '));
  expect(code, said + JSON.stringify(result)).toBe(exitCode);
  return JSON.stringify(result);
}

async function createWithArchive(name: string, hosts: string): Promise<string> {
  const store = join(folder, name);
  mkdirSync(store);
  await synod(`cluster create ${name} --hosts ${hosts}`);
  await synod(`backup configure ${name} --to ${store}`);
  await synod(`backup test ${name}`);
  return store;
}

const put = async (key: string) => (JSON.parse(await synod(`kv put ${key} paid`)) as { revision: number }).revision;

async function restorableRevision(store: string): Promise<number> {
  const { backups, periods } = scheduledBackupsSchema.parse(JSON.parse(await synod(`backup list --from ${store}`)));
  return Math.max(...[...backups, ...periods.map(({ to }) => to)].map(({ revision }) => revision));
}

beforeAll(() => synod('lab up --hosts 3').then(() => undefined));
afterAll(async () => {
  await synod('lab down --yes');
  commands.close();
  rmSync(folder, { recursive: true });
});

it('destroying a cluster lists the unarchived revisions if the backup destination is gone, and takes a backup if it is empty', async () => {
  const store = await createWithArchive('orders', 'host-1,host-2,host-3');
  renameSync(store, `${store}.away`);
  await put('first');
  const last = await put('second');
  const refusal = await synod('cluster destroy orders --confirm orders', 1);
  expect(refusal).toMatch(new RegExp(`lossNotAccepted.*Revisions \\d+ to ${last} may be unarchived.*--accept-loss`));
  await synod('status orders --exit-code');

  mkdirSync(store);
  expect(await synod('cluster destroy orders --confirm orders')).toContain(`has every write, up to revision ${last}`);
  expect(await restorableRevision(store)).toBe(last);
});

it('destroying a stopped cluster is refused if its last revision is not in the backup archive', async () => {
  const store = await createWithArchive('stopped', 'host-1');
  renameSync(store, `${store}.away`);
  writeFileSync(store, 'not a directory');
  const last = await put('last');
  await synod('node stop node-1 --yes');
  rmSync(store);
  renameSync(`${store}.away`, store);
  expect(await synod('cluster destroy stopped --confirm stopped', 1)).toMatch(
    new RegExp(`${last} (is|are) missing from the archive.*Start the nodes`),
  );
  await synod('node start node-1');
  await synod('cluster destroy stopped --confirm stopped');
  expect(await restorableRevision(store)).toBe(last);
});

it('destroying a cluster leaves a restorable backup even if the earlier backups are damaged', async () => {
  const store = await createWithArchive('damaged', 'host-1');
  await put('last');
  for (const file of globSync('*.backup', { cwd: store })) truncateSync(join(store, file), 600);
  expect(await synod('cluster destroy damaged --confirm damaged')).not.toContain('not verified');
  await synod(`cluster restore ${store} --at latest --name back --hosts host-1`);
  expect(await synod('kv get last')).toContain(btoa('paid'));
  await synod('cluster destroy back --confirm back');
});

it('destroying a cluster does not check for unarchived writes if it has backups but no log archiving', async () => {
  const store = join(folder, 'plain');
  mkdirSync(store);
  await synod('cluster create plain --hosts host-1 --record-changes off');
  await synod(`backup configure plain --to ${store}`);
  rmSync(store, { recursive: true });
  await put('last');
  expect(await synod('cluster destroy plain --confirm plain')).not.toContain('Check the archive');
});

it('destroying a cluster with --accept-loss works without the backup destination, and says what is lost', async () => {
  rmSync(await createWithArchive('lost', 'host-1'), { recursive: true });
  const last = await put('last');
  expect(await synod('cluster destroy lost --confirm lost --accept-loss')).toMatch(
    new RegExp(`Warning: Revisions? .*${last} may be unarchived`),
  );
});
