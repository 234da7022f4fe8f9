/** A new user adds and imports hosts in the console, checks them, and selects them for a new cluster. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { isBuilt } from '../../fixtures/cli/synod.ts';
import { buildResources } from '../../fixtures/engine/engine-under-test.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';

describe.skipIf(!isBuilt || !hasChromium || process.platform !== 'linux')(
  'adding the first hosts in the console',
  { timeout: 120_000 },
  () => {
    const consoles = new Consoles();
    let console: Console;
    let browser: Browser;
    let here: ConsoleInBrowser;

    beforeAll(async () => {
      const resources = await buildResources(consoles.dist);
      await consoles.up(resources, 3);
      const { hosts, user, clientKeyPath } = consoles.lab;
      const home = join(consoles.dist, 'home');
      mkdirSync(join(home, '.ssh'), { recursive: true });
      const entries = hosts.map(
        ({ address, sshPort }, at) => `Host DB.${at + 1}\n HostName ${address}\n Port ${sshPort}\n`,
      );
      writeFileSync(
        join(home, '.ssh/config'),
        `${entries.join('')}Host *\n User ${user}\n IdentityFile ${clientKeyPath}\n`,
      );
      console = await consoles.start(resources, [], { sshWorld: { home, environment: {} } });
      browser = await launchBrowser();
      here = await ConsoleInBrowser.open(browser, console);
    }, 120_000);
    afterAll(async () => {
      await here?.close();
      await browser?.close();
      await consoles.down();
    }, 60_000);

    const names = async () => (await console.client.fleet.get()).hosts.map(({ name }) => name).sort();
    const press = (name: string | RegExp) => here.dialog.getByRole('button', { name }).first().click();

    it('marks a wrong SSH key path in the form, and connects once it is corrected there', async () => {
      const { page } = here;
      const { address, port, user } = consoles.addressOf(0, 'db-1');
      await here.button('Add host').click();
      for (const [label, text] of Object.entries({ Name: 'db-1', Address: address, Port: String(port), User: user }))
        await page.getByLabel(label, { exact: true }).fill(text);
      await page.getByLabel('Log in with').selectOption('key');
      const path = page.getByLabel('Path to the private key');
      await path.fill(`${consoles.lab.clientKeyPath}x`);
      await press('Connect');
      await here.shown(here.dialog, /cannot be used.*the host was not contacted/);
      expect(await path.getAttribute('aria-invalid')).toBe('true');
      // Wait for the host's row, so that the check below includes it.
      await here.at('host-row-db-1').waitFor();
      expect(await page.locator('body').innerText()).not.toMatch(/refused/);
      await path.fill(consoles.lab.clientKeyPath);
      await press('Connect');
      await here.at('fingerprint').waitFor();
      await press(/trust this key/);
      await press('Done');
      expect(await names()).toEqual(['db-1']);
      await here.shown(here.at('host-row-db-1'), /reachable.*memory/s);
      expect(await here.at('host-row-db-1').innerText()).not.toMatch(/No response/);
    });

    it('does not reopen the dialog after the user navigates away and back', async () => {
      const { page } = here;
      await here.button('Add host').click();
      await here.dialog.waitFor();
      await page.evaluate("location.hash = '#/audit'");
      await page.getByRole('heading', { name: 'Audit' }).waitFor();
      await page.goBack();
      await here.at('host-row-db-1').waitFor();
      // A dialog would cover the button.
      await here.button('Import…').click();
      await here.shown(here.dialog, /^Import hosts/);
    });

    it('imports hosts from the SSH configuration, checks them, and selects them for a new cluster', async () => {
      await here.shown(here.dialog, /DB\.1.*in the fleet as db-1/s);
      await press('Select all');
      await press('Import 2 hosts');
      await expect.poll(() => here.at('fingerprint').count(), { timeout: 30_000 }).toBe(2);
      expect(await here.axeFinds()).toEqual([]);
      for (const name of ['db-2', 'db-3'])
        await here.dialog
          .getByRole('region', { name: `Confirm the host key of ${name}` })
          .getByRole('button')
          .click();
      await press('Check 3 hosts');
      expect(await names()).toEqual(['db-1', 'db-2', 'db-3']);
      await here.at('check-verdict').waitFor({ timeout: 90_000 });
      expect(await here.axeFinds()).toEqual([]);
      await press('Create cluster');
      await here.shown(here.dialog, /3 voters, tolerates 1 failure/);
      expect(here.complaints).toEqual([]);
    });

    it('imports a group of an Ansible inventory, and reports the parts that it ignores', async () => {
      const { page } = here;
      await press('Cancel');
      const { hostId = '' } = (await console.client.fleet.get()).hosts.find(({ name }) => name === 'db-3') ?? {};
      await console.client.hosts.remove({ hostId });
      const inventory = [
        '[db]',
        'first ansible_host=DB.1',
        'third ansible_host=DB.3',
        '[web]',
        'web[1:2].invalid',
        'web3.invalid ansible_user="{{ who }}"',
      ];
      writeFileSync(join(consoles.dist, 'home/hosts.ini'), inventory.join('\n'));
      await here.button('Import…').click();
      await press('Ansible inventory');
      const path = page.getByLabel('Inventory', { exact: true });
      await path.fill('~/hosts');
      await press('Read');
      await here.shown(here.dialog, /no such file/);
      await path.fill('~/hosts.ini');
      await press('Read');
      await here.shown(
        here.dialog,
        /in the fleet as db-1.*web3.invalid is skipped: .*line 6: ansible_user is a Jinja/s,
      );
      expect(await here.axeFinds()).toEqual([]);
      await page.getByLabel('Group').selectOption('db');
      await press('Select all');
      await press('Import 1 host');
      await here.shown(here.at('new-host'), /third.*reachable/s);
      expect(await names()).toEqual(['db-1', 'db-2', 'third']);
      expect(here.complaints).toEqual([]);
    });
  },
);
