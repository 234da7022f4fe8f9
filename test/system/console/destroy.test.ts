/** Destroying a cluster whose archive cannot be read. test/system/cli/destroy-archive.test.ts has the other cases. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';
import { buildResources, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { Consoles } from '../../fixtures/engine/two-consoles.ts';

const canRun = hasChromium && existsSync(join(root, 'dist/app/index.html'));

it('the dialog that destroys a cluster lists the revisions that no backup holds, and deletes nothing until their loss is accepted', {
  timeout: 300_000,
}, async ({ skip, onTestFinished }) => {
  skip(!canRun, 'needs Chromium and the built console');
  const consoles = new Consoles();
  onTestFinished(() => consoles.down());
  const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
  await consoles.up(resources, 1);
  const desk = await consoles.start(resources, ['db1']);
  const { client, hosts } = desk;
  const wish = { name: 'orders', hostIds: hosts.map(({ hostId }) => hostId), peerPort: null, clientPort: null };
  const { clusterId, operationId } = await runChange(client, { kind: 'clusterCreate', ...wish });
  await succeeded(client, operationId);
  const path = mkdtempSync(join(tmpdir(), 'sy-share-'));
  await succeeded(
    client,
    (await runChange(client, { kind: 'backupSettings', clusterId, store: { kind: 'folder', path } })).operationId,
  );
  await succeeded(client, (await client.backups.test({ clusterId })).operationId);
  expect(await client.audit.list({ limit: 1 })).toMatchObject([{ kind: 'clusterBackup', cluster: 'orders' }]);
  rmSync(path, { recursive: true });
  const { revision } = await client.keys.put({
    clusterId,
    key: 'last',
    value: '',
    seenRevision: 0,
    why: 'fix \u202e1174',
  });

  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const shown = await ConsoleInBrowser.open(browser, desk);
  onTestFinished(() => shown.close());
  const { page, dialog } = shown;
  await page.evaluate("location.hash = '#/audit'");
  await page.getByText(String.raw`fix \u202e1174`).waitFor();
  await page
    .getByRole('link', { name: /orders/ })
    .first()
    .click();
  await shown.button('More actions for orders').click();
  await page.getByRole('menuitem', { name: /^Destroy/ }).click();
  const run = async () => {
    await dialog.getByLabel('Type orders to confirm').fill('orders');
    await shown.at('preview-run').click();
  };
  await run();
  await shown.shown(dialog, new RegExp(`${revision} may be unarchived[^]*Nothing was deleted`));
  await shown.button('Try again…').click();
  await dialog.getByLabel(/^Accept the loss if it occurs/).check();
  await run();
  await shown.succeeds(dialog);
  expect((await client.fleet.get()).clusters).toEqual([]);
});
