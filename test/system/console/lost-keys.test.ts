/** A console that adopted a cluster without its CA key creates a new CA, exports its key, and retires the old CA. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { admitted, copyClientFiles } from '../../fixtures/engine/client-files.ts';
import { buildResources, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { Consoles } from '../../fixtures/engine/two-consoles.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';

const canRun = hasChromium && existsSync(join(root, 'dist/app/index.html'));

it('a console without the CA key guides the user to replace the CA and export the new key', {
  timeout: 240_000,
}, async ({ skip, onTestFinished }) => {
  skip(!canRun, 'needs Chromium and the built console');
  const consoles = new Consoles();
  onTestFinished(() => consoles.down());
  const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
  await consoles.up(resources, 1);
  const lost = await consoles.start(resources, ['db1']);
  const wish = {
    name: 'orders',
    hostIds: lost.hosts.map(({ hostId }) => hostId),
    peerPort: 17_760,
    clientPort: 17_759,
  };
  const { clusterId, operationId } = await runChange(lost.client, { kind: 'clusterCreate', ...wish });
  await succeeded(lost.client, operationId);
  const old = await copyClientFiles(lost.client, clusterId);
  await consoles.close(lost.stateDir);
  const next = await consoles.start(resources, ['db1']);
  const asked = { hostIds: next.hosts.map(({ hostId }) => hostId), cluster: null, authority: null };
  await next.client.clusters.adopt({ ...asked, digest: (await next.client.clusters.previewAdoption(asked)).digest });

  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const shown = await ConsoleInBrowser.open(browser, next);
  onTestFinished(() => shown.close());
  const { page, dialog } = shown;
  await page
    .getByRole('link', { name: /orders/ })
    .first()
    .click();
  await shown.button('New CA…').click();
  await shown.shown(dialog, /clients keep working with their existing certificates/);
  expect(await shown.at('work-run').isDisabled()).toBe(true);
  await dialog.getByLabel('Type orders to confirm').fill('orders');
  expect(await shown.axeFinds()).toEqual([]);
  await shown.at('work-run').click();
  await shown.succeeds(dialog);
  await shown.closeDialog();
  expect(await admitted(old)).toEqual([true]);

  await shown.tab('Access');
  await shown.at('maintain-rotate').click();
  const lockout = dialog.getByLabel(/^Accept that clients are locked out/);
  await lockout.waitFor();
  expect(await shown.at('work-run').isDisabled()).toBe(true);
  await lockout.check();
  await shown.at('work-run').click();
  await shown.succeeds(dialog);
  await shown.closeDialog();
  expect(await admitted(old)).toEqual([false]);

  await shown.tab('Overview');
  await shown.at('tips').click();
  await shown.button('Export the CA key…').click();
  for (const label of ['Passphrase for the file', 'Repeat the passphrase'])
    await dialog.getByLabel(label).fill('correct horse battery');
  await dialog.getByRole('button', { name: 'Export', exact: true }).click();
  await shown.button('Save orders.keys').click();
  expect((await next.client.fleet.get()).clusters[0]?.keys?.authorityKey).toBe('onlyHere');
  await shown.button('I have the file').click();
  await shown.at('exported').waitFor({ state: 'detached' });
  await expect.poll(() => page.locator('main').getByText('only copy').count(), { timeout: 30_000 }).toBe(0);
  expect(shown.complaints).toEqual([]);
});
