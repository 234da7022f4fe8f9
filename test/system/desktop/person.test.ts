/** Desktop integration, with real key presses and a real window manager where that matters. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  checkoutFor,
  Desk,
  type RunningApp,
  startFromCheckout,
  whatIsMissing,
} from '../../fixtures/desktop/real-electron.ts';

const obstacle = whatIsMissing();
const PATIENCE = { timeout: 15_000 };

describe.skipIf(obstacle !== '')('the desktop application', { timeout: 60_000 }, () => {
  let desk: Desk;
  let checkout: ReturnType<typeof checkoutFor>;
  let running: RunningApp;
  let page: Page;

  beforeAll(async () => {
    // A small laptop.
    desk = await Desk.open({ width: 1366, height: 768 });
    checkout = checkoutFor(desk);
    running = await startFromCheckout(desk, checkout);
    ({ page } = running);
    await page.getByTestId('try-it').waitFor(PATIENCE);
  }, 60_000);
  afterAll(async () => {
    await running?.app.close();
    desk?.close();
  }, 30_000);

  const press = (keys: string) => execFileSync('xdotool', ['key', keys], { env: desk.env });
  const isMinimized = () =>
    running.app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows()[0]?.isMinimized());

  it('opens a window that fits the display, sandboxed and without Node', async () => {
    const bounds = await running.app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows()[0]?.getBounds());
    expect(bounds?.width).toBeLessThanOrEqual(1366);
    expect(bounds?.height).toBeLessThanOrEqual(768);
    expect(await page.evaluate('[typeof require, typeof process, typeof module]')).toEqual(Array(3).fill('undefined'));
    const pid = await running.app.evaluate(({ webContents }) => webContents.getAllWebContents()[0]?.getOSProcessId());
    // The filter of Chromium's sandbox, as the kernel has it.
    expect(readFileSync(`/proc/${pid}/status`, 'utf8')).toMatch(/^Seccomp:\s+2$/m);
  });

  it('can write to the clipboard, but not read it', async () => {
    await page.evaluate("navigator.clipboard.writeText('a line of the journal')");
    expect(await running.app.evaluate(({ clipboard }) => clipboard.readText())).toBe('a line of the journal');
    await expect(page.evaluate('navigator.clipboard.readText()')).rejects.toThrow(/denied|not allowed/i);
  });

  it('zooms with Ctrl+plus, and navigates back with Alt+Left', async () => {
    const zoom = () => running.app.evaluate(({ webContents }) => webContents.getAllWebContents()[0]?.getZoomFactor());
    press('ctrl+equal');
    await expect.poll(zoom, PATIENCE).toBeGreaterThan(1);
    press('ctrl+0');
    await expect.poll(zoom, PATIENCE).toBe(1);
    await page.getByRole('link', { name: 'Preferences' }).first().click();
    press('alt+Left');
    await expect.poll(() => page.url(), PATIENCE).not.toContain('settings');
  });

  it("hides the menu bar, and tells the system the page's theme", async () => {
    expect(
      await running.app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows()[0]?.isMenuBarAutoHide()),
    ).toBe(true);
    for (const theme of ['light', 'dark', 'system']) {
      await page.getByRole('button', { name: `Change to ${theme}` }).click();
      await expect.poll(() => running.app.evaluate(({ nativeTheme }) => nativeTheme.themeSource), PATIENCE).toBe(theme);
      // For the first frames of the next window.
      expect(readFileSync(`${desk.home}/.local/state/synod/desktop/theme`, 'utf8')).toBe(theme);
    }
  });

  it('offers Paste in the context menu of a text field', async () => {
    const offered = await running.app.evaluateHandle(({ Menu }) => {
      const roles: unknown[] = [];
      Menu.prototype.popup = function popup() {
        roles.push(...this.items.map((item) => item.role));
      };
      return roles;
    });
    await page.getByRole('button', { name: 'Add host' }).click();
    await page.getByRole('textbox').first().click({ button: 'right' });
    await expect.poll(() => offered.jsonValue(), PATIENCE).toContain('paste');
    await page.keyboard.press('Escape');
  });

  it("suggests a download's file name in the save dialog", async () => {
    const dialogs = await running.app.evaluateHandle(({ session }, path) => {
      const options: unknown[] = [];
      session.defaultSession.once('will-download', (_event, item) => {
        options.push(item.getSaveDialogOptions());
        item.setSavePath(path);
      });
      return options;
    }, `${desk.home}/saved.log`);
    await page.evaluate(`{
      const link = document.createElement('a');
      link.href = URL.createObjectURL(new Blob(['one line']));
      link.download = 'orders-journal.log';
      link.click();
    }`);
    const named = { title: 'Save orders-journal.log', defaultPath: expect.stringMatching(/orders-journal\.log$/) };
    await expect.poll(() => dialogs.jsonValue(), PATIENCE).toEqual([expect.objectContaining(named)]);
  });

  it('restores a minimized window for a notification, and for a second start with a link', async () => {
    const minimize = async () => {
      await running.app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows()[0]?.minimize());
      await expect.poll(isMinimized, PATIENCE).toBe(true);
    };
    await minimize();
    await page.evaluate('window.synodDesktop.showWindow()');
    await expect.poll(isMinimized, PATIENCE).toBe(false);
    await minimize();
    const again = desk.start(`${checkout.electron}/electron`, [checkout.appDir, 'synod://console/#/settings']);
    await new Promise((resolve) => again.once('exit', resolve));
    await expect.poll(isMinimized, PATIENCE).toBe(false);
    await expect.poll(() => page.url(), PATIENCE).toBe('synod://console/#/settings');
    await page.getByRole('heading', { name: 'Preferences' }).waitFor(PATIENCE);
  });

  it('reloads the page after a renderer crash, and reopens the last screen after a restart', async () => {
    const pidOfPage = () =>
      running.app.evaluate(({ webContents }) => webContents.getAllWebContents()[0]?.getOSProcessId() ?? 0);
    const before = await pidOfPage();
    process.kill(before, 'SIGKILL');
    await expect.poll(pidOfPage, PATIENCE).not.toBe(before);
    const title = () => running.app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows()[0]?.getTitle());
    await expect.poll(title, PATIENCE).toMatch(/Synod/);
    await running.app.close();
    running = await startFromCheckout(desk, checkout);
    ({ page } = running);
    await page.getByRole('heading', { name: 'Preferences' }).waitFor(PATIENCE);
  });

  it('opens a separate window for another state directory', async () => {
    const other = await startFromCheckout(desk, checkout, [`--synod-state=${desk.home}/other`]);
    await other.page.getByTestId('try-it').waitFor(PATIENCE);
    await other.app.close();
  });

  it('blocks other servers, files outside the app, new windows and device permissions', async () => {
    let visitors = 0;
    const elsewhere = createServer((_request, response) => response.end(String((visitors += 1))));
    elsewhere.listen(0, '127.0.0.1');
    await once(elsewhere, 'listening');
    const url = `http://127.0.0.1:${(elsewhere.address() as AddressInfo).port}/`;
    await page.evaluate(`location.href = '${url}'; window.open('${url}'); new Image().src = '${url}'; undefined`);
    const asked = await running.app.evaluate(
      async ({ BrowserWindow, session }, urls) => {
        const answerTo = (one: string) => session.defaultSession.fetch(one).then((found) => found.status, String);
        return { windows: BrowserWindow.getAllWindows().length, answers: await Promise.all(urls.map(answerTo)) };
      },
      [url, 'synod://console/..%2f..%2f..%2f..%2fetc%2fpasswd', 'synod://elsewhere/index.html'],
    );
    expect(asked).toEqual({
      windows: 1,
      answers: [expect.stringMatching(/BLOCKED/), 404, 404],
    });
    expect(page.url()).toMatch(/^synod:\/\/console\//);
    expect(visitors).toBe(0);
    elsewhere.close();
    const state = (name: string) =>
      page.evaluate(`navigator.permissions.query({ name: '${name}' }).then((p) => p.state)`);
    expect(await Promise.all(['camera', 'geolocation', 'notifications'].map(state))).toEqual([
      'denied',
      'denied',
      'granted',
    ]);
  });
});

if (obstacle !== '') it(`skipped: ${obstacle}`, ({ skip }) => skip());
