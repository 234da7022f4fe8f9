/**
 * `npm run screenshots -- [FOLDER]`: a real cluster on this computer, and a picture of each screen, dark and light, at 1280 and
 * 1920 pixels wide (default folder: dist/screenshots).
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { root, startSynod } from '../../fixtures/cli/synod.ts';
import { launchBrowser, openConsole, openTab } from '../../fixtures/console/browser.ts';
import { startWrites } from '../../fixtures/console/writes.ts';

const folder = process.argv[2] ?? join(root, 'dist/screenshots');
const looks = (['dark', 'light'] as const).flatMap((colorScheme) =>
  [1280, 1920].map((width) => ({ colorScheme, width, height: width === 1280 ? 800 : 1200 })),
);

mkdirSync(folder, { recursive: true });
const browser = await launchBrowser();
// The backup goes to the home folder.
const home = mkdtempSync(join(tmpdir(), 'sy-pictures-'));
process.env['HOME'] = home;
const demo = startSynod(['demo', '--headless', '--json']);
const cluster = (await demo.firstObject) as unknown as {
  url: string;
  endpoints: string[];
  tls: { ca: string; cert: string; key: string };
};
const writes = startWrites(cluster);
try {
  const { page } = await openConsole(browser, cluster.url, looks[0] as (typeof looks)[number]);
  await page.getByTestId('trial-steps').waitFor();
  await page.getByRole('link', { name: /^Fleet/ }).click();
  // A minute of history, so that the charts have something to show.
  await page.waitForTimeout(Number(process.env['HISTORY_MS'] ?? 60_000));
  await picture(page, 'fleet');
  await page.getByRole('link', { name: 'host-1', exact: true }).click();
  await page.getByTestId('disks').waitFor();
  await picture(page, 'host');
  await page.getByRole('link', { name: 'Hardware' }).click();
  await picture(page, 'host-hardware');
  await page.getByRole('link', { name: /^Fleet/ }).click();
  await page.getByTestId('cluster-card').click();
  await openTab(page, 'Backups');
  await page.getByRole('button', { name: 'Take a backup…' }).click();
  await page.getByTestId('work-run').click();
  await page.getByTestId('verified').waitFor();
  await page.keyboard.press('Escape');
  await openTab(page, 'Overview');
  await picture(page, 'overview');
  const tab = (name: RegExp) => page.getByRole('link', { name }).first();
  await tab(/^Nodes/).click();
  await picture(page, 'nodes');
  await tab(/^Paxos log/).click();
  await page.getByTestId('slot-lanes').focus();
  await page.keyboard.press('End');
  await page.getByTestId('slot-judgement').waitFor();
  await picture(page, 'log');
  for (const name of ['Charts', 'Logs', 'Clients', 'Data', 'Drills', 'Backups', 'Alerts', 'Settings', 'Access']) {
    await openTab(page, name);
    await picture(page, `cluster-${name.toLowerCase()}`);
  }
  await tab(/^Backups/).click();
  await page.getByTestId('backup-list').getByRole('button', { name: 'Restore this backup…' }).first().click();
  await page.getByTestId('restore-preview').waitFor();
  await picture(page, 'restore');
  await page.keyboard.press('Escape');
  await openTab(page, 'Faults');
  for (const other of ['node-2', 'node-3']) await page.getByTestId(`matrix-cell-node-1-${other}`).click();
  await picture(page, 'faults');
  await page.getByTestId('inject').click();
  await page.getByTestId('preview-run').click();
  await page.getByTestId('fault-banner').waitFor();
  await tab(/^Overview/).click();
  await page.getByTestId('node-condition-node-1').getByText('minority').waitFor();
  await picture(page, 'partition');
  for (const name of ['Audit', 'Preferences']) {
    await tab(new RegExp(`^${name}`)).click();
    await picture(page, name.toLowerCase());
  }
} finally {
  await writes.stop();
  await browser.close();
  demo.process.kill('SIGINT');
  await demo.exited;
  rmSync(home, { recursive: true });
}

async function picture(page: Page, name: string): Promise<void> {
  for (const { colorScheme, width, height } of looks) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height });
    await page.waitForTimeout(1500);
    await page.screenshot({ path: join(folder, `${name}-${colorScheme}-${width}.png`) });
  }
}
