import { desktopBridge } from '../state/desktop.ts';
import { theme } from '../state/preferences.ts';

/** Applies the selected theme: dark, light, or the system's. Called once. */
export function followTheme(): void {
  const show = () => {
    const chosen = theme.store.get();
    desktopBridge?.setTheme(chosen);
    if (chosen === 'system') delete document.documentElement.dataset.theme;
    else document.documentElement.dataset.theme = chosen;
  };
  theme.store.subscribe(show);
  show();
}
