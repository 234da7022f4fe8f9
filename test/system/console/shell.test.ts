/** The command palette, shortcuts, URLs, preferences and incident badge, with a fake cluster that has no quorum. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterTabs, clusterTabNames } from '../../../app/route/route.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { serveFakeEngine } from '../../fixtures/fake-engine/serve.ts';
import {
  axeFindsInBothThemes,
  type ConsolePage,
  hasChromium,
  launchBrowser,
  openConsole,
} from '../../fixtures/console/browser.ts';

const app = join(root, 'dist/app');
const runs = hasChromium && existsSync(join(app, 'index.html'));
const PATIENCE = { timeout: 20_000 };
const cluster = '#/cluster/c-orders01';

/** Scrolls to the end, and measures the status, what is scrolled below the content, and the tables that are too wide. */
const SCROLLED_DOWN = `{
  const main = document.querySelector('main');
  main.scrollTop = main.scrollHeight;
  const holders = [...main.querySelectorAll('table')].map((table) => table.parentElement);
  ({
    bandTop: main.querySelector('[data-status]').getBoundingClientRect().top,
    emptyBelow: Math.min(main.scrollTop, main.clientHeight - main.lastElementChild.getBoundingClientRect().bottom),
    sideways: holders.filter((holder) => holder.scrollWidth > holder.clientWidth).length,
  });
}`;

