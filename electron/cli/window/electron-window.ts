/** Starts the desktop application: the packaged one, or else Electron's binary if it is installed or can be downloaded. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { installedPackage } from '../../build/installed.js';
import { desktopExecutablePath } from '../../engine/state/computer/programs.ts';
import { desktopConventions } from '../../engine/state/computer/system.ts';
import { printNote } from '../printing/result.ts';
import { downloadElectron } from './electron-download.ts';
import {
  WINDOW_LATE_AFTER_MS,
  WINDOW_STATUS_LINES,
  STARTED_BY_CLI_SWITCH,
  NO_GPU_DRIVER_SWITCH,
} from './electron-line.ts';
import { print } from '../printing/output.ts';
import { NODEJS_BINARY_VARIABLE } from '../starting/resources.ts';

/** If the application fails within this time, or before it has drawn its window, it counts as not started. */
const STARTING_MS = 15_000;
/** If the application has not quit this long after it was asked to, it is killed. */
const QUITTING_MS = { withWindow: 30_000, withoutWindow: 6000 };
/** Number of characters kept from the end of the application's output, to find out why it failed. */
const KEPT_WORDS = 4000;
/** A bad graphics driver causes hundreds of these lines a second, which would bury Synod's advice. */
const CHROMIUM_LOG = /^\[[\d:/.]+:(ERROR|WARNING):/;

type Application = ChildProcessByStdio<null, Readable, Readable>;

interface WindowEvents {
  readonly onDrawn: () => void;
  /** Called after the notice that the window is late. Explains how to use a browser instead. */
  readonly offerBrowser: () => void;
}

export interface ElectronWindow {
  /** The exit code, or why it did not start and what to do. */
  readonly ended: Promise<{ readonly exitCode: number } | { readonly obstacle: string }>;
  /** Resolves when the application has ended. Until then it may write into the state folder. */
  close(): Promise<void>;
}

/** Opens the application for this state folder. null: there is no display, or Electron's binary is not available. */
export async function openElectronWindow(
  stateDir: string,
  distDir: string,
  events: WindowEvents,
): Promise<ElectronWindow | null> {
  if (!desktopConventions.hasDisplay()) return null;
  const found = await findWindow(distDir, events);
  if (found === null) return null;
  const { binary } = found;
  const words = [
    ...found.words,
    ...desktopConventions.displaySwitches(),
    `--synod-state=${stateDir}`,
    `--${STARTED_BY_CLI_SWITCH}`,
  ];
  const env = { ...process.env, [NODEJS_BINARY_VARIABLE]: process.execPath };
  let child: Application | null = null;
  let isClosed = false;
  let isDrawn = false;
  const late = setTimeout(() => {
    printNote('No window has appeared yet. Synod keeps waiting for it.');
    events.offerBrowser();
  }, WINDOW_LATE_AFTER_MS);
  const run = async (switches: readonly string[]): ElectronWindow['ended'] => {
    const startedAtMs = performance.now();
    try {
      child = spawn(binary, [...words, ...switches], { stdio: ['inherit', 'pipe', 'pipe'], env });
    } catch (error) {
      // The file is not a valid program, for example because a download was cut off.
      return {
        obstacle: `Electron cannot start: ${(error as Error).message}. Remove ${found.folder} and install again.`,
      };
    }
    let isBlank = false;
    let hasQuit = false;
    createInterface(child.stdout).on('line', (line) => {
      if (line === WINDOW_STATUS_LINES.drawn) {
        isDrawn = true;
        clearTimeout(late);
        events.onDrawn();
      } else if (line === WINDOW_STATUS_LINES.blank) {
        isBlank = true;
        if (child !== null) killIfStuck(child, QUITTING_MS.withoutWindow);
      } else if (line === WINDOW_STATUS_LINES.quit) hasQuit = true;
      else print(line);
    });
    const { exitCode, said } = await endOf(child);
    if (isBlank && !isClosed) return run([`--${NO_GPU_DRIVER_SWITCH}`]);
    if (isClosed || hasQuit || exitCode === 0) return { exitCode: 0 };
    if (isDrawn && performance.now() - startedAtMs > STARTING_MS) return { exitCode: exitCode ?? 1 };
    return { obstacle: diagnoseElectronFailure(said, join(binary, '../chrome-sandbox')) };
  };
  const ended = run([]).finally(() => clearTimeout(late));
  const close = async () => {
    isClosed = true;
    clearTimeout(late);
    if (child?.kill()) killIfStuck(child, isDrawn ? QUITTING_MS.withWindow : QUITTING_MS.withoutWindow);
    await ended;
  };
  return { ended, close };
}

async function findWindow(distDir: string, { offerBrowser }: WindowEvents) {
  const appDir = dirname(distDir);
  if (existsSync(join(appDir, 'app.asar')))
    return { binary: desktopExecutablePath(distDir), words: [], folder: dirname(appDir) };
  const folder = installedPackage(appDir, 'electron') ?? join(appDir, 'node_modules/electron');
  if (electronBinary(folder) === null) await downloadElectron(folder, offerBrowser);
  const binary = electronBinary(folder);
  return binary === null ? null : { binary, words: [appDir], folder };
}

function killIfStuck(child: Application, afterMs: number): void {
  const timer = setTimeout(() => {
    child.kill('SIGKILL');
    // Electron's helper processes may hang too, and keep these pipes open.
    child.stdout.destroy();
    child.stderr.destroy();
  }, afterMs);
  child.once('close', () => clearTimeout(timer));
}

async function endOf(child: Application): Promise<{ exitCode: number | null; said: string }> {
  let said = '';
  createInterface(child.stderr).on('line', (line) => {
    if (process.env['ELECTRON_ENABLE_LOGGING'] || !CHROMIUM_LOG.test(line)) print(line, 'stderr');
    said = `${said}${line}\n`.slice(-KEPT_WORDS);
  });
  const exitCode = await new Promise<number | null>((resolve) => {
    child.on('close', resolve);
    child.on('error', (error) => {
      said += error.message;
      resolve(null);
    });
  });
  return { exitCode, said };
}

/** Finds out from its output why Electron did not start. */
export function diagnoseElectronFailure(said: string, sandboxHelper: string): string {
  if (/no usable sandbox|SUID sandbox helper|Failed to move to new namespace/i.test(said))
    return [
      'Electron cannot start its sandbox: this system does not allow unprivileged user namespaces (the default since Ubuntu 24.04).',
      `To enable the sandbox for this installation: sudo chown root:root '${sandboxHelper}' && sudo chmod 4755 '${sandboxHelper}'`,
    ].join('\n');
  const library = /error while loading shared libraries: ([^:\s]+)/.exec(said)?.[1];
  if (library !== undefined) return `Electron cannot start: the library ${library} is not installed.`;
  const lastLine = said.trim().split('\n').at(-1) ?? '';
  return `Electron stopped while it was starting${lastLine === '' ? '' : `: ${lastLine}`}.`;
}

/** Finds the binary in the same way as Electron's package, which writes `path.txt` only after a complete download. */
function electronBinary(electronDir: string): string | null {
  const nameFile = join(electronDir, 'path.txt');
  const name = existsSync(nameFile) ? readFileSync(nameFile, 'utf8').trim() : null;
  const override = process.env['ELECTRON_OVERRIDE_DIST_PATH'];
  if (override === undefined && name === null) return null;
  const binary = join(override ?? join(electronDir, 'dist'), name ?? 'electron');
  return existsSync(binary) ? binary : null;
}
