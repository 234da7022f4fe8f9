/**
 * The Electron shell: one window with the renderer, one utility process with the engine, and a port between them. The
 * shell also encrypts the engine's secrets with the operating system's keyring, and asks the engine what is still
 * running before the application quits.
 */
import { accessSync, constants } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { app, type BrowserWindow, dialog, ipcMain, Menu, safeStorage } from 'electron';
import { resolveStateDir } from '../cli/starting/state-dir.ts';
import { makePrivateFolder } from '../engine/state/computer/private-files.ts';
import { desktopConventions } from '../engine/state/computer/system.ts';
import { isStartedByCli, reportWindowStateToCli } from './command.ts';
import { EngineProcess } from './engine-link.ts';
import { disableGpuIfNeeded, restartIfBlank } from './graphics.ts';
import { IN_BROWSER_SWITCH, offerBrowserIfWindowLate, openInBrowser } from './in-browser.ts';
import { menuTemplate } from './menu.ts';
import { APP_ID } from './origin.ts';
import { quitGracefully } from './quitting.ts';
import { hasOverlongDeepLink, findDeepLink } from './screen-link.ts';
import { type SecretCipher, secretCipherOf } from './sealing.ts';
import { EncryptedSecretsFile } from './secret-file.ts';
import { lockDownSession, registerAppProtocol } from './security.ts';
import { followThemeSetting } from './theme.ts';
import { createWindow, raiseWindow, whenDrawn } from './window.ts';

const here = fileURLToPath(new URL('.', import.meta.url));
const stateDir = resolveStateDir(app.commandLine.getSwitchValue('synod-state') || undefined);
const distDir = app.isPackaged ? join(process.resourcesPath, 'synod') : join(here, '..');

function start(sealing: SecretCipher | null, firstLink: string | null): BrowserWindow {
  const appDir = join(here, '../app');
  registerAppProtocol(appDir);
  lockDownSession(appDir);
  followThemeSetting();
  const secrets = new EncryptedSecretsFile(join(stateDir, 'secrets.json'), sealing);
  const engine = new EngineProcess({ script: join(here, 'engine.js'), stateDir, distDir, secrets });
  const open = (link: string | null) =>
    createWindow({
      link,
      preload: join(here, 'preload.cjs'),
      icon: join(here, 'icon.png'),
      placePath: join(stateDir, 'window.json'),
      onReady: (opened) => engine.connect(opened),
    });
  let window = open(firstLink);
  const show = (link: string | null) => {
    if (window.isDestroyed()) window = open(link);
    else if (link !== null) void window.loadURL(link);
    raiseWindow(window);
  };
  const template = menuTemplate(() => (window.isDestroyed() ? null : window.webContents));
  app.setAboutPanelOptions({ applicationName: 'Synod', applicationVersion: app.getVersion() });
  Menu.setApplicationMenu(Menu.buildFromTemplate(template));
  if (app.isPackaged && desktopConventions.registersOwnLinks) app.setAsDefaultProtocolClient('synod');
  quitGracefully(engine, () => window);
  ipcMain.on('synod:show', () => show(null));
  app.on('second-instance', (_event, words) => show(findDeepLink(words)));
  app.on('open-url', (_event, url) => show(findDeepLink([url])));
  app.on('activate', () => show(null));
  return window;
}

/**
 * Keeps Electron's files in the state folder, so that each state folder has its own window. Throws the system's error.
 */
function claimStateFolder(): boolean {
  makePrivateFolder(stateDir);
  accessSync(stateDir, constants.R_OK | constants.W_OK | constants.X_OK);
  app.setPath('userData', join(stateDir, 'desktop'));
  return app.requestSingleInstanceLock();
}

function refuseStateFolder(error: Error): void {
  const nextStep = 'Take ownership of the directory, or choose another directory with --synod-state=DIRECTORY.';
  dialog.showErrorBox(`The state directory ${stateDir} cannot be used`, `${error.message}\n${nextStep}`);
  app.exit(1);
}

/** Electron uses the keyring only on desktops that it knows, which excludes sway and i3. */
function useKeyring(): void {
  const isKde = /kde/i.test(process.env['XDG_CURRENT_DESKTOP'] ?? '');
  if (!desktopConventions.usesSecretService || isKde || app.commandLine.hasSwitch('password-store')) return;
  app.commandLine.appendSwitch('password-store', 'gnome-libsecret');
}

function main(): void {
  // An AppImage starts with this switch where the system forbids user namespaces.
  const lacksSandbox = app.commandLine.hasSwitch('no-sandbox');
  if (lacksSandbox)
    process.stderr.write('Synod does not run without its sandbox. The console opens in a browser window instead.\n');
  if (lacksSandbox || app.commandLine.hasSwitch(IN_BROWSER_SWITCH)) {
    app.disableHardwareAcceleration();
    void app.whenReady().then(() => openInBrowser(distDir, stateDir));
    return;
  }
  if (hasOverlongDeepLink(process.argv)) {
    app.quit();
    return;
  }
  try {
    if (!claimStateFolder()) {
      reportWindowStateToCli('quit');
      app.quit();
      return;
    }
  } catch (error) {
    void app.whenReady().then(() => refuseStateFolder(error as Error));
    return;
  }
  if (desktopConventions.needsApplicationId) app.setAppUserModelId(app.isPackaged ? APP_ID : process.execPath);
  app.enableSandbox();
  disableGpuIfNeeded();
  useKeyring();
  let link = findDeepLink(process.argv);
  // A Mac sends the link that starts the application as an event, before Electron is ready.
  app.once('open-url', (_event, url) => (link = findDeepLink([url])));
  void app.whenReady().then(async () => {
    // If a `synod` command has started the application, that command offers the browser in its terminal.
    const offer = isStartedByCli ? null : offerBrowserIfWindowLate();
    const window = start(await secretCipherOf(safeStorage, desktopConventions), link);
    const drawn = whenDrawn(window);
    restartIfBlank(window, drawn);
    await drawn;
    offer?.withdraw();
    reportWindowStateToCli('drawn');
  });
}

// No await at the top level: Electron becomes ready only after this module has been evaluated.
main();
