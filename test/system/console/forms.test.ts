/** Typical input mistakes in the console's forms. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { isBuilt } from '../../fixtures/cli/synod.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';
import { acceptAndRun } from '../../fixtures/engine/changes.ts';
import { buildResources, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';

const CLIENT_PORT = 17_795;

describe.skipIf(!isBuilt || !hasChromium || process.platform !== 'linux')('console forms', { timeout: 120_000 }, () => {
  const consoles = new Consoles();
  let client: Console['client'];
  let browser: Browser;
  let here: ConsoleInBrowser;
  let clusterId: string;

  beforeAll(async () => {
    const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, 2);
    const home = join(consoles.dist, 'home');
    mkdirSync(join(home, '.ssh'), { recursive: true });
    const { address, port, user } = consoles.addressOf(1, 'db-5');
    writeFileSync(join(home, '.ssh/config'), `Host db-5 five\n HostName ${address}\n Port ${port}\n User ${user}\n`);
    const console = await consoles.start(resources, ['db1'], { sshWorld: { home, environment: {} } });
    client = console.client;
    const hostIds = console.hosts.map(({ hostId }) => hostId);
    const order = { name: 'orders', hostIds, peerPort: CLIENT_PORT + 1, clientPort: CLIENT_PORT };
    const created = await runChange(client, { kind: 'clusterCreate', ...order });
    clusterId = created.clusterId;
    await succeeded(client, created.operationId);
    browser = await launchBrowser();
    here = await ConsoleInBrowser.open(browser, console);
  }, 120_000);
  afterAll(async () => {
    await here?.close();
    await browser?.close();
    await consoles.down();
  }, 60_000);

  const open = (path: string) => here.page.evaluate(`location.hash = '#/${path}'`);
  const field = (label: string) => here.page.getByLabel(label, { exact: true });
  const button = (name: string) => here.dialog.getByRole('button', { name, exact: true });

  it('select a machine only once for import if it has two host names', async () => {
    await open('fleet');
    await here.button('Add host').click();
    await button('Import hosts…').click();
    await button('Select all').click();
    await here.shown(here.dialog, /the same as db-5.*Import 1 host/s);
    await here.closeDialog();
  });

  it("trim spaces in a host's login fields, and label an unconfirmed host key in plain words", async () => {
    await here.button('Add host').click();
    await here.shown(here.dialog, /Fill in or correct the form/);
    const { address, port, user } = consoles.addressOf(1, 'db-5');
    await field('Log in with').selectOption('key');
    const { clientKeyPath: path } = consoles.lab;
    const typed = { Name: 'db-5', Address: address, Port: port, User: user, 'Path to the private key': path };
    for (const [label, text] of Object.entries(typed)) await field(label).fill(`${text} `);
    await button('Connect').click();
    await here.at('fingerprint').waitFor();
    await here.closeDialog();
    expect((await client.fleet.get()).hosts).toContainEqual(
      expect.objectContaining({ name: 'db-5', user, auth: { kind: 'key', path } }),
    );
    await open(`cluster/${clusterId}/nodes`);
    await here.at('members-add').click();
    await here.shown(here.dialog, /db-5, \S+ \(host key to confirm\)/);
    await here.closeDialog();
  });

  it('refuse settings that do not fit the cluster', async () => {
    await open(`cluster/${clusterId}/settings`);
    await here.at('maintain-settings').click();
    await field('Metrics port').fill(String(CLIENT_PORT));
    await field('Leader site').fill('east');
    await here.shown(here.dialog, /a node uses this port.*no host of the cluster has the label site=east/s);
    expect(await button('Save').isDisabled()).toBe(true);
    await here.closeDialog();
  });

  it('keep the new-cluster dialog open after a click outside it, and show the installation plan after a double click', async () => {
    await open('fleet');
    await here.button('Create cluster').first().dblclick();
    await field('Name').fill('billing');
    await here.dialog.getByRole('checkbox').first().check();
    await here.page.mouse.click(5, 5);
    await here.at('plan-cluster').dblclick({ delay: 50 });
    await here.shown(here.dialog, /^Create billing/);
    await button('Back').click();
    expect(await field('Name').inputValue()).toBe('billing');
    await field('Name').press('Enter');
    await here.shown(here.dialog, /^Create billing/);
    await here.closeDialog();
  });

  it('ignore the second click of a double click if it lands on a button that the first one did not press', async () => {
    await here.button('Create cluster').first().click();
    await field('Name').fill('billing');
    await button('Cancel').dispatchEvent('click', { detail: 2 });
    expect(await field('Name').inputValue()).toBe('billing');
    await here.closeDialog();
  });

  it('say that a host with a node cannot be removed because of that node', async () => {
    await open(`host/${(await client.fleet.get()).clusters[0]?.nodes[0]?.hostId}/setup`);
    await here.at('host-remove').click();
    expect(await here.at('host-remove-run').getAttribute('title')).toBe('db1 still has a node.');
    await here.closeDialog();
  });

  it('add a role even if Enter is pressed before the preview of the change has loaded', async () => {
    await open(`cluster/${clusterId}/access`);
    await here.at('role-add').click();
    await field('Name').fill('readers');
    await field('Name').press('Enter');
    await here.shown(here.at('roles'), /readers/);
    await here.dialog.waitFor({ state: 'hidden' });
  });

  it("submit nothing when Enter is pressed in a client's rate limit, in the backup retention or on a checkbox", async () => {
    const before = await client.audit.list({ limit: 1 });
    const pressEnter = async (input: Locator, run: Locator) => {
      await input.press('Enter');
      await run.click({ trial: true });
      await input.press('Enter');
      await run.click({ trial: true });
      await here.closeDialog();
    };
    await open(`cluster/${clusterId}/clients`);
    await here.page.keyboard.press('Control+k');
    await here.at('palette').getByRole('combobox').fill('limit a client');
    await here.page.getByRole('option', { name: /^Limit a client/ }).click();
    await field('Client').fill('billing');
    await field('Requests per second').fill('0');
    await pressEnter(field('Client'), here.at('limit-run'));
    await open(`cluster/${clusterId}/backups`);
    await here.at('backup-schedule').click();
    await field('Keep').fill('1h');
    await pressEnter(field('Keep'), here.at('work-run'));
    await open(`cluster/${clusterId}/access`);
    await here.at('user-add').click();
    await field('Name').fill('eve');
    await field('Set a password').uncheck();
    await pressEnter(field('Set a password'), here.at('key-change'));
    expect(await client.audit.list({ limit: 1 })).toEqual(before);
  });

  it('keep the filters of the role list and of the logs across a page reload', async () => {
    for (const role of 'abcdefgh')
      await runChange(client, { kind: 'usersChange', clusterId, change: { kind: 'roleAdd', role, permissions: [] } });
    await open(`cluster/${clusterId}/access`);
    await here.page.reload();
    await here
      .at('roles')
      .getByLabel(/^Filter/)
      .fill('none');
    await here.page.reload();
    await here.shown(here.at('roles'), /No role matches/);
    await open(`cluster/${clusterId}/journal`);
    await here.at('journal-filter').pressSequentially('no such');
    await field('Level').getByText('Errors').click();
    await here.page.reload();
    expect(await here.at('journal-filter').inputValue()).toBe('no such');
    expect(await field('Level').getByRole('button', { pressed: true }).innerText()).toBe('Errors');
  });

  it('delete a key when its name is typed as confirmation with a trailing space, followed by Enter', async () => {
    await client.keys.put({ clusterId, key: 'old', value: btoa('1'), seenRevision: 0, why: null });
    await open(`cluster/${clusterId}/data/old`);
    await here.page.getByRole('button', { name: /^Delete/ }).click();
    await field('Type the key to confirm').fill('old ');
    await field('Type the key to confirm').press('Enter');
    await expect
      .poll(() => client.audit.list({ limit: 1 }))
      .toMatchObject([{ kind: 'keyDelete', result: 'succeeded' }]);
    await here.dialog.waitFor({ state: 'hidden' });
  });

  it('refuse to erase existing values by importing a file that has only key names', async () => {
    await client.keys.put({ clusterId, key: 'a', value: btoa('precious'), seenRevision: 0, why: null });
    await open(`cluster/${clusterId}/data`);
    await here.at('keys-import').click();
    const buffer = Buffer.from(JSON.stringify({ header: {}, kvs: [{ key: btoa('a') }, { key: btoa('b') }], count: 2 }));
    await field('File').setInputFiles({ name: 'keys.json', mimeType: 'application/json', buffer });
    await here.shown(here.dialog, /All values in the file are empty/);
    expect(await button('Write 1 key').isDisabled()).toBe(false);
    await here.dialog.getByLabel(/^Overwrite 1 key/).click();
    await here.shown(here.dialog, /would erase the value of 1 key/);
    expect(await button('Write 2 keys').isDisabled()).toBe(true);
    await here.closeDialog();
  });

  it('say that the passwords do not match if the repeated one is shorter', async () => {
    await open(`cluster/${clusterId}/access`);
    await here.at('user-add').click();
    for (const [label, text] of Object.entries({
      Name: 'ann',
      Password: 'a secret ',
      'Repeat the password': 'a secret',
    }))
      await field(label).fill(text);
    await here.shown(here.dialog, /do not match.*Type the same password in both fields/s);
    await here.closeDialog();
  });

  it('open a key that ends in a slash, and find a key whose letter case differs', async () => {
    for (const key of ['app/', 'app/ключ'])
      await client.keys.put({ clusterId, key, value: btoa('its own value'), seenRevision: 0, why: null });
    await open(`cluster/${clusterId}/data/app%2F`);
    await here.shown(here.page.locator('main'), /its own value/);
    await field('Delimiter').selectOption({ label: 'none' });
    await here.shown(here.page.locator('main'), /app\/ключ.*its own value/s);
    await field('and contain').fill('КЛЮЧ');
    await here.shown(here.at('keys-count'), /^1 found/);
  });

  it('say why the buttons for a restore and for editing labels are disabled', async () => {
    await open('fleet');
    await here.at('fleet-menu').click();
    await here.at('fleet-restore').click();
    await here.shown(here.dialog, /A verified backup or point in time is needed first/);
    await here.closeDialog();
    await open(`host/${(await client.fleet.get()).hosts[0]?.hostId}/setup`);
    expect(await here.button('Save labels').getAttribute('title')).toBe('There is nothing to change.');
  });

  it("add an operator's note only once for two presses of Enter, and do not date it in the future", async () => {
    const [from, to] = [-60_000, 60_000].map((ms) => new Date(Date.now() + ms).toISOString());
    await open(`incidents/${clusterId}?from=${from}&to=${to}`);
    await field('Note').fill('paged');
    // Both arrive before the engine can answer.
    await here.page.evaluate(`(async () => {
      const { form } = document.querySelector('[aria-label=Note]');
      form.requestSubmit();
      for (let tick = 0; tick < 20; tick++) await null;
      form.requestSubmit();
    })()`);
    await here.shown(field('List of events'), /paged/);
    const { notes } = await client.incidents.activity({
      clusterId,
      fromUnixMs: Date.now() - 600_000,
      toUnixMs: Date.now(),
    });
    expect(notes).toMatchObject([{ text: 'paged' }]);
  });

  it('offer to admit clients that have a password but no certificate only once authentication is on', async () => {
    await open(`cluster/${clusterId}/access`);
    expect(await here.button('Admit…').getAttribute('title')).toBe('Turn authentication on first.');
    await here.at('auth-switch').click();
    await here.at('key-change').click();
    await here.button('Admit…').click();
    await button('Save').click();
    await here.shown(here.dialog, /Saved, but not applied: client certificates optional/);
    await here.closeDialog();
    await here.shown(here.at('password-only'), /are refused. A change is saved, but not applied/);
  });

  it("offer a destroyed cluster in the audit log's filter, and keep the filter across a page reload", async () => {
    // The screen of a destroyed cluster would lead to the fleet.
    await open('fleet');
    await succeeded(client, (await acceptAndRun(client, { kind: 'clusterDestroy', clusterId })).operationId);
    await open('audit');
    await field('Cluster').selectOption('orders');
    await field('Search names, commands…').pressSequentially('destroy ord');
    await field('From time').fill('-1h');
    await here.page.reload();
    await here.shown(here.at('audit-table'), /Destroy/);
    expect(await here.at('audit-table').innerText()).not.toContain('readers');
    const filter = ['Cluster', 'Search names, commands…', 'From time'].map((label) => field(label).inputValue());
    expect(await Promise.all(filter)).toEqual(['orders', 'destroy ord', '-1h']);
  });
});
