/** Debian's Chromium under playwright-core, with nothing that reaches for the network. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core';
import { tabNames } from '../../app/route/route.ts';

const CHROMIUM = process.env['SYNOD_BROWSER'] ?? '/usr/bin/chromium';
export const hasChromium = existsSync(CHROMIUM);

/** The same engine without the browser's own windows and services. Benchmarks and the manual's pictures get the whole browser. */
const HEADLESS_SHELL = `${CHROMIUM}-headless-shell`;
const isTest = process.env['VITEST'] !== undefined;

/** Without a graphics card, a spinner has the page drawn sixty times a second for as long as a test waits. */
export const STOP_SPINNERS = `addEventListener('animationstart', ({ target }) => {
  for (const one of target.getAnimations()) if (one.effect.getTiming().iterations === Infinity) one.cancel();
})`;

export function launchBrowser(): Promise<Browser> {
  return chromium.launch({
    executablePath: isTest && existsSync(HEADLESS_SHELL) ? HEADLESS_SHELL : CHROMIUM,
    args: [
      // Chromium does not run as root with its sandbox, and test machines often are root.
      ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
      '--disable-gpu',
      // The headless shell does not take it from the system, as the whole browser does.
      '--font-render-hinting=slight',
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
  if (isTest) await context.addInitScript(STOP_SPINNERS);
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
export async function axeFinds(page: Page, within = ':root', runOnly?: readonly string[]): Promise<string[]> {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  if (await page.evaluate("!('axe' in window)"))
    await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const options = JSON.stringify({ resultTypes: ['violations'], runOnly });
  const said = `axe.run('${within}', ${options}).then((r) => r.violations.map((v) => v.id + ": " + v.nodes[0].html))`;
  return (await page.evaluate(said)) as string[];
}

/** The themes differ only in their colours, so the second one gets only the rules about those. */
export async function axeFindsInBothThemes(page: Page, within = ':root'): Promise<string[]> {
  await page.emulateMedia({ colorScheme: 'dark' });
  const dark = await axeFinds(page, within);
  await page.emulateMedia({ colorScheme: 'light' });
  const light = await axeFinds(page, within, ['color-contrast', 'link-in-text-block']);
  return [...dark.map((one) => `dark, ${one}`), ...light.map((one) => `light, ${one}`)];
}
