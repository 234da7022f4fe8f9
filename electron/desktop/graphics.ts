/**
 * On some displays (remote desktops, virtual machines) the graphics driver draws nothing, and no window ever shows. The
 * application then restarts without the driver, and remembers this for the installed version of Electron.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { app, type BrowserWindow } from 'electron';
import { START_AGAIN, STARTED_BY_COMMAND } from '../cli/electron-exit.ts';
import { cacheDir } from '../engine/computer/folders.ts';
import { makePrivateFolder } from '../engine/computer/private-files.ts';

/** A window that has drawn nothing after this time never will. */
const DRAWN_WITHIN_MS = 20_000;

/** In the cache folder, because it depends on the display and not on the fleet. */
const memory = join(cacheDir(), 'draws-without-driver');

/** Must run before the application is ready. */
export function chooseGraphics(): void {
  if (existsSync(memory) && readFileSync(memory, 'utf8') === process.versions.electron)
    app.disableHardwareAcceleration();
}

export function startAgainIfBlank(window: BrowserWindow): void {
  if (!app.isHardwareAccelerationEnabled() || app.commandLine.hasSwitch('disable-gpu')) return;
  const timer = setTimeout(() => {
    process.stderr.write('No window appeared. Synod restarts without the graphics driver.\n');
    makePrivateFolder(dirname(memory));
    writeFileSync(memory, process.versions.electron);
    // `synod start` and `synod demo` wait for the window and restart it themselves.
    if (app.commandLine.hasSwitch(STARTED_BY_COMMAND)) process.exitCode = START_AGAIN;
    else app.relaunch();
    // A signal quits in order, and without the question that nobody could see.
    process.kill(process.pid, 'SIGTERM');
  }, DRAWN_WITHIN_MS);
  window.once('ready-to-show', () => clearTimeout(timer));
  window.once('closed', () => clearTimeout(timer));
}
