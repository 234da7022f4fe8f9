/** The pages of a source, its standby, and the frozen source after a promotion. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { hasChromium, launchBrowser } from '../../fixtures/e2e/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/e2e/consoles-in-browser.ts';
import { buildResources, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { Consoles } from '../../fixtures/engine/two-consoles.ts';

const canRun = hasChromium && existsSync(join(root, 'dist/app/index.html'));

it("a pair's pages name the other side, and offer writes only on the side that serves", { timeout: 300_000 }, async ({
  skip,
  onTestFinished,
}) => {
  skip(!canRun, 'needs Chromium and the built console');
  const consoles = new Consoles();
  onTestFinished(() => consoles.down());
  const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
  await consoles.up(resources, 2);
  const desk = await consoles.start(resources, ['db1', 'db2']);
  const { client, hosts } = desk;
  const on = (at: number) => ({ hostIds: [hosts[at]?.hostId ?? ''], peerPort: null, clientPort: null });
  const { clusterId, operationId } = await runChange(client, { kind: 'clusterCreate', name: 'orders', ...on(0) });
  await succeeded(client, operationId);
  const source = { kind: 'cluster', clusterId } as const;
  const creation = await runChange(client, { kind: 'standbyCreate', name: 'orders-b', ...on(1), source });
  await succeeded(client, creation.operationId);

  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const shown = await ConsoleInBrowser.open(browser, desk);
  onTestFinished(() => shown.close());
  const { page, dialog } = shown;
  const offersWrites = async () => {
    await shown.tab('Data');
    return [await shown.at('key-new').isEnabled(), await shown.at('keys-import').isEnabled()];
  };
  const goToOtherSide = () => shown.at('pair').getByRole('link').click();
  await page
    .getByRole('link', { name: /^orders(?!-b)/ })
    .first()
    .click();
  await shown.shown(shown.at('pair'), /Standby: orders-b/);
  expect(await offersWrites()).toEqual([true, true]);
  await goToOtherSide();
  await shown.shown(shown.at('pair'), /Source: orders/);
  expect(await offersWrites()).toEqual([false, false]);

  const standbyId = (await client.fleet.get()).clusters.find(({ name }) => name === 'orders-b')?.clusterId ?? '';
  const promotion = { kind: 'standbyPromote', clusterId: standbyId } as const;
  const risks = [{ kind: 'deletion', subject: 'orders-b' } as const];
  await succeeded(client, (await runChange(client, promotion, { accepted: { risks } })).operationId);
  await shown.shown(shown.at('pair'), /Successor of orders/);
  expect(await offersWrites()).toEqual([true, true]);
  await goToOtherSide();
  await shown.shown(shown.at('pair'), /Replaced by orders-b/);
  expect(await offersWrites()).toEqual([false, false]);

  await shown.button('Make it a standby…').click();
  const standby = dialog.getByLabel('Standby', { exact: true });
  expect(await standby.inputValue()).toBe('orders');
  expect(await dialog.getByLabel('Source', { exact: true }).inputValue()).toBe(promotion.clusterId);
  await standby.selectOption('');
  await dialog.getByLabel('Name', { exact: true }).fill('orders-b');
  await shown.shown(dialog, /a cluster has this name/i);
  expect(shown.complaints).toEqual([]);
});
