import { desktopBridge } from '../state/desktop.ts';
import { themePreference } from '../state/preferences.ts';

/** Applies the selected theme: dark, light, or the system's. Called once. */
export function followTheme(): void {
  const show = () => {
    const chosen = themePreference.store.get();
    desktopBridge?.setTheme(chosen);
    if (chosen === 'system') delete document.documentElement.dataset.theme;
    else document.documentElement.dataset.theme = chosen;
  };
  themePreference.store.subscribe(show);
  show();
}
