/** The session of `synod serve` in a real browser. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type ConsoleServer, serveConsole } from '../../../electron/serve/serve.ts';
import { root } from '../../fixtures/built.ts';
import { axeFinds, hasChromium, launchBrowser, openConsole } from '../../fixtures/console/browser.ts';

const withoutPeople = { auditOwner: async () => {}, withLink: async () => null } as never;
const WINDOW = { colorScheme: 'dark', width: 1280, height: 800 } as const;

describe.runIf(hasChromium)('a browser signed in to the web console', { timeout: 60_000 }, () => {
  let browser: Browser;
  let server: ConsoleServer;
  let admitted = 0;

  beforeAll(async () => {
    browser = await launchBrowser();
    const engine = () => ({ admit: () => void admitted++, signIns: withoutPeople });
    server = await serveConsole({ engine, appDir: join(root, 'dist/app'), port: 0, command: 'synod serve' });
  }, 60_000);
  afterAll(async () => {
    await browser.close();
    await server.close();
  });

  /** Runs `open`, and waits until the server has admitted one more connection to its engine. */
  async function connects<Opened>(open: () => Promise<Opened>): Promise<Opened> {
    const before = admitted;
    const opened = await open();
    await expect.poll(() => admitted, { timeout: 20_000 }).toBe(before + 1);
    return opened;
  }

  const storedIn = (page: Page) => page.evaluate<string>('JSON.stringify(localStorage) + document.cookie');

  it('keeps its session through a reload and in a second tab, and drops the sign-in token from the URL', async () => {
    const url = server.newUrl();
    const { page, context } = await connects(() => openConsole(browser, url, WINDOW));
    expect(page.url()).not.toContain('token');
    await connects(() => page.reload());
    await connects(async () => (await context.newPage()).goto(server.origin));
    await connects(async () => (await context.newPage()).goto(url));
    await context.close();
  });

  it('shows neither its token nor its session to a server on another port', async ({ onTestFinished }) => {
    const received: string[] = [];
    const other = createServer((request, response) => {
      received.push(request.url ?? '', ...request.rawHeaders);
      response.end('another page');
    });
    await once(other.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void other.close());
    const url = server.newUrl();
    const { page, context } = await connects(() => openConsole(browser, url, WINDOW));
    const secret = await page.evaluate<string>('localStorage["synod.session"]');
    expect(await storedIn(page)).toContain(secret);
    const address = `http://127.0.0.1:${(other.address() as AddressInfo).port}/`;
    await page.evaluate(`location.href = '${address}'`);
    await page.waitForURL(address);
    const seen = [...received, await storedIn(page)].join('\n');
    expect(seen).toMatch(/user-agent/i);
    for (const hidden of [secret, new URL(url).searchParams.get('token')]) expect(seen).not.toContain(hidden);
    await context.close();
  });

  it('is told how to get a new sign-in link if another browser has used its link', async () => {
    const url = server.newUrl();
    const first = await connects(() => openConsole(browser, url, WINDOW));
    const { page, context } = await openConsole(browser, url, WINDOW);
    await page.getByRole('heading', { name: 'This browser needs a new address' }).waitFor();
    expect(await page.locator('code').innerText()).toBe('synod serve');
    expect(await axeFinds(page)).toEqual([]);
    await connects(() => page.goto(server.newUrl()));
    await Promise.all([context.close(), first.context.close()]);
  });
});
