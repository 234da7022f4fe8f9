/** Consoles on hosts of this computer, each an engine behind its web server, opened in a browser. */
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { expect } from 'vitest';
import { type ConsoleServer, serveConsole } from '../../electron/serve/serve.ts';
import { root } from '../demo/synod.ts';
import type { Console } from '../engine/two-consoles.ts';
import { axeFinds, type ConsolePage, openConsole, openTab } from './browser.ts';

const PATIENCE = { timeout: 30_000 };

export class ConsoleInBrowser {
  readonly page: Page;
  readonly complaints: readonly string[];
  readonly #server: ConsoleServer;
  readonly #opened: ConsolePage;

  private constructor(server: ConsoleServer, opened: ConsolePage) {
    this.#server = server;
    this.#opened = opened;
    this.page = opened.page;
    this.complaints = opened.complaints;
  }

  static async open(browser: Browser, { engine }: Pick<Console, 'engine'>): Promise<ConsoleInBrowser> {
    const server = await serveConsole({ engine, appDir: join(root, 'dist/app'), port: 0, command: 'synod serve' });
    const look = { colorScheme: 'dark', width: 1440, height: 1000 } as const;
    return new ConsoleInBrowser(server, await openConsole(browser, server.newUrl(), look));
  }

  async close(): Promise<void> {
    await this.#opened.context.close();
    await this.#server.close();
  }

  at(id: string): Locator {
    return this.page.getByTestId(id);
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole('button', { name });
  }

  get dialog(): Locator {
    return this.page.getByRole('dialog');
  }

  tab(name: string): Promise<void> {
    return openTab(this.page, name);
  }

  /** Waits until what is shown matches. */
  async shown(locator: Locator, wanted: RegExp): Promise<void> {
    await expect.poll(() => locator.innerText(), PATIENCE).toMatch(wanted);
  }

  /** Waits for the end of the operation within `where`, which must be a good one. */
  async succeeds(where: Locator, patienceMs = 60_000): Promise<void> {
    const state = where.getByTestId('operation-state');
    await expect
      .poll(() => state.innerText(), { timeout: patienceMs, interval: 200 })
      .toMatch(/succeeded|failed|unknown/);
    expect(await state.innerText(), await where.innerText()).toBe('succeeded');
  }

  axeFinds(): Promise<string[]> {
    return axeFinds(this.page);
  }

  async closeDialog(): Promise<void> {
    await this.page.keyboard.press('Escape');
    await expect.poll(() => this.dialog.count(), PATIENCE).toBe(0);
  }
}
