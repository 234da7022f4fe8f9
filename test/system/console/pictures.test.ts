/**
 * Every screen beside how it looked when somebody last looked at it, over a made-up cluster that stands still. After a change that is meant:
 *
 *     SYNOD_PICTURES=rewrite npm test -- test/system/console/pictures.test.ts
 *
 * and review the pictures as part of the change. Another Chromium may draw letters differently: then take them again on an unchanged tree first.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pixelmatch from 'pixelmatch';
import type { Browser, Page } from 'playwright-core';
import { PNG } from 'pngjs';
import { build } from 'vite';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { clusterTabs, hostTabs } from '../../../app/route/route.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { serveFakeEngine } from '../../fixtures/fake-engine/serve.ts';
import { hasChromium, launchBrowser, openConsole } from '../../fixtures/console/browser.ts';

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

/** Waits for ten frames without a change, or sixty in all. A picture of a page that is still loading is costly and useless. */
const AT_REST = `(async () => {
  let quiet = 0;
  const observer = new MutationObserver(() => (quiet = 0));
  observer.observe(document.body, { childList: true, subtree: true });
  for (let frame = 0; frame < 60 && quiet++ < 10; frame++) await new Promise(requestAnimationFrame);
  observer.disconnect();
})()`;

/** Each screen in both themes and at both widths, but not in all four pairs of them. */
const looks = [
  { colorScheme: 'dark', width: 1280 },
  { colorScheme: 'light', width: 1920 },
] as const;
const others = [
  { colorScheme: 'dark', width: 1920 },
  { colorScheme: 'light', width: 1280 },
] as const;
/** Not About, which changes with every dependency. */
const screens = [
  'fleet',
  ...clusterTabs.map((tab) => `cluster/c-orders01/${tab}` as const),
  ...hostTabs.map((tab) => `host/h-host0001/${tab}` as const),
  'incidents',
  'incidents?last=5m',
  'audit',
  'settings',
  'gallery',
];

describe.skipIf(!hasChromium || !existsSync(join(app, 'index.html')))('each screen', { timeout: 120_000 }, () => {
  let engine: Awaited<ReturnType<typeof serveFakeEngine>>;
  let gallery: typeof engine;
  let browser: Browser;

  beforeAll(async () => {
    engine = await serveFakeEngine({ app, port: 0, scenario: 'partition', stillAtUnixMs: AT });
    const outDir = join(root, '.cache/gallery');
    // The console's JSX runtime exists only for production builds.
    vi.stubEnv('NODE_ENV', 'production');
    await build({
      configFile: join(root, 'app/vite.config.ts'),
      root: join(root, 'test/fixtures/gallery'),
      build: { outDir },
      logLevel: 'error',
    }).finally(() => vi.unstubAllEnvs());
    gallery = await serveFakeEngine({ app: outDir, port: 0, scenario: 'empty', stillAtUnixMs: AT });
    browser = await launchBrowser();
    if (!isRewritten) return;
    mkdirSync(folder, { recursive: true });
    writeFileSync(madeBy, `${browser.version()}\n`);
  }, 120_000);
  afterAll(async () => {
    await browser?.close();
    await engine?.close();
    await gallery?.close();
  });

  it.for([...looks, ...others])('screens match saved images: $colorScheme, $width', async ({ colorScheme, width }) => {
    const version = readFileSync(madeBy, 'utf8').trim();
    const look = { colorScheme, width, height: 900, timezoneId: 'UTC', stillAtUnixMs: AT };
    const { page, context } = await openConsole(browser, engine.url, look);
    await page.emulateMedia({ reducedMotion: 'reduce' });
    // The headless shell denies notifications before anybody has asked.
    await page.evaluate("void Object.defineProperty(Notification, 'permission', { value: 'default' })");
    const isOther = others.some((other) => other.width === width && other.colorScheme === colorScheme);
    for (const screen of isOther ? ['gallery'] : screens) {
      await page.setViewportSize({ width, height: screen === 'gallery' ? GALLERY_HEIGHT : 900 });
      await page.goto(screen === 'gallery' ? gallery.url : `${engine.url}/#/${screen}`);
      const name = `${screen.replace(/\/[ch]-\w+\//, '-').replace(/\?.*/, '-period')}-${colorScheme}-${width}.png`;
      await expectSame(page, name).catch(async (error: unknown) => {
        await context.close();
        if (browser.version() === version) throw error;
        throw new Error(
          `${name} differs. It was taken with Chromium ${version}, and this is ${browser.version()}. ` +
            'To rule out the browser, run this test on an unchanged tree with SYNOD_PICTURES=rewrite, and review the pictures.',
          { cause: error },
        );
      });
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
    await page.evaluate(AT_REST);
    return writeFileSync(path, await take());
  }
  const before = readFileSync(path);
  const endMs = performance.now() + SAME_WITHIN_MS;
  let seen: Buffer;
  let ratio: number;
  do {
    await page.evaluate(AT_REST);
    seen = await take();
    ratio = seen.equals(before) ? 0 : differentRatio(before, seen);
  } while (ratio > DIFFERENT_RATIO && performance.now() < endMs);
  if (ratio <= DIFFERENT_RATIO) return;
  const kept = join(root, '.cache/pictures', name);
  mkdirSync(kept, { recursive: true });
  const marked = PNG.sync.read(before);
  differentRatio(before, seen, marked);
  writeFileSync(join(kept, 'seen.png'), seen);
  writeFileSync(join(kept, 'differences.png'), PNG.sync.write(marked));
  expect(ratio, `see ${kept} beside ${path}`).toBeLessThanOrEqual(DIFFERENT_RATIO);
}

/** `marked` gets a picture that shows where. Of another size is altogether different. */
function differentRatio(before: Buffer, after: Buffer, marked?: Pick<PNG, 'data'>): number {
  const { width, height, data } = PNG.sync.read(before);
  const other = PNG.sync.read(after);
  if (width !== other.width || height !== other.height) return 1;
  return pixelmatch(data, other.data, marked?.data, width, height) / (width * height);
}
