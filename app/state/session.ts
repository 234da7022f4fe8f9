/** This browser's session with the server that served the page. The desktop application needs none. */
import { LINK_TOKEN_PARAMETER, SESSION_HEADER, SESSION_URL_PATH } from '../../electron/shared/browser-session.ts';

const STORAGE_KEY = 'synod.session';

/** Read it for each request, because another tab may have opened a new session. */
export function sessionSecret(): string {
  return localStorage.getItem(STORAGE_KEY) ?? '';
}

export const sessionHeaders = () => ({ [SESSION_HEADER]: sessionSecret() });

/**
 * Opens a session with the address's token, or continues the stored session. If the server refuses both, returns the
 * command that prints a new address.
 */
export async function openSession(): Promise<string | null> {
  const address = new URL(location.href);
  const asked = fetch(`${SESSION_URL_PATH}${address.search}`, { method: 'POST', headers: sessionHeaders() });
  if (address.searchParams.has(LINK_TOKEN_PARAMETER)) {
    address.searchParams.delete(LINK_TOKEN_PARAMETER);
    history.replaceState(null, '', address);
  }
  // A server that is away is reported like any lost connection.
  const answer = await asked.catch(() => null);
  if (answer === null) return null;
  const text = await answer.text();
  if (!answer.ok) return text;
  localStorage.setItem(STORAGE_KEY, text);
  return null;
}
