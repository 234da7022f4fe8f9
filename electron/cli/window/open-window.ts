/** Opens the console in an app window of a Chromium-based browser, with its own profile. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { findBrowser } from '../../engine/state/computer/programs.ts';
import { desktopConventions } from '../../engine/state/computer/system.ts';
import { wasSignalled } from '../starting/signals.ts';

export interface AppWindow {
  /** Resolves with null when the window is closed, or with the reason why there is none. */
  readonly ended: Promise<string | null>;
  close(): void;
}

/** Options for a plain window, without any network requests of the browser itself. */
const windowOptions = [
  '--window-size=1440,900',
  '--no-first-run',
  '--no-default-browser-check',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

const noWindow = (reason: string): AppWindow => ({ ended: Promise.resolve(reason), close: () => {} });

/** `SYNOD_BROWSER` selects a different Chromium-based browser. */
export function openAppWindow(url: string, onStarted: () => void): AppWindow {
  if (!desktopConventions.hasDisplay()) return noWindow('There is no display.');
  const browser = process.env['SYNOD_BROWSER'] ?? findBrowser();
  if (browser === null) return noWindow('No Chromium-based browser was found.');
  // Chromium's sandbox does not work as root, and must not be disabled.
  if (process.getuid?.() === 0) return noWindow('Synod does not start a browser as root.');
  const profile = mkdtempSync(join(tmpdir(), 'synod-window-'));
  const link = writeLinkPage(url, profile);
  const words = [
    `--app=${pathToFileURL(link).href}`,
    `--user-data-dir=${profile}`,
    ...windowOptions,
    ...desktopConventions.displaySwitches(),
  ];
  const child = spawn(browser, words, { stdio: 'ignore' }).once('spawn', onStarted);
  const ended = failureOf(child).finally(() => {
    for (const folder of [dirname(link), profile]) rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
  return { ended, close: () => void child.kill() };
}

/** Every local user can read a program's arguments, so the browser gets its link from a private page that leads there. */
function writeLinkPage(url: string, profile: string): string {
  // A browser from a snap has its own /tmp, and reads no hidden directory of the home directory.
  const mayBeSnap = ['chromium', 'brave'].some((name) => existsSync(`/snap/bin/${name}`));
  const path = join(mayBeSnap ? mkdtempSync(join(homedir(), 'synod-window-')) : profile, 'open.html');
  const page = `<!doctype html><meta name="color-scheme" content="dark light"><title>Synod</title>
<script>location.replace(${JSON.stringify(url)})</script>`;
  writeFileSync(path, page, { mode: 0o600 });
  return path;
}

function failureOf(child: ChildProcess): Promise<string | null> {
  return new Promise((resolve) => {
    child.on('exit', (code, signal) => {
      const isClosed = code === 0 || child.killed || wasSignalled();
      resolve(isClosed ? null : `The browser ${child.spawnfile} failed (${signal ?? `exit code ${code}`}).`);
    });
    child.on('error', (error) => resolve(`The browser cannot start: ${error.message}.`));
  });
}
