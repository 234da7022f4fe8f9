/** Debian's Chromium under playwright-core, with nothing that reaches for the network. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core';
import { tabNames } from '../../app/route/route.ts';

const CHROMIUM = process.env['SYNOD_BROWSER'] ?? '/usr/bin/chromium';
export const hasChromium = existsSync(CHROMIUM);

export function launchBrowser(): Promise<Browser> {
  return chromium.launch({
    executablePath: CHROMIUM,
    args: [
      // Chromium does not run as root with its sandbox, and test machines often are root.
      ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
}

export interface ConsolePage {
  readonly page: Page;
  readonly context: BrowserContext;
  /** Errors of the page and refusals of its content security policy; a test expects none. */
  readonly complaints: string[];
}

/** Opens the console's address (good for one opening) in a fresh profile. */
export async function openConsole(
  browser: Browser,
  url: string,
  look: {
    colorScheme: 'dark' | 'light';
    width: number;
    height: number;
    timezoneId?: string;
    /** The page's clock stands still at this moment. */
    stillAtUnixMs?: number;
  },
): Promise<ConsolePage> {
  const { width, height, stillAtUnixMs, ...others } = look;
  const context = await browser.newContext({ viewport: { width, height }, ...others });
  if (stillAtUnixMs !== undefined) await context.clock.setFixedTime(stillAtUnixMs);
  const page = await context.newPage();
  const complaints: string[] = [];
  page.on('pageerror', (error) => complaints.push(error.message));
  page.on('console', (message) => {
    if (message.type() === 'error') complaints.push(message.text());
  });
  await page.goto(url);
  return { page, context, complaints };
}

/** Clicks to a tab of the screen or to a section of a cluster's tab, or else on a link of the sidebar. */
export async function openTab(page: Page, name: string): Promise<void> {
  const path = Object.values(tabNames).find((names) => names[1] === name) ?? [name];
  // The sidebar has "Settings" too.
  const links = page.locator(path[0] === 'Settings' ? 'main nav' : 'nav');
  for (const step of path)
    await links
      .getByRole('link', { name: step === path[1] ? step : new RegExp(`^${step}`), exact: true })
      .last()
      .click();
}

/** What axe has against the page as it is now, or against a part of it. */
export async function axeFinds(page: Page, within = ':root'): Promise<string[]> {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  if (await page.evaluate("!('axe' in window)"))
    await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const said = `axe.run('${within}').then((r) => r.violations.map((v) => v.id + ": " + v.nodes[0].html))`;
  return (await page.evaluate(said)) as string[];
}
