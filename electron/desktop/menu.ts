/** The application's menu. Nothing in it changes a cluster, so no shortcut can do so by accident. */
import { app, clipboard, type MenuItemConstructorOptions, type WebContents } from 'electron';
import { desktopConventions } from '../engine/state/computer/system.ts';
import { APP_ORIGIN } from './origin.ts';

type Item = MenuItemConstructorOptions;

/** `contents` returns null when no window is open. */
export function menuTemplate(contents: () => WebContents | null): Item[] {
  const isMac = desktopConventions.hasApplicationMenu;
  return [
    ...(isMac ? [{ role: 'appMenu' } satisfies Item] : []),
    isMac ? { role: 'fileMenu' } : { label: 'File', submenu: [quitItem()] },
    { role: 'editMenu' },
    { label: 'View', submenu: viewItems() },
    { label: 'Go', submenu: goItems(isMac, contents) },
    { role: 'windowMenu' },
    { role: 'help', submenu: [aboutItem(isMac, contents)] },
  ];
}

function quitItem(): Item {
  return { label: 'Quit', accelerator: 'Ctrl+Q', click: () => app.quit() };
}

/**
 * Opens the About page, because the system's About panel has no room for licences. On a Mac that panel remains "About
 * Synod", so this item is "Licences".
 */
function aboutItem(isMac: boolean, contents: () => WebContents | null): Item {
  return { label: isMac ? 'Licences' : 'About Synod', click: () => void contents()?.loadURL(`${APP_ORIGIN}/#/about`) };
}

function viewItems(): Item[] {
  return [
    { role: 'reload' },
    { type: 'separator' },
    { role: 'resetZoom' },
    { role: 'zoomIn' },
    // On most keyboards the plus sign is Shift and this key.
    { role: 'zoomIn', accelerator: 'CmdOrCtrl+=', visible: false, acceleratorWorksWhenHidden: true },
    { role: 'zoomOut' },
    { type: 'separator' },
    { role: 'togglefullscreen' },
    { role: 'toggleDevTools' },
  ];
}

function goItems(isMac: boolean, contents: () => WebContents | null): Item[] {
  return [
    {
      label: 'Back',
      accelerator: isMac ? 'Cmd+[' : 'Alt+Left',
      click: () => contents()?.navigationHistory.goBack(),
    },
    {
      label: 'Forward',
      accelerator: isMac ? 'Cmd+]' : 'Alt+Right',
      click: () => contents()?.navigationHistory.goForward(),
    },
    { type: 'separator' },
    { label: 'Copy Link to This Screen', click: () => clipboard.writeText(contents()?.getURL() ?? '') },
  ];
}
