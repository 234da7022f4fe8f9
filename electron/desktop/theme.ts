/** Applies the page's theme to the window. The theme is saved in a file, because the window is created before the page runs. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { app, ipcMain, nativeTheme } from 'electron';

const themeIn = (given: unknown) => (given === 'dark' || given === 'light' ? given : 'system');

/** Must run before a window is made, or its first frames have the system's theme. */
export function followThemeSetting(): void {
  const path = join(app.getPath('userData'), 'theme');
  try {
    nativeTheme.themeSource = themeIn(readFileSync(path, 'utf8'));
  } catch {
    // No theme was chosen.
  }
  ipcMain.on('synod:theme', (_event, given: unknown) => {
    if (themeIn(given) === nativeTheme.themeSource) return;
    nativeTheme.themeSource = themeIn(given);
    try {
      writeFileSync(path, nativeTheme.themeSource);
    } catch {
      // The page also stores the theme, and sends it at the next start.
    }
  });
}
