/** Links to screens, such as synod://console/#/cluster/c-ab12cd34/journal. They open the application. */
import { APP_ORIGIN } from './origin.ts';

/** If a second instance is started with longer arguments, Chromium crashes the running application. */
const MAX_LENGTH = 2000;

export function hasOverlongDeepLink(words: readonly string[]): boolean {
  return words.some((word) => word.startsWith(APP_ORIGIN) && word.length > MAX_LENGTH);
}

/** Finds the link among the application's arguments. */
export function findDeepLink(words: readonly string[]): string | null {
  return words.find((word) => word.startsWith(`${APP_ORIGIN}/#/`)) ?? null;
}
