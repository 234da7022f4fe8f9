/** The pages of a source, its standby, and the frozen source after a promotion. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator } from 'playwright-core';
import { expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { settingTexts } from '../../../electron/contract/model/settings.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';
import { buildResources, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { Consoles } from '../../fixtures/engine/two-consoles.ts';

const canRun = hasChromium && existsSync(join(root, 'dist/app/index.html'));

it('the console pages of a primary cluster and its standby cluster name each other, and only the one that serves clients offers writes', {
  timeout: 300_000,
}, async ({ skip, onTestFinished }) => {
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
  await client.keys.put({ clusterId, key: 'limit', value: btoa('100'), seenRevision: 0, why: 'for the sale' });

  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const shown = await ConsoleInBrowser.open(browser, desk);
  onTestFinished(() => shown.close());
  const { page, dialog } = shown;
  const areEnabled = (...buttons: Locator[]) => Promise.all(buttons.map((button) => button.isEnabled()));
  /** Whether the buttons that write keys, and those that change the backups and alerts, are enabled. */
  const offers = async () => {
    await shown.tab('Data');
    const data = await areEnabled(shown.at('key-new'), shown.at('keys-import'));
    await shown.tab('Alerts');
    const duties = await areEnabled(shown.button('Add a receiver…'));
    await shown.tab('Backups');
    data.push(...(await areEnabled(shown.at('backup-restore'))));
    duties.push(...(await areEnabled(shown.at('backup-schedule'), shown.button('Destination…'))));
    return { data: [...new Set(data)], duties: [...new Set(duties)] };
  };
  const offersServiceSettings = async () => {
    await shown.tab('General');
    await shown.at('maintain-settings').click();
    await dialog.getByLabel(settingTexts.listenMetrics.label).waitFor();
    const hasQuota = (await dialog.getByLabel(settingTexts.quotaBytes.label).count()) > 0;
    await shown.closeDialog();
    await shown.tab('Access');
    await shown.at('maintain-rotate').click();
    const mayReplaceCa = await dialog.getByLabel('Replace the CA too').isEnabled();
    await shown.closeDialog();
    return [hasQuota, mayReplaceCa];
  };
  const listedChanges = async () => {
    await shown.tab('Data');
    await page.getByText('Changes', { exact: true }).click();
    await shown.shown(shown.at('changes'), /limit/);
    return shown.at('changes').innerText();
  };
  const goToOtherSide = () => shown.at('pair').getByRole('link').click();
  await page
    .getByRole('link', { name: /^orders(?!-b)/ })
    .first()
    .click();
  await shown.shown(shown.at('pair'), /Standby: orders-b/);
  expect(await offers()).toEqual({ data: [true], duties: [true] });
  expect(await offersServiceSettings()).toEqual([true, true]);
  const changes = await listedChanges();
  expect(changes).toMatch(/a console.*for the sale/s);
  await goToOtherSide();
  await shown.shown(shown.at('pair'), /Source: orders/);
  expect(await offers()).toEqual({ data: [false], duties: [false] });
  expect(await offersServiceSettings()).toEqual([false, false]);
  expect(await listedChanges()).toBe(changes);

  const standbyId = (await client.fleet.get()).clusters.find(({ name }) => name === 'orders-b')?.clusterId ?? '';
  const promotion = { kind: 'standbyPromote', clusterId: standbyId } as const;
  const risks = [{ kind: 'deletion', subject: 'orders-b' } as const];
  await succeeded(client, (await runChange(client, promotion, { accepted: { risks } })).operationId);
  await shown.shown(shown.at('pair'), /Successor of orders/);
  expect(await offers()).toEqual({ data: [true], duties: [true] });
  await goToOtherSide();
  await shown.shown(shown.at('pair'), /Replaced by orders-b/);
  // A frozen cluster still takes backups and sends alerts, which an operator may want to end.
  expect(await offers()).toEqual({ data: [false], duties: [true] });
  expect(await offersServiceSettings()).toEqual([false, false]);

  await shown.button('Make it a standby…').click();
  const standby = dialog.getByLabel('Standby', { exact: true });
  expect(await standby.inputValue()).toBe('orders');
  expect(await dialog.getByLabel('Source', { exact: true }).inputValue()).toBe(promotion.clusterId);
  await standby.selectOption('');
  await dialog.getByRole('checkbox').first().check();
  await dialog.getByLabel('Name', { exact: true }).fill('orders-b');
  await shown.shown(dialog, /a cluster has this name/i);
  expect(await shown.at('standby-next').isEnabled()).toBe(false);
  expect(shown.complaints).toEqual([]);
});
