/**
 * On some displays (remote desktops, virtual machines) the graphics driver draws nothing. The application then restarts
 * without the driver. If that helps, it is remembered for the installed version of Electron.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { app, type BrowserWindow } from 'electron';
import { NO_GPU_DRIVER_SWITCH } from '../cli/window/electron-line.ts';
import { tryOrNull } from '../engine/state/basics/attempt.ts';
import { cacheDir } from '../engine/state/computer/folders.ts';
import { makePrivateFolder } from '../engine/state/computer/private-files.ts';
import { isStartedByCli, reportWindowStateToCli } from './command.ts';
import { quitNow } from './quitting.ts';

/** The least time that the driver gets to draw a loaded page. */
const DRAWN_WITHIN_MS = 10_000;

/** In the cache folder, because it depends on the display and not on the fleet. */
const memory = join(cacheDir(), 'draws-without-driver');
const isRestarted = app.commandLine.hasSwitch(NO_GPU_DRIVER_SWITCH);

/** Must run before the application is ready. */
export function disableGpuIfNeeded(): void {
  if (isRestarted || isRemembered()) app.disableHardwareAcceleration();
}

export function restartIfBlank(window: BrowserWindow, drawn: Promise<void>): void {
  if (!isRestarted && (isRemembered() || app.commandLine.hasSwitch('disable-gpu'))) return;
  void isDrawnInTime(window, drawn).then((isInTime) => {
    if (!isInTime && !isRestarted) restart();
    // Remember only if disabling the graphics driver helped. Otherwise the delay has another cause, such as a locked
    // screen.
    if (isInTime && isRestarted) remember();
  });
}

/** Never settles for a window that is closed first. */
function isDrawnInTime(window: BrowserWindow, drawn: Promise<void>): Promise<boolean> {
  return new Promise((resolve) => {
    void drawn.then(() => resolve(true));
    window.webContents.once('did-finish-load', () => {
      // A computer that was slow to load the page is slow to draw it, too.
      const patienceMs = Math.max(DRAWN_WITHIN_MS, process.uptime() * 1000);
      const timer = setTimeout(() => {
        if (window.isDestroyed()) return;
        // A minimized window is never drawn, so restart the timer when it is restored.
        if (window.isMinimized()) window.once('restore', () => timer.refresh());
        else resolve(false);
      }, patienceMs);
    });
  });
}

function restart(): void {
  process.stderr.write(
    'The graphics driver is not rendering anything. Synod is restarting its window without the driver.\n',
  );
  reportWindowStateToCli('blank');
  void quitNow(isStartedByCli ? {} : { restartWith: NO_GPU_DRIVER_SWITCH });
}

function isRemembered(): boolean {
  return tryOrNull(() => readFileSync(memory, 'utf8')) === process.versions.electron;
}

function remember(): void {
  try {
    makePrivateFolder(dirname(memory));
    writeFileSync(memory, process.versions.electron);
  } catch {
    // Without a cache folder, the next start tries the driver again.
  }
}
