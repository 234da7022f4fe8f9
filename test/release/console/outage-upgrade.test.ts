import { expect, onTestFinished, test } from 'vitest';
import { axeFindsInBothThemes, hasChromium, launchBrowser, openConsole } from '../../fixtures/console/browser.ts';
import { lightCommand } from '../../fixtures/light.ts';
import { hasReleased } from '../../fixtures/released-bundle.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { labOfRelease, withConsole } from '../../system/cli/upgrade-from.ts';

test.runIf(hasReleased() && hasChromium)('the web console upgrades a 0.6.0 cluster', { timeout: 300_000 }, async () => {
  const { folder, script } = await labOfRelease('0.6.0');
  await withConsole(script, folder, (call) => call('cluster create orders --hosts host-1,host-2,host-3'));
  const server = new Synod(lightCommand, folder).start(['--json', 'serve']);
  const browser = await launchBrowser();
  onTestFinished(async () => void (await Promise.all([browser.close(), server.stop()])), 60_000);
  const { url } = JSON.parse(((await server.printed) as [Buffer])[0].toString()) as { url: string };
  const { page, complaints } = await openConsole(browser, url, { colorScheme: 'dark', width: 1280, height: 800 });
  page.setDefaultTimeout(120_000);

  await page.getByText('Needs an upgrade.').first().waitFor();
  await page.evaluate("location.hash = '#/fleet'");
  await page.getByTestId('cluster-card').getByRole('button', { name: 'Upgrade the cluster…' }).waitFor();
  await page.getByTestId('cluster-card').getByRole('link', { name: 'orders' }).click();
  await page.getByRole('region', { name: 'Upgrade' }).waitFor();
  expect(await page.locator('main').getByRole('button').allInnerTexts()).toEqual([
    'Upgrade the cluster…',
    'Destroy the cluster…',
  ]);
  expect(await axeFindsInBothThemes(page)).toEqual([]);

  await page.getByRole('button', { name: 'Upgrade the cluster…' }).click();
  const run = page.getByRole('button', { name: 'Stop all nodes and upgrade' });
  expect(await run.isDisabled()).toBe(true);
  await page.getByLabel(/^Accept the outage/).check();
  await run.click();
  await page.getByTestId('operation-state').getByText('succeeded').waitFor();
  await page.getByTestId('health-headline').getByText('Ready for writes').waitFor();
  expect(complaints).toEqual([]);
});
