/**
 * A cluster's whole life cycle in the console: creation from a plan, keys, a stale plan, new timeouts, a rolling
 * restart, backup and restore, adoption by a second console, and destruction.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { isBuilt } from '../../fixtures/cli/synod.ts';
import { buildResources, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';
import { RecordedLog } from '../../fixtures/recorded-log.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';

const runs = isBuilt && hasChromium && process.platform === 'linux';
const passphrase = 'correct horse battery staple';

describe.skipIf(!runs)('an operator who uses only the web console', { timeout: 120_000 }, () => {
  const consoles = new Consoles();
  let resources: EngineResources;
  let first: Console;
  let browser: Browser;
  let here: ConsoleInBrowser;
  let there: ConsoleInBrowser;
  let keysFile = '';

  beforeAll(async () => {
    resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, 3);
    first = await consoles.start(resources, ['db-1', 'db-2', 'db-3']);
    browser = await launchBrowser();
    here = await ConsoleInBrowser.open(browser, first);
  }, 60_000);
  afterAll(async () => {
    for (const one of [here, there]) await one?.close();
    await browser?.close();
    await consoles.down();
  }, 60_000);

  it('creates a cluster by keyboard from a plan that shows every step with its diff', async () => {
    const { page } = here;
    await here.button('Create cluster').first().focus();
    await page.keyboard.press('Enter');
    await page.getByLabel('Name').fill('orders');
    for (const box of await here.dialog.getByRole('checkbox').all()) {
      await box.focus();
      await page.keyboard.press('Space');
    }
    expect(await here.axeFinds()).toEqual([]);
    await here.at('plan-cluster').press('Enter');
    await here.shown(here.at('plan-summary'), /\d+ changes on 3 hosts/);
    const config = here.dialog.getByRole('button', { name: /create .*config\.json/ });
    await config.press('Enter');
    await here.shown(here.dialog.getByRole('region', { name: /Changes to .*config\.json/ }), /\+ +"clusterId": "c-/);
    expect(await here.dialog.innerText()).toContain('generated when the plan is applied');
    expect(await here.axeFinds()).toEqual([]);
    await here.dialog.getByLabel(/^Reason/).fill('ticket 4711');
    await here.at('create-run').press('Enter');
    await here.succeeds(here.dialog);
    await here.button('Open the cluster').press('Enter');
    await here.shown(here.at('health-headline'), /Ready for writes/);
    const [entry] = await first.client.audit.list({ limit: 1 });
    expect(entry).toMatchObject({ why: 'ticket 4711', plan: expect.stringMatching(/^[0-9a-f]{16}$/) });
  });

  it('writes a key, overwrites a concurrent change only after seeing it, and deletes the key', async () => {
    const { page } = here;
    const [change, detail, keys] = [here.at('key-change'), here.at('key-detail'), here.at('key-list')];
    const value = here.dialog.getByRole('textbox', { name: 'Value' });
    await here.tab('Data');
    await here.at('key-new').click();
    await page.getByLabel('Key', { exact: true }).fill('config/limits');
    await value.fill('{"perSecond":100}');
    await change.click();
    await here.shown(detail, /config\/limits[^]*Version 1\s[^]*"perSecond": 100/);

    // The whole browser grants this by itself, but not its headless shell.
    await page.context().grantPermissions(['clipboard-write']);
    await detail.getByRole('button', { name: 'Copy the value' }).click();
    await detail.getByRole('button', { name: 'Edit' }).click();
    const { clusterId } = (await first.client.fleet.get()).clusters[0] ?? { clusterId: '' };
    const put = (key: string, text: string, seenRevision: number) =>
      first.client.keys.put({ clusterId, key, value: Buffer.from(text).toString('base64'), seenRevision, why: null });
    const seen = /written at revision ([\d,]+)/.exec(await here.dialog.innerText())?.[1] ?? '';
    await put('config/limits', 'theirs', Number(seen.replace(',', '')));
    await value.fill('ours, not ');
    await page.keyboard.press('Control+End');
    await page.keyboard.press('Control+v');
    await change.click();
    await here.button('Show the current value').click();
    await here.shown(page.getByRole('region', { name: 'Current value' }), /theirs/);
    expect(await value.inputValue()).toBe('ours, not {"perSecond":100}');
    await here.shown(change, /Overwrite revision/);
    await change.click();
    await here.shown(detail, /Version 3\s[^]*ours, not/);

    await detail.getByRole('button', { name: /version 2 ·/ }).click();
    await here.at('key-restore').click();
    const at = { clusterId, key: 'config/limits', asKnownBy: null, revision: null, valueBytesUpTo: 0 };
    await put('config/limits', 'newest', (await first.client.keys.get(at)).found?.modRevision ?? 0);
    await change.click();
    await here.button('Compare with the current value').click();
    await here.shown(here.dialog.getByTestId('key-difference'), /- newest\s+\+ theirs/);
    // While a change is under way, its dialog does not offer to cancel it.
    const held = Promise.withResolvers<void>();
    const txn = vi.spyOn(EtcdClient.prototype, 'txn');
    onTestFinished(() => txn.mockRestore());
    txn.mockImplementation(async function (this: EtcdClient, request) {
      await held.promise;
      txn.mockRestore();
      return this.txn(request);
    });
    await change.click();
    await here.shown(
      here.dialog.locator('footer'),
      /The operation continues if you close the dialog.\s+Close\s+Working/,
    );
    held.resolve();
    await here.shown(detail, /Version 5\s[^]*theirs/);

    const revision = page.getByLabel('At revision', { exact: true });
    await revision.fill('abc');
    await page.getByText('not a revision').waitFor();
    await revision.clear();

    await put('motd', 'hello', 0);
    await here.at('key-prefix').fill('m');
    await here.shown(keys, /^motd\s+revision [\d,]+$/);
    await here.at('key-prefix').fill('config/');
    await keys.getByRole('option', { name: 'limits' }).click();
    await detail.getByRole('button', { name: 'Delete' }).click();
    await here.shown(here.dialog, /The key's last value can still be read/);
    expect(await change.isDisabled()).toBe(true);
    await page.getByLabel('Type the key to confirm').fill('config/limits');
    await change.click();
    await expect.poll(() => keys.getByRole('option').count(), { timeout: 30_000 }).toBe(0);
  });

  it('finds who deleted a key, undoes the deletion, and reverts that undo', async () => {
    const newest = here.at('changes').getByRole('row').nth(1);
    await here.page.getByText('Changes', { exact: true }).click();
    await here.shown(newest, /\d\d:\d\d:\d\d \S+\s+deleted\s+config\/limits\s+\S+ in a console at/);
    expect(await here.axeFinds()).toEqual([]);
    await newest.getByRole('button').click();
    await here.shown(here.dialog, /1 to restore[^]*\+ theirs/);
    await here.dialog.getByLabel(/^Reason/).fill('by mistake');
    await here.at('undo-run').click();
    await here.shown(here.at('undo-standing'), /complete: 1 key recreated/);
    await here.shown(here.at('changes'), /put\s+config\/limits[^]*by mistake[^]*deleted[^]*Nothing left to undo/);
    await here.button('Revert this undo…').click();
    await here.button('Delete 1 key').click();
    await here.shown(here.at('undo-standing'), /complete: 1 key deleted/);
    await here.button('Done').click();

    await here.button('Undo to a time…').click();
    await here.dialog.getByRole('textbox', { name: 'From' }).fill('2h ago');
    await here.shown(here.dialog, /The earliest timestamp that orders has recorded is/);
    const [, earliest = ''] = /has recorded is (.*?),/.exec(await here.dialog.innerText()) ?? [];
    await here.dialog.getByRole('textbox', { name: 'From' }).fill(earliest);
    await here.shown(here.dialog, /1 to delete[^]*motd[^]*Type orders to confirm/);
    await here.page.keyboard.press('Escape');
  });

  it("sees a fault drill's text update when it is saved elsewhere, and keeps a deleted drill as a draft", async () => {
    const save = (seconds: number) =>
      first.client.drills.save({ text: `name: mine\nsteps:\n  - wait: ${seconds} s\n`, source: 'it', replace: true });
    const editor = here.page.getByRole('textbox', { name: 'Drill file' });
    await save(1);
    await here.tab('Drills');
    await here.button('mine').click();
    await here.shown(editor, /name: mine[^]*wait: 1 s/);
    await save(2);
    await here.page.evaluate("window.dispatchEvent(new Event('focus'))");
    await here.shown(editor, /wait: 2 s/);
    await save(3);
    await here.button('Delete').click();
    await here.page.getByRole('heading', { name: 'draft 1' }).waitFor();
    await here.shown(editor, /wait: 3 s/);
  });

  it('sees why a planned cluster change is out of date, plans it again, and applies it with a rolling restart', async () => {
    await here.tab('Settings');
    await here.at('apply-open').click();
    await here.shown(here.dialog, /Nothing to do: no host needs changes/);
    await here.page.keyboard.press('Escape');
    await here.at('maintain-settings').click();
    await here.page.getByLabel('Watch progress').fill('5s');
    await here.dialog.getByRole('button', { name: 'Save' }).click();
    await here.shown(here.dialog, /Saved, but not applied: watch progress 5s[^]*\+\s+"watchProgressMs": 5000/);
    await here.closeDialog();
    await here.shown(here.at('not-applied'), /Not applied: watch progress 5s\.\s+Apply…/);
    await here.at('maintain-timeouts').click();
    await here.page.getByLabel('Heartbeat, ms').fill('190');
    await here.dialog.getByRole('button', { name: 'Save' }).click();
    await here.shown(here.dialog, /changes on 3 hosts/);
    await here.shown(here.dialog, /-\s+"heartbeatMs": \d+,?\s+\+\s+"heartbeatMs": 190/);
    const [{ nodeId } = { nodeId: '' }] = (await first.client.fleet.get()).clusters[0]?.nodes ?? [];
    const path = consoles.pathAt(0, 'nodes', nodeId, 'config.json');
    const written = readFileSync(path, 'utf8');
    writeFileSync(path, written.replace(/"heartbeatMs": \d+/, '"heartbeatMs": 55'));
    await here.at('work-run').click();
    await here.shown(here.dialog, /is out of date: db-1: .*config\.json was .*Nothing was changed/s);
    await here.button('Plan the remaining steps').click();
    await here.shown(here.dialog, /-\s+"heartbeatMs": 55,?\s+\+\s+"heartbeatMs": 190/);
    await here.at('work-run').click();
    await here.succeeds(here.dialog);
    await here.closeDialog();
    await here.at('not-applied').waitFor({ state: 'detached' });
    await here.at('maintain-restart').click();
    await here.shown(here.dialog, /leader, transfers leadership before restarting/);
    await here.at('work-run').click();
    await here.dialog.getByRole('button', { name: 'Stop', exact: true }).click();
    await here.shown(here.dialog.getByTestId('operation-state'), /unknown/);
    expect(await here.axeFinds()).toEqual([]);
    await here.closeDialog();
    await here.at('maintain-restart').click();
    await here.at('work-run').click();
    await here.succeeds(here.dialog);
    await here.closeDialog();
    await here.shown(here.at('shared-card'), /Restart orders/);
    expect(await here.axeFinds()).toEqual([]);
  });

  it('is refused a point-in-time restore past the end of the log archive, and previews the last archived revision', async () => {
    const store = join(consoles.dist, 'store');
    const log = new RecordedLog();
    const files = log.backup(Date.now() - 120_000);
    log.put({ key: 'recorded' }, Date.now() - 90_000);
    for (const { name, bytes } of [...files, log.piece(Date.now() - 60_000)]) {
      mkdirSync(dirname(join(store, name)), { recursive: true });
      writeFileSync(join(store, name), bytes);
    }
    await here.page.getByRole('link', { name: 'Backups' }).click();
    await here.button('Point in time…').click();
    await here.dialog.getByLabel('Location').fill(store);
    await here.button('List periods').click();
    await here.shown(here.dialog.getByRole('list', { name: 'Periods' }), /revisions 1 to 2/);
    await here.dialog.getByLabel('Time', { exact: true }).fill('5s');
    await here.at('moment-replay').click();
    await here.shown(here.dialog, /the archived log ends before that point/);
    expect(await here.axeFinds()).toEqual([]);
    await here.button('Show revision 2').click();
    await here.shown(here.at('restore-preview'), /The point in time is revision 2 of orders.*1 added back/s);
    await here.closeDialog();
  });

  it('backs up to a local directory, and restores the backup in place and into a new cluster', async () => {
    await here.page.getByRole('link', { name: 'Backups and alerts' }).click();
    await here.at('backup-schedule').click();
    expect(await here.dialog.getByRole('textbox').first().inputValue()).toBe('6h');
    await here.closeDialog();
    await here.at('backup-take').click();
    await here.shown(here.dialog, /on the computer where Synod runs/);
    await here.dialog.getByRole('button', { name: 'parent directory' }).waitFor();
    const file = `synod-console-${process.pid}.backup`;
    await walkTo(here, consoles.dist);
    await here.dialog.getByLabel('File').fill(file);
    await here.dialog.getByLabel('Reason').press('Enter');
    await here.succeeds(here.dialog);
    await here.shown(here.at('verified'), /The backup is complete/);
    await here.closeDialog();

    const listed = here.at('backup-list').getByRole('row').filter({ hasText: file });
    await listed.getByRole('button', { name: 'Restore this backup…' }).click();
    await here.shown(here.at('restore-preview'), /The backup is \d+ s old.*0 keys would change/s);
    expect(await here.at('work-run').isDisabled()).toBe(true);
    await here.dialog.getByLabel(/^Type orders to confirm/).fill('orders');
    expect(await here.axeFinds()).toEqual([]);
    await here.at('work-run').click();
    await here.succeeds(here.dialog);
    await here.closeDialog();
    await here.shown(here.at('set-aside'), /Generation 1, until/);
    await here.at('restorable').getByTestId('runbook-link').click();
    await here.shown(here.at('runbook'), /synod cluster undo-restore orders/);
    expect(await here.axeFinds()).toEqual([]);
    await here.page.keyboard.press('Escape');
    await here.dialog.waitFor({ state: 'hidden' });

    await here.page
      .getByRole('link', { name: /^Fleet/ })
      .first()
      .click();
    await here.at('fleet-menu').click();
    await here.at('fleet-restore').click();
    await walkTo(here, consoles.dist);
    await here.dialog.getByRole('button', { name: new RegExp(file) }).click();
    await here.shown(here.at('verified'), /orders \(c-/);
    await here.at('restore-next').click();
    await here.page.getByLabel('Name').fill('orders2');
    await here.dialog.getByRole('checkbox').first().check();
    await here.at('more-of-cluster').click();
    await here.page.getByLabel('Peer port').fill('17750');
    await here.page.getByLabel('Client port').fill('17749');
    await here.at('restore-next').click();
    await here.shown(here.at('plan-summary'), /changes on 1 host/);
    await here.at('restore-run').click();
    await here.succeeds(here.dialog);
    await here.closeDialog();
  });

  it('imports the CA keys into a second console and manages the cluster from there, where later changes show up', async () => {
    const { page } = here;
    await page
      .getByRole('link', { name: /orders\b/ })
      .first()
      .click();
    await here.tab('Access');
    await here.at('maintain-exportKeys').click();
    await page.getByLabel('Passphrase for the file').fill(passphrase);
    await page.getByLabel('Repeat the passphrase').fill(passphrase);
    await here.dialog.getByRole('button', { name: 'Export' }).click();
    const download = page.waitForEvent('download');
    await here.button('Save orders.keys').click();
    keysFile = join(consoles.dist, 'orders.keys');
    await (await download).saveAs(keysFile);
    const authority = /SHA256:\S+/.exec(await here.at('exported').innerText())?.[0] ?? '';
    await here.closeDialog();

    const second = await consoles.start(resources, ['b-1']);
    there = await ConsoleInBrowser.open(browser, second);
    await there.at('fleet-menu').click();
    await there.at('fleet-importKeys').click();
    await there.page.getByLabel('File').setInputFiles(keysFile);
    await there.page.getByLabel('Passphrase').fill(passphrase);
    await there.dialog.getByRole('button', { name: 'Import' }).click();
    await there.shown(there.at('imported'), new RegExp(authority.replace(/[+/]/g, '.')));
    await there.closeDialog();
    await there.at('fleet-menu').click();
    await there.at('fleet-adopt').click();
    await there.dialog.getByRole('checkbox').check();
    await there.dialog.getByLabel('Cluster', { exact: true }).fill('orders');
    await there.at('adopt-look').click();
    await there.shown(
      there.at('adoption'),
      /new to this console[\s\S]*(?<!yet )known to this console[\s\S]*will be added to the fleet/,
    );
    expect(await there.axeFinds()).toEqual([]);
    await there.at('adopt-run').click();
    await there.shown(there.at('adopted'), /has adopted orders \(version \d+/);
    await there.closeDialog();

    await here.tab('Settings');
    await here.at('maintain-restart').click();
    await here.at('work-run').click();
    await here.succeeds(here.dialog);
    await here.closeDialog();
    await there.page
      .getByRole('link', { name: /orders\b/ })
      .first()
      .click();
    await there.tab('Settings');
    // It knows the key of one host of three only: that nobody has done more since is not known.
    await there.shown(there.at('shared-card'), /Too few hosts responded[\s\S]*on the hosts: "Restart orders"/);
  });

  it('destroys clusters after typing their names, and sees that the hosts are clean', async () => {
    for (const name of ['orders2', 'orders']) {
      const link = here.page.getByRole('link', { name: new RegExp(`${name}( |$|\\d$)`) });
      await link.first().click();
      await here.page.getByRole('navigation', { name: `Screens of ${name}`, exact: true }).waitFor();
      await here.button(`More actions for ${name}`).click();
      await here.page.getByRole('menuitem', { name: /^Destroy/ }).click();
      await here.dialog.locator('input:focus').waitFor();
      expect(await here.at('preview-run').isDisabled()).toBe(true);
      await here.page.getByLabel(`Type ${name} to confirm`).fill(name);
      await here.at('preview-run').click();
      await here.succeeds(here.dialog);
      if (name === 'orders')
        await here.shown(here.dialog, /db-1.* (matches its|match their) state before the installation/);
      await here.closeDialog();
      await expect.poll(() => link.count()).toBe(0);
    }
    for (const one of [here, there]) expect(one.complaints).toEqual([]);
  });
});

/** Opens the folder in the dialog, from the home folder up and then down by its names. */
async function walkTo({ dialog }: ConsoleInBrowser, folder: string): Promise<void> {
  const up = dialog.getByRole('button', { name: 'parent directory' });
  await dialog.getByRole('list', { name: /^In / }).waitFor();
  while ((await up.count()) > 0) {
    const before = await dialog.getByRole('list', { name: /^In / }).getAttribute('aria-label');
    await up.click();
    await expect.poll(() => dialog.getByRole('list', { name: /^In / }).getAttribute('aria-label')).not.toBe(before);
  }
  let at = '';
  for (const name of folder.split('/').filter((part) => part !== '')) {
    await dialog.getByRole('list', { name: /^In / }).getByRole('button', { name, exact: true }).click();
    at += `/${name}`;
    await dialog.getByRole('list', { name: `In ${at}`, exact: true }).waitFor();
  }
}

if (!runs) it('skipped: needs a build and Chromium (Debian: chromium)', ({ skip }) => skip());
