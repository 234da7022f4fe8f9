import {
  app,
  BrowserWindow,
  type ContextMenuParams,
  clipboard,
  Menu,
  type MenuItemConstructorOptions,
  nativeTheme,
  screen,
  type WebContents,
} from 'electron';
import { desktopConventions } from '../engine/state/computer/system.ts';
import { APP_ORIGIN } from './origin.ts';
import { initialWindowBounds, readWindowBounds, fitToDisplays, saveWindowBounds } from './window-place.ts';

export interface WindowOptions {
  /** The screen to open. null: the one that was shown last. */
  readonly link: string | null;
  readonly preload: string;
  /** Icon for the task bar. */
  readonly icon: string;
  /** File for the window's position and size. */
  readonly placePath: string;
  /** Called after each load and reload. */
  readonly onReady: (window: BrowserWindow) => void;
}

/** Opens a sandboxed window with the renderer at its last position. */
export function createWindow(options: WindowOptions): BrowserWindow {
  const displays = screen.getAllDisplays().map(({ workArea }) => workArea);
  const place = fitToDisplays(readWindowBounds(options.placePath), displays);
  const { isMaximized, ...bounds } = place ?? initialWindowBounds(screen.getPrimaryDisplay().workArea);
  const window = new BrowserWindow({
    ...bounds,
    minWidth: 960,
    minHeight: 560,
    show: false,
    title: 'Synod',
    // On Linux the menu bar has the desktop's colours whatever the page's theme is. Alt shows it.
    autoHideMenuBar: true,
    icon: options.icon,
    backgroundColor: pageBackground(),
    webPreferences: {
      preload: options.preload,
      sandbox: true,
      contextIsolation: true,
      nodeIntegration: false,
      webSecurity: true,
      spellcheck: false,
    },
  });
  // Show the window once the page has loaded and set its theme. On Wayland, a hidden window may never get 'ready-to-show'.
  window.webContents.once('did-stop-loading', () => {
    window.setBackgroundColor(pageBackground());
    if (isMaximized) window.maximize();
    window.show();
  });
  const keepPlace = () =>
    saveWindowBounds(options.placePath, { ...window.getNormalBounds(), isMaximized: window.isMaximized() });
  window.on('hide', keepPlace);
  window.on('close', (event) => {
    keepPlace();
    if (desktopConventions.hasApplicationMenu) return;
    // The window stays open until the application may quit.
    event.preventDefault();
    app.quit();
  });
  reloadWhenLost(window.webContents);
  window.webContents.on('did-finish-load', () => options.onReady(window));
  offerContextMenu(window.webContents);
  void window.loadURL(options.link ?? `${APP_ORIGIN}/`);
  return window;
}

const pageBackground = (): string => (nativeTheme.shouldUseDarkColors ? '#0c0f13' : '#f4f5f8');

/** Resolves when the page has been drawn. A window that Electron calls visible may be blank, or not there at all. */
export function whenDrawn(window: BrowserWindow): Promise<void> {
  const { webContents } = window;
  const frame = 'new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(() => drawn())))';
  return new Promise((resolve) => {
    // Accept either sign: 'ready-to-show' may never fire on Wayland, and a covered window gets no animation frames.
    window.once('ready-to-show', () => resolve());
    webContents.on('did-finish-load', () => void webContents.executeJavaScript(frame).then(resolve, () => {}));
  });
}

/**
 * Reloads a page whose process was killed, for example for lack of memory; it would stay blank. Gives up if that
 * happens twice within 10 s.
 */
function reloadWhenLost(contents: WebContents): void {
  let lostAtMs = Number.NEGATIVE_INFINITY;
  contents.on('render-process-gone', (_event, { reason }) => {
    const isAgain = Date.now() - lostAtMs < 10_000;
    lostAtMs = Date.now();
    // Defer the reload, because the page's frame still exists during this event.
    if (reason !== 'clean-exit' && !isAgain) setImmediate(() => contents.reload());
  });
}

/** Shows the window in front, even if it was hidden or minimized. */
export function raiseWindow(window: BrowserWindow): void {
  if (window.isMinimized()) window.restore();
  window.show();
  window.focus();
}

/** The context menu: copy and paste for text, copy for links. */
function offerContextMenu(contents: WebContents): void {
  contents.on('context-menu', (_event, params) => {
    const items = contextMenuItems(params);
    if (items.length > 0) Menu.buildFromTemplate(items).popup();
  });
}

type What = Pick<ContextMenuParams, 'isEditable' | 'selectionText' | 'linkURL' | 'editFlags'>;

function contextMenuItems({ isEditable, selectionText, linkURL, editFlags }: What): MenuItemConstructorOptions[] {
  const link = { label: 'Copy Link', click: () => clipboard.writeText(linkURL) };
  const copy: MenuItemConstructorOptions = { role: 'copy', enabled: editFlags.canCopy };
  if (isEditable)
    return [
      { role: 'cut', enabled: editFlags.canCut },
      copy,
      { role: 'paste', enabled: editFlags.canPaste },
      { type: 'separator' },
      { role: 'selectAll', enabled: editFlags.canSelectAll },
    ];
  return [...(selectionText.trim() === '' ? [] : [copy]), ...(linkURL === '' ? [] : [link])];
}
