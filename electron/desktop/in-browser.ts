/** Where the system forbids Electron's sandbox, or no window appears, a browser shows the console instead. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { app, BrowserWindow, clipboard, dialog, type MessageBoxOptions, shell } from 'electron';
import { WINDOW_LATE_AFTER_MS } from '../cli/window/electron-line.ts';
import { loadEngineResources } from '../cli/starting/resources.ts';
import { desktopConventions } from '../engine/state/computer/system.ts';
import { LINK_VALIDITY } from '../shared/browser-session.ts';
import { quitNow } from './quitting.ts';

/** A switch of the application: the user has chosen the browser. */
export const IN_BROWSER_SWITCH = 'synod-in-browser';

/** Asks in a dialog of the system, which needs neither the page nor the graphics driver. */
export function offerBrowserIfWindowLate(): { withdraw(): void } {
  const withdrawn = new AbortController();
  const timer = setTimeout(() => void offerBrowser(withdrawn.signal), WINDOW_LATE_AFTER_MS);
  return {
    withdraw: () => {
      clearTimeout(timer);
      withdrawn.abort();
    },
  };
}

async function offerBrowser(signal: AbortSignal): Promise<void> {
  const box: MessageBoxOptions = {
    type: 'info',
    title: 'No window yet',
    message: "Synod's window has not appeared yet.",
    detail: 'On a slow computer, the window may still appear. The console also works in a browser.',
    buttons: ['Keep waiting', 'Open in a browser'],
    defaultId: 0,
    cancelId: 0,
    noLink: true,
    signal,
  };
  // On a Mac, a dialog without a window stops the application until it is answered.
  const [parent] = desktopConventions.hasApplicationMenu ? BrowserWindow.getAllWindows() : [];
  parent?.show();
  const { response } = await (parent ? dialog.showMessageBox(parent, box) : dialog.showMessageBox(box));
  if (response === 1) await quitNow({ restartWith: IN_BROWSER_SWITCH });
}

/**
 * Runs `synod start` until it ends. Shows its output in dialogs, too, because a user who clicked an icon has no
 * terminal.
 */
export function openInBrowser(distDir: string, stateDir: string): void {
  const words = [join(distDir, 'cli/synod.js'), '--state', stateDir, 'start', '--browser'];
  const command = spawn(loadEngineResources(distDir).nodeExecutable, words, { stdio: ['ignore', 'pipe', 'pipe'] });
  let said = '';
  command.stderr.on('data', (text: Buffer) => {
    process.stderr.write(text);
    said += text.toString();
  });
  command.stdout.on('data', (address: Buffer) => {
    process.stdout.write(address);
    void offerAddress(address.toString().trim());
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => command.kill(signal));
  command.on('exit', (code) => {
    if (code !== 0) dialog.showErrorBox('The console could not be opened', said);
    app.exit(code ?? 1);
  });
}

/** Shows the address because no browser could be started. */
async function offerAddress(address: string): Promise<void> {
  const { response } = await dialog.showMessageBox({
    type: 'info',
    title: 'Synod',
    message: `Open this address in a browser. ${LINK_VALIDITY}`,
    detail: address,
    // Copying is not enough, because Wayland may deny clipboard access to a program without a window.
    buttons: ['Open in the default browser', 'Copy address', 'Close'],
    cancelId: 2,
    noLink: true,
  });
  if (response === 0) await shell.openExternal(address).catch(() => offerAddress(address));
  if (response === 1) await clipboard.writeText(address);
}
