/**
 * Every screen beside how it looked when somebody last looked at it, over a made-up cluster that stands still. After a change that is meant:
 *
 *     SYNOD_PICTURES=rewrite npx vitest run test/e2e/pictures.test.ts
 *
 * and review the pictures as part of the change. Another Chromium draws letters differently, so only the one that made them compares.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pixelmatch from 'pixelmatch';
import type { Browser, Page } from 'playwright-core';
import { PNG } from 'pngjs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterTabs, hostTabs } from '../../app/route/route.ts';
import { root } from '../demo/synod.ts';
import { serveFakeEngine } from '../fixtures/fake-engine/serve.ts';
import { hasChromium, launchBrowser, openConsole } from './browser.ts';

const app = join(root, 'dist/app');
const folder = join(import.meta.dirname, 'pictures');
const madeBy = join(folder, 'chromium.txt');
const isRewritten = process.env['SYNOD_PICTURES'] === 'rewrite';
/** Share of pixels that may differ. Anti-aliased edges do not count. */
const DIFFERENT_RATIO = 0.0005;
const SAME_WITHIN_MS = 15_000;
const REWRITTEN_AFTER_MS = 3000;
/** All of it. */
const GALLERY_HEIGHT = 1700;
const AT = Date.UTC(2026, 0, 2, 14, 30, 5);

/** Each screen in both themes and at both widths, but not in all four pairs of them. */
const looks = [
  { colorScheme: 'dark', width: 1280 },
  { colorScheme: 'light', width: 1920 },
] as const;
const others = [
  { colorScheme: 'dark', width: 1920 },
  { colorScheme: 'light', width: 1280 },
] as const;
const screens = [
  'fleet',
  ...clusterTabs.map((tab) => `cluster/c-orders01/${tab}` as const),
  ...hostTabs.map((tab) => `host/h-host0001/${tab}` as const),
  'incidents',
  'audit',
  'settings',
  'gallery',
];

describe.skipIf(!hasChromium || !existsSync(join(app, 'index.html')))('each screen', { timeout: 120_000 }, () => {
  let engine: Awaited<ReturnType<typeof serveFakeEngine>>;
  let browser: Browser;

  beforeAll(async () => {
    engine = await serveFakeEngine({ app, port: 0, scenario: 'partition', stillAtUnixMs: AT });
    browser = await launchBrowser();
    if (!isRewritten) return;
    mkdirSync(folder, { recursive: true });
    writeFileSync(madeBy, `${browser.version()}\n`);
  });
  afterAll(async () => {
    await browser?.close();
    await engine?.close();
  });

  it.for([...looks, ...others])('looks as before, $colorScheme at $width', async ({ colorScheme, width }, { skip }) => {
    const version = readFileSync(madeBy, 'utf8').trim();
    if (browser.version() !== version) skip(`the pictures are of Chromium ${version}, this is ${browser.version()}`);
    const look = { colorScheme, width, height: 900, timezoneId: 'UTC', stillAtUnixMs: AT };
    const { page, context } = await openConsole(browser, engine.url, look);
    await page.emulateMedia({ reducedMotion: 'reduce' });
    const isOther = others.some((other) => other.width === width && other.colorScheme === colorScheme);
    for (const screen of isOther ? ['gallery'] : screens) {
      await page.setViewportSize({ width, height: screen === 'gallery' ? GALLERY_HEIGHT : 900 });
      await page.goto(`${engine.url}/#/${screen}`);
      const name = `${screen.replace(/\/[ch]-\w+\//, '-')}-${colorScheme}-${width}.png`;
      await expectSame(page, name);
    }
    await context.close();
  });
});

/** Waits until the page looks as before, since what it shows comes bit by bit. */
async function expectSame(page: Page, name: string): Promise<void> {
  const path = join(folder, name);
  await page.evaluate('document.fonts.ready');
  const take = () => page.screenshot({ animations: 'disabled' });
  if (isRewritten) {
    await page.waitForTimeout(REWRITTEN_AFTER_MS);
    return writeFileSync(path, await take());
  }
  const before = PNG.sync.read(readFileSync(path));
  const endMs = performance.now() + SAME_WITHIN_MS;
  let seen = await take();
  let { ratio, marked } = compare(before, seen);
  while (ratio > DIFFERENT_RATIO && performance.now() < endMs) {
    seen = await take();
    ({ ratio, marked } = compare(before, seen));
  }
  if (ratio <= DIFFERENT_RATIO) return;
  const kept = mkdtempSync(join(tmpdir(), 'synod-pictures-'));
  writeFileSync(join(kept, 'seen.png'), seen);
  writeFileSync(join(kept, 'differences.png'), PNG.sync.write(marked));
  expect(ratio, `see ${kept} beside ${path}`).toBeLessThanOrEqual(DIFFERENT_RATIO);
}

/** `marked`: a picture that shows where. Of another size is altogether different. */
function compare(one: PNG, after: Buffer): { ratio: number; marked: PNG } {
  const other = PNG.sync.read(after);
  const { width, height } = one;
  if (width !== other.width || height !== other.height) return { ratio: 1, marked: other };
  const marked = new PNG({ width, height });
  const pixels = pixelmatch(one.data, other.data, marked.data, width, height);
  return { ratio: pixels / (width * height), marked };
}
