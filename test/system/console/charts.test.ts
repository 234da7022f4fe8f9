/** Uses the charts with a mouse, and on a busy computer, against a fake cluster. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { root } from '../../fixtures/cli/synod.ts';
import { serveFakeEngine } from '../../fixtures/fake-engine/serve.ts';
import { axeFinds, type ConsolePage, hasChromium, launchBrowser, openConsole } from '../../fixtures/console/browser.ts';

const app = join(root, 'dist/app');
const runs = hasChromium && existsSync(join(app, 'index.html'));
const PATIENCE = { timeout: 20_000 };
/** These never look the same a second later. */
const moving = ['Host CPU', 'Log progress', 'Sync latency'];

describe.skipIf(!runs)("the console's charts that share a time axis", { timeout: 60_000 }, () => {
  let engine: Awaited<ReturnType<typeof serveFakeEngine>>;
  let browser: Browser;
  let opened: ConsolePage;
  let page: Page;

  beforeAll(async () => {
    engine = await serveFakeEngine({ app, port: 0, scenario: 'healthy' });
    browser = await launchBrowser();
    opened = await openConsole(browser, engine.url, { colorScheme: 'dark', width: 1280, height: 800 });
    page = opened.page;
    await page.goto(`${engine.url}/#/cluster/c-orders01/charts`);
  });
  afterAll(async () => {
    await browser?.close();
    await engine?.close();
  });

  const at = (id: string) => page.getByTestId(id);

  it('are not drawn until they are scrolled into view', async () => {
    const [first, last] = [/^Requests, per second/, 'Host CPU'].map((title) =>
      page.getByRole('figure', { name: title }),
    );
    const isDrawn = (chart: typeof first) => chart?.getByTestId('plot').count();
    await first?.scrollIntoViewIfNeeded();
    await expect.poll(() => isDrawn(first), PATIENCE).toBe(1);
    expect(await isDrawn(last)).toBe(0);
    await last?.scrollIntoViewIfNeeded();
    await expect.poll(() => isDrawn(last), PATIENCE).toBe(1);
  });

  it('show the values under the pointer, and zoom in on a period selected by dragging', async () => {
    // Else the axis moves on under the mouse.
    await at('charts-pause').click();
    const chart = page.getByRole('figure', { name: 'CPU' });
    await chart.scrollIntoViewIfNeeded();
    const { x, width, y: top } = (await chart.getByTestId('crosshair').boundingBox())!;
    const y = top + 40;
    await page.mouse.move(x + width / 2, y);
    await expect.poll(() => at('pointed-at').first().innerText(), PATIENCE).toMatch(/^\d\d:\d\d:\d\d$/);
    expect((await at('chart-values').innerText()).match(/host-\d/g)).toHaveLength(3);
    await page.mouse.down();
    await page.mouse.move(x + width * 0.7, y, { steps: 4 });
    await page.mouse.up();
    const shownMs = () => {
      const shown = new URLSearchParams(page.url().split('?')[1]);
      return Date.parse(shown.get('to') ?? '') - Date.parse(shown.get('from') ?? '');
    };
    // A fifth of five minutes, by the pixel.
    await expect.poll(() => shownMs() / 60_000, PATIENCE).toBeCloseTo(1, 1);
    await at('charts-resume').click();
  });

  it('can be enlarged, and show a single node after a click in the legend', async () => {
    await page.getByRole('button', { name: 'Enlarge Host CPU' }).click();
    const dialog = page.getByRole('dialog');
    const curves = () => dialog.locator('path.recharts-curve').count();
    for (const count of [1, 3]) {
      await dialog.getByRole('button', { name: /^host-2/ }).click();
      await expect.poll(curves, PATIENCE).toBe(count);
    }
    await Promise.all([page.waitForEvent('download'), dialog.getByRole('button', { name: 'Save as PNG' }).click()]);
    await dialog.getByRole('button', { name: 'Close' }).click();
    await dialog.waitFor({ state: 'detached' });
  });

  it('jump to a typed time, and explain why an invalid time is refused', async () => {
    const field = page.getByLabel('Go to time');
    for (const [text, cause] of [
      ['noon', 'not a time'],
      ['2099-01-01', 'the history ends before that time'],
      ['-2 months', 'months and years differ'],
      ['14:00-14:05', 'looks like a period'],
    ] as const) {
      await field.fill(text);
      await field.press('Enter');
      await page.getByRole('alert').getByText(cause).waitFor(PATIENCE);
    }
    const ageAfter = async (text: string) => {
      await field.fill(text);
      await field.press('Enter');
      return Date.now() - Date.parse(new URLSearchParams(page.url().split('?')[1]).get('at') ?? '');
    };
    await expect.poll(async () => (await ageAfter('-1h30m')) / 60_000, PATIENCE).toBeCloseTo(90, 0);
    await expect.poll(async () => (await ageAfter('-500ms')) / 60_000, PATIENCE).toBeCloseTo(0, 0);
    const clock = await page.evaluate<string>('new Date(Date.now() - 300_000).toTimeString().slice(0, 8)');
    await field.fill(clock);
    await field.press('Enter');
    await expect.poll(() => at('pointed-at').first().innerText(), PATIENCE).toBe(clock);
    await at('charts-resume').click();
  });

  it('all update together when the CPU is throttled', async () => {
    await page.getByRole('figure', { name: 'CPU' }).scrollIntoViewIfNeeded();
    const devTools = await opened.context.newCDPSession(page);
    await devTools.send('Emulation.setCPUThrottlingRate', { rate: 6 });
    // Each time that lines have changed: of which charts.
    const changes = await page.evaluate(`new Promise((resolve) => {
      const seen = [];
      new MutationObserver((records, observer) => {
        const titles = records.map(({ target }) => target.closest('figure').ariaLabel.split(',')[0]);
        seen.push([...new Set(titles)].sort());
        if (seen.length < 5) return;
        observer.disconnect();
        resolve(seen);
      }).observe(document.querySelector('[data-testid="charts"]'), { attributeFilter: ['d'], subtree: true });
    })`);
    await devTools.send('Emulation.setCPUThrottlingRate', { rate: 1 });
    for (const titles of changes as string[][]) expect(titles).toEqual(expect.arrayContaining(moving));
  });

  it('stop updating while the window is hidden, and resume when it is shown', async () => {
    // Playwright keeps its pages visible.
    const setHidden = (value: boolean) =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true });
        document.dispatchEvent(new Event('visibilitychange'))`);
    const changes = () =>
      page.evaluate(`new Promise((resolve) => {
        new MutationObserver(() => resolve(true)).observe(document.body, { attributes: true, characterData: true, childList: true, subtree: true });
        setTimeout(() => resolve(false), 6000);
      })`);
    await setHidden(true);
    await expect.poll(changes, PATIENCE).toBe(false);
    await setHidden(false);
    expect(await changes()).toBe(true);
  });

  it('cause no browser error, Content Security Policy violation or axe accessibility violation', async () => {
    expect(await axeFinds(page)).toEqual([]);
    expect(opened.complaints).toEqual([]);
  });
});

if (!runs) it('skipped: needs a build and Chromium (Debian: chromium)', ({ skip }) => skip());
