/** What a person sees of a running console, measured in a real browser. */
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Browser, Page } from 'playwright-core';

/** A frame that took more than 50 ms. */
export interface LongFrame {
  readonly tookMs: number;
  /** The scripts that ran in it, each with its time. */
  readonly work: readonly string[];
}

export interface ShownSlot {
  /** The node's name. */
  readonly node: string;
  /** Its decided slot. */
  readonly slot: number;
  readonly paintedAtUnixMs: number;
}

export interface FirstScreen {
  readonly page: Page;
  /** JavaScript that was loaded until the fleet was on the screen, each file compressed with gzip. */
  readonly scriptBytes: number;
  /** Since the navigation began, like `fleetShownMs`. */
  readonly firstPaintMs: number;
  readonly fleetShownMs: number;
}

export interface Screens {
  /** While the fleet was on the screen, in the moments after a cluster was opened, and while its overview was on the screen. */
  readonly longFrames: Readonly<Record<'fleet' | 'opening' | 'overview', readonly LongFrame[]>>;
  readonly shownSlots: readonly ShownSlot[];
}

const SETTLING_MS = 2000;
const KEY_EVERY_MS = 5000;

/** `url`: the console's address, good for one opening. */
export async function openFleet(browser: Browser, url: string): Promise<FirstScreen> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 1000 } });
  await page.addInitScript({ path: join(import.meta.dirname, 'page-watch.js') });
  const scripts: Promise<Buffer>[] = [];
  page.on('response', (response) => {
    if (response.request().resourceType() === 'script') scripts.push(response.body());
  });
  await page.goto(url);
  await page.getByTestId('cluster-card').first().waitFor();
  const loaded = await Promise.all(scripts);
  await longFramesIn(page, SETTLING_MS);
  return {
    page,
    scriptBytes: loaded.reduce((sum, script) => sum + gzipSync(script).length, 0),
    firstPaintMs: await page.evaluate('performance.getEntriesByName("first-contentful-paint")[0].startTime'),
    fleetShownMs: await page.evaluate('synodBench.shownAtMs'),
  };
}

/** Looks at the fleet and then at a cluster's overview, `screenMs` each. */
export async function watchScreens(
  page: Page,
  { clusterId, screenMs }: { readonly clusterId: string; readonly screenMs: number },
): Promise<Screens> {
  const fleet = await longFramesIn(page, screenMs);
  await page.evaluate(`location.hash = '#/cluster/${clusterId}/overview'`);
  const opening = await longFramesIn(page, SETTLING_MS);
  const overview = await longFramesIn(page, screenMs);
  return { longFrames: { fleet, opening, overview }, shownSlots: await page.evaluate('synodBench.decided') };
}

async function longFramesIn(page: Page, milliseconds: number): Promise<LongFrame[]> {
  // A window that nobody uses is updated less often.
  for (let leftMs = milliseconds; leftMs > 0; leftMs -= KEY_EVERY_MS) {
    await page.keyboard.press('Shift');
    await page.waitForTimeout(Math.min(leftMs, KEY_EVERY_MS));
  }
  return await page.evaluate('synodBench.longFrames.splice(0)');
}
