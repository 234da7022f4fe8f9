/**
 * The desktop application with a real Electron: on a display of its own, sandboxed, as an ordinary user. The binary is Electron's npm
 * package's own, or one in ELECTRON_OVERRIDE_DIST_PATH, which `npm run test:system` sets.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { _electron, type ElectronApplication, type Page } from 'playwright-core';
import { STARTED_BY_COMMAND } from '../../electron/cli/electron-line.ts';
import { isBuilt, root } from '../demo/synod.ts';
import { type Display, startWeston, startXvfb } from './displays.ts';
import { asOrdinaryUser, linkBuild, linkedInto, ownFolder, startScript } from './ordinary-user.ts';

const dist = process.env['ELECTRON_OVERRIDE_DIST_PATH'] ?? join(root, 'node_modules/electron/dist');
const hasElectron = existsSync(join(dist, 'electron'));

/** The folder of the binary; only where `whatIsMissing` says nothing. */
export const electronDist = dist;
export const electronVersion = hasElectron ? readFileSync(join(dist, 'version'), 'utf8').trim() : '';

/** Why tests of the desktop application cannot run here; '': they can. */
export function whatIsMissing(more: Readonly<Record<string, boolean>> = {}): string {
  const needs = {
    'no Electron binary': hasElectron,
    'no build': isBuilt,
    'no Xvfb': existsSync('/usr/bin/Xvfb'),
    'no weston': existsSync('/usr/bin/weston'),
    ...more,
  };
  const missing = Object.entries(needs).flatMap(([what, isThere]) => (isThere ? [] : [what]));
  return missing.join(', ');
}

interface DeskOptions {
  readonly kind?: 'x11' | 'wayland';
  readonly width?: number;
  readonly height?: number;
}

/** What is the same for all that a test starts: a display and a home. */
export class Desk {
  /** The home of the person who sits there. */
  readonly home: string;
  readonly env: Record<string, string>;
  readonly #programs: ChildProcess[];
  readonly #display: Display;

  private constructor(home: string, display: Display) {
    this.home = home;
    this.env = { PATH: process.env['PATH'] ?? '', HOME: home, TMPDIR: tmpdir(), LANG: 'C.UTF-8', ...display.env };
    this.#programs = [display.server];
    this.#display = display;
  }

  static async open({ kind = 'x11', width = 1920, height = 1080 }: DeskOptions = {}): Promise<Desk> {
    const home = ownFolder('sy-');
    const desk = new Desk(home, await (kind === 'x11' ? startXvfb : startWeston)(home, { width, height }));
    // Sizes, focus and minimized windows are a window manager's business.
    if (kind === 'x11') desk.start('openbox');
    return desk;
  }

  /** Whether the screen has the light theme's background and panels. A blank window has one colour. */
  async showsConsole(): Promise<boolean> {
    const pixels = await this.#display.pixels();
    return [0xf4f5f8, 0xffffff].every((colour) => pixels.filter((one) => one === colour).length > pixels.length / 20);
  }

  /** Runs a program beside the application, until the desk is closed. */
  start(program: string, args: readonly string[] = []): ChildProcess {
    const [command, ...words] = asOrdinaryUser(program);
    const child = spawn(command, [...words, ...args], {
      env: this.env,
      cwd: this.home,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    child.stderr?.resume();
    child.on('error', () => {});
    this.#programs.push(child);
    return child;
  }

  close(): void {
    for (const program of this.#programs.toReversed()) program.kill();
    // rmSync stops without an error at a file that the display server has just removed.
    while (existsSync(this.home)) rmSync(this.home, { recursive: true, force: true, maxRetries: 5 });
  }
}

export interface RunningApp {
  readonly app: ElectronApplication;
  readonly page: Page;
}

/** The checkout's build, where an ordinary user can read it. */
export function checkoutFor(desk: Desk, build: 'light' | 'shipped' = 'shipped'): { appDir: string; electron: string } {
  const appDir = join(desk.home, 'checkout');
  linkBuild(appDir, build);
  return { appDir, electron: linkedInto(desk.home, electronDist, 'electron') };
}

export async function startFromCheckout(
  desk: Desk,
  checkout: { appDir: string; electron: string },
  args: readonly string[] = [],
): Promise<RunningApp> {
  const app = await _electron.launch({
    executablePath: startScript(desk.home, join(checkout.electron, 'electron')),
    // As a command starts it. Otherwise a busy machine gets the dialog that offers a browser.
    args: [checkout.appDir, `--${STARTED_BY_COMMAND}`, ...graphics, ...args],
    chromiumSandbox: true,
    env: desk.env,
  });
  return { app, page: await app.firstWindow() };
}

/** A display without a graphics card. */
export const graphics = ['--disable-gpu'];
