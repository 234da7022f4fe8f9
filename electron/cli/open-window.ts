/** Opens the console in an app window of a Chromium-based browser, with its own profile. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findBrowser } from '../engine/computer/programs.ts';
import { desktop } from '../engine/computer/system.ts';

export type AppWindow =
  | { readonly opened: true; readonly closed: Promise<void>; close(): void }
  | { readonly opened: false; readonly reason: string };

/** Options for a plain window, without any network requests of the browser itself. */
const windowOptions = [
  '--window-size=1440,900',
  '--no-first-run',
  '--no-default-browser-check',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** `SYNOD_BROWSER` selects a different Chromium-based browser. */
export async function openAppWindow(url: string): Promise<AppWindow> {
  if (!desktop.hasDisplay()) return { opened: false, reason: 'There is no display.' };
  const browser = process.env['SYNOD_BROWSER'] ?? findBrowser();
  if (browser === null) return { opened: false, reason: 'No Chromium-based browser was found.' };
  // Chromium's sandbox does not work as root, and must not be disabled.
  if (process.getuid?.() === 0) return { opened: false, reason: 'Browsers are not started as root.' };
  const profile = mkdtempSync(join(tmpdir(), 'synod-window-'));
  const child = spawn(browser, [`--app=${url}`, `--user-data-dir=${profile}`, ...windowOptions], { stdio: 'ignore' });
  const closed = ended(child).finally(() => rmSync(profile, { recursive: true, force: true, maxRetries: 5 }));
  return { opened: true, closed, close: () => void child.kill() };
}

function ended(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    child.on('exit', () => resolve());
    child.on('error', () => resolve());
  });
}
