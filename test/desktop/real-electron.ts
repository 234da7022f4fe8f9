/**
 * The desktop application with a real Electron: on a display of its own, sandboxed, as an ordinary user. The binary is Electron's npm
 * package's own, or one in ELECTRON_OVERRIDE_DIST_PATH, which `npm test` sets (install-electron.js).
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { _electron, type ElectronApplication, type Page } from 'playwright-core';
import { isBuilt, root } from '../demo/synod.ts';
import { asOrdinaryUser, linkBuild, linkedInto, ownFolder, startScript } from './ordinary-user.ts';

const dist = process.env['ELECTRON_OVERRIDE_DIST_PATH'] ?? join(root, 'node_modules/electron/dist');
const hasElectron = existsSync(join(dist, 'electron'));

/** The folder of the binary; only where `whatIsMissing` says nothing. */
export const electronDist = dist;
export const electronVersion = hasElectron ? readFileSync(join(dist, 'version'), 'utf8').trim() : '';

/** Why tests of the desktop application cannot run here; '': they can. Throws where SYNOD_NEEDS_ELECTRON says that they must. */
export function whatIsMissing(more: Readonly<Record<string, boolean>> = {}): string {
  const needs = {
    'no Electron binary': hasElectron,
    'no build': isBuilt,
    'no Xvfb': existsSync('/usr/bin/Xvfb'),
    ...more,
  };
  const missing = Object.entries(needs).flatMap(([what, isThere]) => (isThere ? [] : [what]));
  if (missing.length > 0 && process.env['SYNOD_NEEDS_ELECTRON'])
    throw new Error(`SYNOD_NEEDS_ELECTRON is set, and there is ${missing.join(', ')}`);
  return missing.join(', ');
}

/** What is the same for all that a test starts: a display and a home. */
export class Desk {
  /** The home of the person who sits there. */
  readonly home: string;
  readonly env: Record<string, string>;
  readonly #programs: ChildProcess[];

  private constructor(home: string, display: string, programs: ChildProcess[]) {
    this.home = home;
    this.env = { PATH: process.env['PATH'] ?? '', HOME: home, DISPLAY: display, LANG: 'C.UTF-8' };
    this.#programs = programs;
  }

  static async open({ width = 1920, height = 1080 } = {}): Promise<Desk> {
    const home = ownFolder('synod-desk-');
    const [server, ...words] = asOrdinaryUser('Xvfb');
    const screen = ['-screen', '0', `${width}x${height}x24`, '-nolisten', 'tcp', '-displayfd', '3'];
    const xvfb = spawn(server, [...words, ...screen], { stdio: ['ignore', 'ignore', 'ignore', 'pipe'] });
    const number = await new Promise<string>((resolve, reject) => {
      xvfb.stdio[3]?.once('data', (data: Buffer) => resolve(data.toString().trim()));
      xvfb.once('exit', (code) => reject(new Error(`Xvfb ended with ${code}`)));
    });
    const desk = new Desk(home, `:${number}`, [xvfb]);
    // Sizes, focus and minimized windows are a window manager's business.
    desk.start('openbox');
    return desk;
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
    rmSync(this.home, { recursive: true, force: true, maxRetries: 5 });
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
    args: [checkout.appDir, ...graphics, ...args],
    chromiumSandbox: true,
    env: desk.env,
  });
  return { app, page: await app.firstWindow() };
}

/** A display without a graphics card. */
export const graphics = ['--disable-gpu'];
