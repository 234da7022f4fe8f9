/** Functions that the desktop application adds to the page. null in a browser. */
interface Desktop {
  /** Restores the window and brings it to the front. A page cannot do that by itself. */
  showWindow(): void;
  /** Gives menus and the window's frame the page's theme, where the system allows it. */
  setTheme(theme: 'system' | 'light' | 'dark'): void;
}

export const desktopBridge = (globalThis as { synodDesktop?: Desktop }).synodDesktop ?? null;
