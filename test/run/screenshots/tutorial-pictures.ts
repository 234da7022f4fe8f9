/** `npm run screenshots:tutorial`: goes through the tutorial on three hosts of the lab, and takes its pictures and the README's. Needs root. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root, startSynod } from '../../fixtures/cli/synod.ts';
import { startLab } from '../../lab/lab.ts';
import { launchBrowser, openConsole, openTab } from '../../fixtures/console/browser.ts';
import { startWrites, type Writes } from '../../fixtures/console/writes.ts';

const stateDir = mkdtempSync(join(tmpdir(), 'sy-tutorial-'));
process.env['SYNOD_STATE'] = stateDir;

async function synod(...words: string[]): Promise<void> {
  const command = startSynod(words);
  if ((await command.exited) !== 0) throw new Error(`synod ${words.join(' ')}: ${command.said()}`);
}

await using lab = await startLab({ hosts: Array.from({ length: 3 }, () => ({ dataDiskMiB: 1024 })) });
await using browser = await launchBrowser();
const server = startSynod(['serve', '--json']);
let writes: Writes | undefined;
try {
  const url = String((await server.firstObject)['url']);
  for (const [at, { address, keyPath, fingerprints }] of lab.hosts.entries()) {
    const login = ['--user', 'ops', '--key', keyPath, '--fingerprint', String(fingerprints[0])];
    await synod('host', 'add', `db${at + 1}`, '--address', address, ...login);
  }
  const { page } = await openConsole(browser, url, { colorScheme: 'light', width: 1280, height: 860 });
  page.setDefaultTimeout(120_000);
  const picture = (name: string) =>
    page.screenshot({ path: join(root, `docs/screenshots/${name}.png`), animations: 'disabled' });
  const dialog = page.getByRole('dialog');

  await page.getByRole('button', { name: 'Check 3 hosts' }).click();
  await dialog.getByTestId('check-verdict').waitFor();
  await picture('tutorial-check');
  await page.keyboard.press('Escape');

  // The last picture slows the disk that is mounted at this directory.
  await synod('cluster', 'create', 'orders', '--hosts', 'db1,db2,db3', '--place', 'system', '--data-dir', '/srv/data');
  await page.getByTestId('cluster-card').click();
  const access: unknown = await startSynod(['cluster', 'access', 'orders', '--json']).firstObject;
  writes = startWrites(access as Parameters<typeof startWrites>[0]);
  // Some history, so that the charts have something to show.
  await page.waitForTimeout(30_000);
  await picture('tutorial-overview');

  await synod('drill', 'run', 'leader-alone');
  await openTab(page, 'Drills');
  await page.getByTestId('drill-reports').getByRole('button').first().click();
  await dialog.getByTestId('plot').waitFor();
  await picture('tutorial-drill');
  await page.keyboard.press('Escape');

  await page.emulateMedia({ colorScheme: 'dark' });
  await openTab(page, 'Overview');
  await synod('fault', 'inject', 'partition', 'leader', '--ttl', '30');
  await page.waitForTimeout(25_000);
  await picture('desktop');

  // The partition's incident must be over before the next one begins.
  await page.waitForTimeout(50_000);
  for (const { disk } of lab.hosts.slice(1)) await disk.fail({ flushMs: 300 });
  await page.waitForTimeout(25_000);
  for (const { disk } of lab.hosts.slice(1)) await disk.fail({});
  await page.waitForTimeout(25_000);
  await openTab(page, 'Incidents');
  await page.getByTestId('incident-list').getByRole('link').first().click();
  await page.getByTestId('cause-sentence').waitFor();
  await page
    .getByRole('figure', { name: /^Client requests.*Latest/ })
    .getByTestId('plot')
    .waitFor();
  await picture('incident');
} finally {
  await writes?.stop();
  server.process.kill('SIGINT');
  await server.exited;
  rmSync(stateDir, { recursive: true });
}
