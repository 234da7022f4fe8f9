/** Another operator changes a client's limit while the dialog that removes it is open. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';
import { acceptAndRun } from '../../fixtures/engine/changes.ts';
import { buildResources, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { Consoles } from '../../fixtures/engine/two-consoles.ts';

const canRun = hasChromium && existsSync(join(root, 'dist/app/index.html'));

it("the dialog that lifts a client's rate limit does not remove a block that another operator set after it was opened", {
  timeout: 120_000,
}, async ({ skip, onTestFinished }) => {
  skip(!canRun, 'needs Chromium and the built console');
  const consoles = new Consoles();
  onTestFinished(() => consoles.down());
  const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
  await consoles.up(resources, 1);
  const { engine, client, hosts } = await consoles.start(resources, ['db1']);
  const order = { name: 'orders', hostIds: hosts.map(({ hostId }) => hostId), peerPort: 17_786, clientPort: 17_785 };
  const { clusterId, operationId } = await runChange(client, { kind: 'clusterCreate', ...order });
  await succeeded(client, operationId);
  const limit = async (rate: number) => {
    const started = await acceptAndRun(client, {
      kind: 'clientLimit',
      clusterId,
      client: 'shop',
      rate,
      durationMs: 600_000,
    });
    await succeeded(client, started.operationId);
  };

  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const shown = await ConsoleInBrowser.open(browser, { engine });
  onTestFinished(() => shown.close());
  const { page, dialog } = shown;
  await page.clock.install();
  await page
    .getByRole('link', { name: /orders/ })
    .first()
    .click();
  await shown.tab('Clients');
  await limit(100);
  await shown.button('Remove the limit…').first().click();
  await shown.shown(dialog, /Currently, shop is limited to 100/);
  await limit(0);
  // The previews of other actions are refreshed within this time.
  await page.clock.runFor(3000);
  await shown.at('preview-run').click();
  await shown.shown(dialog, /Another limit was set.*Currently, shop is blocked/s);
  await shown.at('preview-run').click();
  await shown.succeeds(dialog);
});