describe.skipIf(!runs)("the console's navigation", { timeout: 120_000 }, () => {
  let engine: Awaited<ReturnType<typeof serveFakeEngine>>;
  let browser: Browser;
  let opened: ConsolePage;
  let page: Page;

  beforeAll(async () => {
    engine = await serveFakeEngine({ app, port: 0, scenario: 'lost' });
    browser = await launchBrowser();
    const look = { colorScheme: 'dark', width: 1280, height: 900, timezoneId: 'Asia/Tokyo' } as const;
    opened = await openConsole(browser, engine.url, look);
    page = opened.page;
    await page.getByTestId('cluster-card').waitFor(PATIENCE);
  });
  afterAll(async () => {
    await browser?.close();
    await engine?.close();
  });

  const press = async (...keys: readonly string[]) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  const isAt = (hash: string) => expect.poll(() => new URL(page.url()).hash, PATIENCE).toBe(hash);
  const shown = (locator: Locator, wanted: RegExp) => expect.poll(() => locator.innerText(), PATIENCE).toMatch(wanted);
  const popups = () => page.locator('[role=dialog], [role=menu]');
  async function closePopup(): Promise<void> {
    await press('Escape');
    await expect.poll(() => popups().count(), PATIENCE).toBe(0);
  }
  /** As somebody without a mouse gets there. */
  async function tabTo(wanted: Locator): Promise<void> {
    const focused = wanted.and(page.locator(':focus'));
    for (let presses = 0; (await focused.count()) === 0; presses += 1) {
      expect(presses, 'presses of Tab').toBeLessThan(100);
      await press('Tab');
    }
  }
  const link = (name: string) => page.getByRole('link', { name, exact: true });

  it('opens menus by mouse and keyboard, also on first use, and restores the focus on closing', async () => {
    await page.goto(`${engine.url.split('#')[0]}${cluster}`);
    const trigger = page.getByRole('button', { name: 'More actions for orders-eu' });
    const first = page.getByRole('menuitem').first();
    const highlightOfFirst = () => expect.poll(() => first.getAttribute('data-highlighted'), PATIENCE);
    await trigger.waitFor(PATIENCE);
    expect(await trigger.getAttribute('aria-haspopup')).toBe('menu');
    for (const key of ['ArrowDown', 'Enter', ' ']) {
      await page.reload();
      await trigger.focus();
      await press(key);
      await first.waitFor(PATIENCE);
      // The menu moves the focus a moment after each key.
      await highlightOfFirst().toBe('');
      await press('ArrowDown');
      await highlightOfFirst().toBe(null);
      await press('ArrowUp');
      await highlightOfFirst().toBe('');
      await closePopup();
      await expect.poll(() => trigger.and(page.locator(':focus')).count(), PATIENCE).toBe(1);
    }
    await page.reload();
    for (let times = 0; times < 2; times += 1) {
      await trigger.click();
      await first.waitFor(PATIENCE);
      expect(await trigger.getAttribute('aria-expanded')).toBe('true');
      await trigger.click();
      await expect.poll(() => popups().count(), PATIENCE).toBe(0);
    }
  });

  it('opens a screen from the command palette, and previews an action instead of running it', async () => {
    const choose = async (letters: string, first: RegExp) => {
      await press('Control+k');
      await page.keyboard.type(letters);
      await shown(page.getByTestId('palette').getByRole('option').first(), first);
      await press('Enter');
    };
    await choose('host-2', /^host-2\s/);
    await isAt('#/host/h-host0002/overview');
    await choose('kill node-4', /^Kill node-4\s/);
    await shown(page.getByRole('dialog'), /Kill node-4/);
    await page.getByTestId('preview-run').waitFor(PATIENCE);
    await closePopup();
    expect(engine.refused).not.toContain('changes.run');
  });

  it('finds an action in the command palette that a slow backend lists only after the palette has opened', async () => {
    const answer = engine.stall();
    await press('Control+k');
    await page.keyboard.type('kill node-4');
    await shown(page.getByTestId('palette'), /Nothing found/);
    answer();
    await shown(page.getByTestId('palette').getByRole('option').first(), /^Kill node-4\s/);
    await press('Enter');
    await page.getByTestId('preview-run').waitFor(PATIENCE);
    await closePopup();
  });

  it('reopens the command palette when Ctrl+K is pressed just as it closes', async () => {
    await press('Control+k');
    await page.keyboard.type('host-2');
    await shown(page.getByTestId('palette').getByRole('option').first(), /^host-2\s/);
    await page.evaluate(`new MutationObserver((_, observer) => {
      if (document.querySelector('[role=dialog]')) return;
      observer.disconnect();
      dispatchEvent(new KeyboardEvent('keydown', { key: 'k', ctrlKey: true }));
    }).observe(document.body, { childList: true, subtree: true })`);
    await press('Enter');
    await expect.poll(() => page.getByTestId('palette').locator('input:focus').inputValue(), PATIENCE).toBe('');
    await closePopup();
  });

  it('loses no keystroke when the command palette is used twice in a row while the backend is slow', async () => {
    const answer = engine.stall();
    for (const text of ['charts', 'alerts']) {
      await press('Control+k');
      await page.keyboard.insertText(text);
      await press('Enter');
    }
    answer();
    await isAt(`${cluster}/alerts`);
  });

  it('has a keyboard shortcut for each screen, and lists the shortcuts', async () => {
    await press('?');
    await shown(page.getByRole('dialog'), /c\s+Charts; again: Clients/);
    await press('n');
    await closePopup();
    await isAt(`${cluster}/alerts`);
    const places = { a: '#/audit', p: '#/settings', f: '#/fleet' };
    for (const [key, hash] of Object.entries(places)) {
      await press('g', key);
      await isAt(hash);
    }
    await press('1');
    await isAt(`${cluster}/overview`);
    const tabs = [
      'charts',
      'clients',
      'nodes',
      'log',
      'journal',
      'data',
      'drills',
      'faults',
      'alerts',
      'access',
      'settings',
      'backups',
      'overview',
    ];
    for (const [at, tab] of tabs.entries()) {
      const key = 'ccnplddfaasbo'.charAt(at);
      await press(key);
      await isAt(`${cluster}/${tab}`);
      await shown(page.locator('main'), /orders-eu/);
    }
    await press('d');
    await page.getByTestId('key-prefix').waitFor(PATIENCE);
    await press('/', 'n', 'o');
    expect(await page.getByTestId('key-prefix').inputValue()).toBe('no');
    await isAt(`${cluster}/data`);
  });

  it('reaches the host, preferences and About screens with only Tab and Enter', async () => {
    await press('Escape', 'Escape', 'g', 'f');
    await isAt('#/fleet');
    await tabTo(link('host-1'));
    await press('Enter');
    for (const tab of ['Hardware', 'Logs', 'Setup', 'Overview']) {
      await tabTo(link(tab));
      await press('Enter');
      await isAt(`#/host/h-host0001/${tab === 'Logs' ? 'journal' : tab.toLowerCase()}`);
    }
    await tabTo(link('Preferences'));
    await press('Enter');
    await tabTo(link('About Synod'));
    await press('Enter');
    await isAt('#/about');
    await tabTo(page.locator('summary', { hasText: 'etcd and gRPC' }));
    await press('Enter');
    await shown(page.locator('details[open]'), /Copyright 2015 The gRPC Authors/);
  });

  it('follows a URL change that happens just as a screen first renders', async () => {
    await page.goto(`${engine.url}/${cluster}/journal`);
    await page.getByTestId('journal-lines').waitFor(PATIENCE);
    await page.evaluate(`
      const seen = new MutationObserver(() => {
        if (document.querySelector('[data-testid=key-detail]') === null) return;
        seen.disconnect();
        location.hash = '${cluster}/data';
      });
      seen.observe(document.body, { childList: true, subtree: true });
      location.hash = '${cluster}/data/config%2Flimits';
    `);
    await shown(page.getByTestId('key-list'), /^config\//);
    await isAt(`${cluster}/data`);
  });

  it('shows the tab that was clicked even if the browser has no time for rendering in the background', async () => {
    await page.goto(`${engine.url}/${cluster}/access`);
    const current = page.locator('main nav [aria-current=page]').last();
    await shown(current, /^Access$/);
    // React does such work in the messages of a channel.
    await page.evaluate('void (MessagePort.prototype.postMessage = () => {})');
    try {
      await link('Backups and alerts').click();
      await shown(current, /^Backups$/);
    } finally {
      await page.reload();
    }
  });

  it('opens the screen that a URL names, and goes back', async () => {
    await page.goto(`${engine.url}/${cluster}/journal`);
    await page.getByTestId('journal-lines').waitFor(PATIENCE);
    await page.goto(`${engine.url}/${cluster}/data/config%2Flimits`);
    await shown(page.getByTestId('key-detail'), /config\/limits/);
    await press('d');
    await shown(page.getByTestId('key-list'), /^config\//);
    await page.goto(`${engine.url}/#/host/host-3/journal`);
    await shown(page.getByTestId('journal-lines'), /sshd.*Accepted publickey/s);
    await page.goto(`${engine.url}/#/host/h-nobody01`);
    await shown(page.locator('main'), /Host not found/);
    await page.goBack();
    await isAt('#/host/h-host0003/journal');
    await press('Escape');
    await isAt(`${cluster}/data`);
  });

  it("shows an outage banner on every cluster screen and the cluster's overview card, with a button to end the outage", async () => {
    const band = page.getByTestId('outage');
    for (const tab of clusterTabs) {
      await page.goto(`${engine.url}/${cluster}/${tab}`);
      const current = () => page.locator('main [aria-current=page]').allInnerTexts();
      await expect.poll(current, PATIENCE).toEqual(clusterTabNames[tab]);
      await shown(band, /Writes have stopped[^]*node-1, node-2 and node-3 on .* are stopped/);
      const { bandTop, emptyBelow, sideways } = await page.evaluate<Record<string, number>>(SCROLLED_DOWN);
      expect({ bandTop, sideways }, tab).toEqual({ bandTop: 0, sideways: 0 });
      expect(emptyBelow, tab).toBeLessThan(2);
    }
    await page.goto(`${engine.url}/#/fleet`);
    await shown(page.getByTestId('cluster-card').getByTestId('outage'), /Writes have stopped/);
    await page.getByTestId('outage-end').click();
    await shown(page.getByRole('dialog'), /Start node-1, node-2 and node-3[^]*2 of 5, no writes|0 of 5, no writes/);
    await shown(page.getByTestId('preview-run'), /^Start node-1, node-2 and node-3$/);
    await closePopup();
    // Beside the band the card is a link still; it covers what stands on it.
    await page.getByTestId('cluster-card').getByRole('term').first().click({ force: true });
    await isAt(`${cluster}/overview`);
  });

  it('moves through the visited screens with the Back and Forward buttons', async () => {
    await page.goto(`${engine.url}/#/audit`);
    await page.goto(`${engine.url}/#/settings`);
    await page.getByRole('button', { name: /^Back/ }).click();
    await isAt('#/audit');
    await page.getByRole('button', { name: /^Forward/ }).click();
    await isAt('#/settings');
    await page.getByRole('button', { name: /^Back/ }).click();
    await isAt('#/audit');
  });

  it('never scrolls sideways or as a whole page in the smallest window', async () => {
    await page.setViewportSize({ width: 960, height: 640 });
    for (const screen of ['#/fleet', `${cluster}/overview`, `${cluster}/nodes`, '#/host/h-host0001/overview']) {
      await page.goto(`${engine.url}/${screen}`);
      await page.locator('main h1').waitFor(PATIENCE);
      await page
        .getByTestId(screen === '#/fleet' ? 'host-row-host-1' : 'outage')
        .or(page.getByTestId('disks'))
        .first()
        .waitFor(PATIENCE);
      const excess = `[document.querySelector('main'), document.documentElement].map((e) => e.scrollWidth - e.clientWidth)`;
      expect(await page.evaluate(excess), screen).toEqual([0, 0]);
      expect(await page.evaluate('document.documentElement.scrollHeight - innerHeight'), screen).toBe(0);
    }
    await page.setViewportSize({ width: 1280, height: 900 });
  });

  it('keeps the six overview charts 120 px high at 1280 x 800, and previews a partition there', async () => {
    await page.setViewportSize({ width: 1280, height: 800 });
    await page.goto(`${engine.url}/${cluster}/overview`);
    await page.getByRole('figure', { name: 'Log progress' }).scrollIntoViewIfNeeded(PATIENCE);
    await expect.poll(() => page.getByTestId('plot').count(), PATIENCE).toBe(6);
    for (const plot of await page.getByTestId('plot').all())
      expect((await plot.boundingBox())?.height).toBeGreaterThanOrEqual(120);
    await page.getByRole('button', { name: 'More actions for orders-eu' }).click();
    await page.getByRole('menuitem', { name: 'Isolate node-4' }).click();
    await shown(page.getByRole('dialog'), /Isolate node-4/);
    await closePopup();
  });

  it('keeps the theme and time zone after a reload', async () => {
    const choose = async (name: string) => {
      await tabTo(page.getByRole('button', { name, exact: true }));
      await press('Enter');
    };
    /** The engine says that it was started an hour ago. */
    const hoursSinceStart = async () => {
      const since = /Since (\S+ \S+) (UTC|\+09:00)\./.exec(await page.getByTestId('about').innerText())?.[1];
      return Math.round((Date.now() - Date.parse(`${since}Z`)) / 3_600_000);
    };
    const background = () => page.evaluate('getComputedStyle(document.body).backgroundColor');
    await press('g', 'p');
    await expect.poll(hoursSinceStart, PATIENCE).toBe(1 - 9);
    const dark = await background();
    await choose('Light');
    await choose('UTC');
    await page.reload();
    await expect.poll(hoursSinceStart, PATIENCE).toBe(1);
    expect(await background()).not.toBe(dark);
    await choose('System');
    await expect.poll(background).toBe(dark);
  });

  it('marks a new incident as unread, and keeps its start time and read state after a reload', async () => {
    const entry = page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: /^Incidents/ });
    const list = page.getByTestId('incident-list');
    await shown(entry, /[1-9] unread/);
    expect(await page.title()).toMatch(/^\([1-9]\) Preferences/);
    await tabTo(entry);
    await press('Enter');
    await shown(list, /orders-eu has no quorum/);
    const began = /\d\d:\d\d:\d\d UTC/.exec(await list.innerText())?.[0];
    await shown(entry, /^Incidents\s*$/);
    // An address without a screen reopens the last one.
    await page.goto(engine.url);
    await shown(list, new RegExp(`${began}\\s+open for`));
    await shown(entry, /^Incidents\s*$/);
    await list.getByRole('link', { name: /has no quorum/ }).click();
    await expect.poll(() => new URL(page.url()).hash, PATIENCE).toMatch(/^#\/incidents\/c-orders01\?from=/);
    await press('1');
    await expect.poll(() => page.url(), PATIENCE).toContain(`${cluster}/overview?from=`);
    await entry.click();
    await isAt('#/incidents/c-orders01');
  });

  it('has no axe accessibility violation with the command palette, the shortcut list or a menu open, in both themes', async () => {
    const openings = {
      palette: () => press('Control+k'),
      keys: () => press('?'),
      menu: () => page.getByRole('button', { name: 'More actions for orders-eu' }).click(),
    };
    await press('1');
    for (const [name, open] of Object.entries(openings)) {
      await open();
      await popups().first().waitFor(PATIENCE);
      expect(await axeFindsInBothThemes(page, '[role=dialog], [role=menu]'), name).toEqual([]);
      await closePopup();
    }
    expect(opened.complaints).toEqual([]);
  });
});

if (!runs) it('skipped: needs a build and Chromium (Debian: chromium)', ({ skip }) => skip());
