/**
 * Host prompts and membership changes in the console: a host with a passphrase-protected key is added and gets a new
 * node, and other nodes are moved to another directory, replaced and removed.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { isBuilt } from '../../fixtures/cli/synod.ts';
import { buildResources, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';
import { AnyClient } from '../../fixtures/etcd/any-call.ts';
import { hasSsh } from '../../fixtures/ssh/places.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';

const runs = isBuilt && hasChromium && hasSsh && process.platform === 'linux';
const passphrase = 'correct horse battery staple';

describe.skipIf(!runs)('SSH prompts and membership changes in the console', { timeout: 120_000 }, () => {
  const consoles = new Consoles();
  let console: Console;
  let browser: Browser;
  let here: ConsoleInBrowser;
  let clusterId = '';

  beforeAll(async () => {
    const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, 4);
    console = await consoles.start(resources, ['db-1', 'db-2', 'db-3']);
    const hostIds = console.hosts.map((host) => host.hostId);
    const request = { name: 'orders', hostIds, peerPort: 17_880, clientPort: 17_879, place: 'home' as const };
    const created = await runChange(console.client, { kind: 'clusterCreate', ...request });
    await succeeded(console.client, created.operationId);
    clusterId = created.clusterId;
    browser = await launchBrowser();
    here = await ConsoleInBrowser.open(browser, console);
  }, 120_000);
  afterAll(async () => {
    await here?.close();
    await browser?.close();
    await consoles.down();
  }, 60_000);

  const clusterNow = async () => (await console.client.fleet.get()).clusters.find((one) => one.clusterId === clusterId);

  it('adding a host with a locked key asks for the passphrase, keeps a postponed prompt, and asks again after a wrong answer', async () => {
    const { page } = here;
    const locked = join(consoles.dist, 'locked');
    copyFileSync(consoles.lab.clientKeyPath, locked);
    execFileSync('ssh-keygen', ['-q', '-p', '-P', '', '-N', passphrase, '-f', locked]);
    const { address, port, user } = consoles.addressOf(3, 'db-4');
    await here.button('Add host').first().click();
    await page.getByLabel('Name').fill('db-4');
    await page.getByLabel('Address').fill(address);
    await page.getByLabel('Port', { exact: true }).fill(String(port));
    await page.getByLabel('User').fill(user);
    await page.getByLabel('Log in with').selectOption('key');
    await page.getByLabel('Path to the private key').fill(locked);
    await here.button('Connect').click();
    await page.getByRole('button', { name: /trust this key/ }).click();

    const prompt = here.at('prompt');
    const dialog = page.getByRole('dialog').filter({ has: prompt });
    await here.shown(dialog, /Passphrase of the key for db-4/);
    expect(await here.axeFinds()).toEqual([]);
    await dialog.getByRole('button', { name: 'Not now' }).click();
    await here.button('Finish later').click();
    await page.getByRole('link', { name: 'db-4', exact: true }).click();
    await here.shown(here.at('host-screen'), /asks for its passphrase|passphrase/i);

    await page.getByLabel('Password or passphrase').fill('wrong');
    await page.getByRole('button', { name: 'Log in' }).click();
    const waiting = page.getByRole('complementary', { name: 'Pending prompts' });
    await here.shown(waiting, /1 host is waiting for an answer: db-4/);
    await waiting.getByRole('button', { name: 'Answer…' }).click();
    await here.shown(dialog, /The last answer was not accepted/);
    await prompt.getByLabel('Passphrase').fill(passphrase);
    await here.at('prompt-answer').press('Enter');
    await here.shown(here.at('host-screen'), /\breachable/);

    await here.tab('Setup');
    await here.at('host-change').click();
    await page.getByLabel('SSH client').selectOption('openssh');
    await page.getByLabel('Jump hosts').fill('-oProxyCommand=x');
    await here.shown(here.dialog, /specify jump hosts as/);
    await page.getByLabel('Jump hosts').fill('none');
    expect(await here.axeFinds()).toEqual([]);
    await here.at('host-change-show').click();
    await here.shown(here.dialog, /use the host key to verify that it is the same machine/);
    await here.at('host-change-run').click();
    await expect
      .poll(async () => (await console.client.fleet.get()).hosts.find(({ name }) => name === 'db-4'), {
        timeout: 30_000,
      })
      .toMatchObject({ transport: 'openssh', via: 'none', reachability: { state: 'reachable' } });
    await here.shown(here.dialog, /Synod now connects to db-4 with these settings/);
    await here.closeDialog();

    await here.at('host-remove').click();
    await here.shown(here.at('host-removal'), /Nothing is changed on the host/);
    await here.dialog.getByRole('button', { name: 'Cancel' }).click();
  });

  it('adding a node first shows the effect on the quorum', async () => {
    const { page } = here;
    await page
      .getByRole('link', { name: /orders\b/ })
      .first()
      .click();
    await here.tab('Nodes');
    await here.at('members-add').click();
    await page.getByLabel('Host for the new node').selectOption({ label: `db-4, ${consoles.lab.hosts[3]?.address}` });
    await here.at('members-show').click();
    await here.shown(here.at('members-preview'), /after\s+4\s+3\s+4\s+1 tolerated/);
    expect(await here.at('members-preview').innerText()).toMatch(/4 voters tolerate no more failures than 3;/);
    expect(await here.axeFinds()).toEqual([]);
    await here.at('members-run').click();
    await here.succeeds(here.dialog);
    await here.closeDialog();
    await here.shown(here.at('members-card'), /4 voters, quorum 3/);
  });

  it('shows every field of the form that replaces a node without scrolling in a window of 1280 by 800', async () => {
    const { page } = here;
    const size = page.viewportSize()!;
    await page.setViewportSize({ width: 1280, height: 800 });
    onTestFinished(() => page.setViewportSize(size));
    await here.at('actions-node-1').click();
    await page.getByRole('menuitem', { name: /^Replace/ }).click();
    await page.getByLabel('Host for the new node').selectOption({ index: 1 });
    await here.at('members-show').click();
    await here.at('members-preview').waitFor();
    const uncovered = await page.evaluate(`[...document.querySelectorAll('[role=dialog] input')].map((field) => {
      const { left, bottom } = field.getBoundingClientRect();
      return document.elementFromPoint(left + 8, bottom - 2) === field;
    })`);
    expect(uncovered).toEqual([true, true]);
    await here.closeDialog();
  });

  it('moves the data of a node to another folder of its host', async () => {
    const folder = join(consoles.dist, 'disk2');
    mkdirSync(folder);
    const node = (await clusterNow())?.nodes.find(({ name }) => name === 'orders-2' || name === 'node-2');
    await here.at(`actions-${node?.name}`).click();
    await here.at(`action-move-${node?.name}`).click();
    await here.page.getByLabel('New data directory').fill(folder);
    await here.at('members-show').click();
    await here.shown(here.at('members-preview'), /copy its data and verify the copy with SHA-256/);
    await here.at('members-run').click();
    await here.succeeds(here.dialog);
    await here.closeDialog();
    expect(readdirSync(folder)).not.toEqual([]);
  });

  it('replaces a node on its own host', async () => {
    const node = (await clusterNow())?.nodes.at(-1);
    await here.at(`actions-${node?.name}`).click();
    await here.at(`action-replace-${node?.name}`).click();
    await here.page.getByLabel('Host for the new node').selectOption(node?.hostId ?? '');
    await here.at('members-show').click();
    await here.shown(here.dialog, new RegExp(`Replace ${node?.name} of orders by a new node on its own host`));
    await here.page.getByLabel(/^Type .* to confirm/).fill(node?.name ?? '');
    await here.at('members-run').click();
    await here.succeeds(here.dialog);
    await here.closeDialog();
    const now = (await clusterNow())?.nodes.find(({ hostId }) => hostId === node?.hostId);
    expect(now).toMatchObject({ standing: 'voter' });
    expect(now?.nodeId).not.toBe(node?.nodeId);
  });

  it('removes a node only once its name was typed', async () => {
    const node = (await clusterNow())?.nodes[0];
    await here.at(`actions-${node?.name}`).click();
    await here.at(`action-remove-${node?.name}`).click();
    await here.at('members-show').click();
    await here.shown(here.at('members-preview'), /after\s+3\s+2\s+3\s+1 tolerated/);
    // A new preview needs a new confirmation.
    await here.page.getByLabel(/^Type .* to confirm/).fill(node?.name ?? '');
    await here.dialog.getByRole('button', { name: 'Check again' }).click();
    await here.at('members-preview').waitFor();
    expect(await here.at('members-run').isDisabled()).toBe(true);
    await here.page.getByLabel(/^Type .* to confirm/).fill(node?.name ?? '');
    await here.at('members-run').click();
    await here.succeeds(here.dialog);
    await here.closeDialog();
    await here.shown(here.at('members-card'), /3 voters, quorum 2/);
    expect((await clusterNow())?.nodes.map(({ nodeId }) => nodeId)).not.toContain(node?.nodeId);
    expect(here.complaints).toEqual([]);
  });

  it('adds a member that an etcd client has created to the stored cluster definition', async () => {
    const { endpoints, tls } = await console.client.clusters.access({ clusterId });
    const read = (path = '') => readFileSync(path, 'utf8');
    const client = new AnyClient({
      endpoint: endpoints[0] ?? '',
      tls: { ca: read(tls?.ca), cert: read(tls?.cert), key: read(tls?.key) },
    });
    onTestFinished(() => client.close());
    await client.must('cluster/member/add', { peerURLs: [`https://${consoles.lab.hosts[0]?.address}:17882`] });
    await here.tab('Settings');
    await here.at('apply-open').click();
    await here.shown(here.dialog, /membership was changed outside this console/);
    await here.at('work-run').click();
    await here.succeeds(here.dialog);
    expect((await clusterNow())?.unfinished).toEqual([expect.stringContaining('was added by an etcd client')]);
  });
});

if (!runs) it('skipped: needs a build, ssh and Chromium (Debian: openssh-client, chromium)', ({ skip }) => skip());
