/** How the console shows unhealthy hosts. The hosts are fake, and the engine's real rules evaluate them. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { root } from '../../fixtures/cli/synod.ts';
import { serveFakeEngine } from '../../fixtures/fake-engine/serve.ts';
import { axeFinds, type ConsolePage, hasChromium, launchBrowser, openConsole } from '../../fixtures/console/browser.ts';

const runs = hasChromium && existsSync(join(root, 'dist/app/index.html'));
const PATIENCE = { timeout: 20_000 };

describe.skipIf(!runs)("the console's host screens", { timeout: 60_000 }, () => {
  let engine: Awaited<ReturnType<typeof serveFakeEngine>>;
  let browser: Browser;
  let opened: ConsolePage;

  beforeAll(async () => {
    engine = await serveFakeEngine({ app: join(root, 'dist/app'), port: 0, scenario: 'sick' });
    browser = await launchBrowser();
    opened = await openConsole(browser, engine.url, { colorScheme: 'dark', width: 1280, height: 900 });
  });
  afterAll(async () => {
    await browser?.close();
    await engine?.close();
  });

  const at = (id: string) => opened.page.getByTestId(id);
  const shown = (id: string, wanted: RegExp) => expect.poll(() => at(id).innerText(), PATIENCE).toMatch(wanted);
  const link = (name: string) => opened.page.getByRole('link', { name, exact: true });
  const rows = () => opened.page.getByRole('rowheader').allInnerTexts();

  async function openHost(name: string): Promise<void> {
    await opened.page.getByRole('link', { name: /^Fleet/ }).click();
    await link(name).click();
    await opened.page.getByRole('heading', { name, level: 1 }).waitFor(PATIENCE);
  }

  it('list unhealthy hosts first, each with its reason, and sort by a column', async () => {
    await shown('host-row-host-2', /SMART says that it is failing.*and 4 more/s);
    await expect.poll(rows, PATIENCE).toEqual(['host-2', 'host-5', 'host-3', 'host-4', 'host-6', 'host-1']);
    await shown('host-row-host-5', /Last response .* ago\. The metrics are from that time\. .*did not respond/);
    await opened.page.getByRole('button', { name: 'clock' }).click();
    await expect.poll(async () => (await rows())[0], PATIENCE).toBe('host-6');
    expect(await axeFinds(opened.page)).toEqual([]);
  });

  it('show which SMART values of a failing drive have changed, and what that means', async () => {
    await openHost('host-2');
    await shown('host-answer', /Critical/);
    await shown('busiest-programs', /93 %\s+zstd nightly-backup\.service/);
    await link('Hardware').click();
    await shown('storage-chain', /md0\s+being rebuilt, 37 % done.*sdb\s+missing.*VBG2J77A/s);
    await shown('network-cards', /eno2\s+bond0\s+up\s+1 Gbit/);
    await shown('drive-/dev/sda', /Reallocated_Sector_Ct 0 → 24 since .*surface or its cells are wearing out/s);
    await shown('node-watches', /SMART data of one drive\. No alerts are sent.*it is failing/s);
    expect(await axeFinds(opened.page)).toEqual([]);
    await opened.page.getByRole('button', { name: 'Accept these changes…' }).click();
    await at('accept-drives').click();
    await expect.poll(() => opened.page.getByRole('dialog').count(), PATIENCE).toBe(0);
    await expect.poll(() => at('drive-/dev/sda').innerText(), PATIENCE).not.toMatch(/0 → 24/);
  });

  it('forecast when a filling disk will be full', async () => {
    await openHost('host-3');
    await shown('findings', /Disk \/var\/lib\/synod: 89 % of its space is used/);
    await shown('disks', /in about 3 d\b/);
    expect(await axeFinds(opened.page)).toEqual([]);
  });

  it('report corrected memory errors and a clock offset', async () => {
    await openHost('host-4');
    await shown('findings', /41 errors were corrected/);
    await openHost('host-6');
    await link('Hardware').click();
    await shown('host-why', /Clock: It differs by 2400 ± 2 ms/);
  });

  it('show an unreachable host as unknown, with the cause and its last response time', async () => {
    await openHost('host-5');
    await shown('host-answer', /Unknown/);
    await shown('host-why', /been unreachable for .*did not respond within 5 s.*Last response at/);
    expect(await at('findings').count()).toBe(0);
    expect(await axeFinds(opened.page)).toEqual([]);
  });

  it('list the host health checks that could not run, with the reason', async () => {
    await openHost('host-1');
    await shown('host-answer', /Healthy/);
    await opened.page.getByRole('button', { name: 'Not checked' }).click();
    await shown('not-checked', /drives\s+smartctl is not installed/);
    await link('Setup').click();
    expect(await axeFinds(opened.page)).toEqual([]);
    expect(opened.complaints).toEqual([]);
  });
});

if (!runs) it('skipped: needs a build and Chromium (Debian: chromium)', ({ skip }) => skip());
