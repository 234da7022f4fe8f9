/** This browser's session with the server that served the page. The desktop application needs none. */
import {
  LINK_TOKEN_PARAMETER,
  SESSION_HEADER,
  SESSION_URL_PATH,
  type SignInRefusal,
  SSO_ATTEMPT_HEADER,
  SSO_FINISH_URL_PATH,
  SSO_START_URL_PATH,
  type SsoStart,
} from '../../electron/shared/browser-session.ts';

const SESSION_KEY = 'synod.session';
/** A wall screen opens its link at every start, also after the link is used up. */
const USED_LINK_KEY = 'synod.usedLink';
/** In the tab's storage, while the tab is at the sign-in provider. */
const SSO_ATTEMPT_KEY = 'synod.ssoAttempt';
const SSO_SCREEN_KEY = 'synod.ssoScreen';

/** Why the browser is not signed in. */
export type SignInObstacle =
  | SignInRefusal
  /** A personal link waits for a click, because some chat tools run a page's scripts for their preview. */
  | { readonly reason: 'linkNotUsed'; readonly token: string }
  | { readonly reason: 'serverAway' | 'wrongAddress' };

/** Read it for each request, because another tab may have opened a new session. */
export function sessionSecret(): string {
  return localStorage.getItem(SESSION_KEY) ?? '';
}

export const sessionHeaders = () => ({ [SESSION_HEADER]: sessionSecret() });

/**
 * Opens a session with what the address brings, or continues the stored session. null: the console can start. That
 * includes a server that is away, which is reported like any lost connection. Called once.
 */
export async function openSession(): Promise<SignInObstacle | null> {
  // A link that is pasted into an open tab changes only the fragment.
  window.addEventListener('hashchange', () => personalToken() !== null && location.reload());
  // Another tab has signed in or out, possibly as another person.
  window.addEventListener('storage', ({ key }) => key === SESSION_KEY && location.reload());
  const address = new URL(location.href);
  const { search, searchParams } = address;
  const token = personalToken();
  const attempt = searchParams.has('state') ? sessionStorage.getItem(SSO_ATTEMPT_KEY) : null;
  let asked: Promise<SignInObstacle | null>;
  if (token !== null) {
    address.hash = '';
    const isUsed = token === localStorage.getItem(USED_LINK_KEY);
    asked = isUsed ? requestSession(SESSION_URL_PATH) : Promise.resolve({ reason: 'linkNotUsed', token });
  } else if (attempt !== null) {
    asked = requestSession(`${SSO_FINISH_URL_PATH}${search}`, { [SSO_ATTEMPT_HEADER]: attempt });
    sessionStorage.removeItem(SSO_ATTEMPT_KEY);
    address.search = '';
    address.hash = sessionStorage.getItem(SSO_SCREEN_KEY) ?? '';
  } else {
    asked = requestSession(`${SESSION_URL_PATH}${search}`);
    searchParams.delete(LINK_TOKEN_PARAMETER);
  }
  history.replaceState(null, '', address);
  const obstacle = await asked;
  return obstacle?.reason === 'serverAway' ? null : obstacle;
}

/** Uses up a personal link, and loads the console. Returns only the reason why it could not. */
export async function signInWithLink(token: string): Promise<SignInObstacle | null> {
  // Without the stored session, so that a dead link is not mistaken for a sign-in as its person.
  const obstacle = await requestSession(
    `${SESSION_URL_PATH}?${new URLSearchParams({ [LINK_TOKEN_PARAMETER]: token })}`,
    {},
  );
  if (obstacle !== null) return obstacle;
  localStorage.setItem(USED_LINK_KEY, token);
  location.reload();
  return null;
}

/** Goes to the sign-in provider, which sends the tab back to the same screen. Returns only the reason why it could not. */
export async function signInWithSso(): Promise<SignInObstacle | null> {
  const answer = await post(SSO_START_URL_PATH, {});
  if (typeof answer !== 'string') return answer;
  const { url, attempt } = JSON.parse(answer) as SsoStart;
  sessionStorage.setItem(SSO_ATTEMPT_KEY, attempt);
  sessionStorage.setItem(SSO_SCREEN_KEY, location.hash);
  location.assign(url);
  return null;
}

/** Ends the session in all tabs of this browser. Throws if the server has not ended it. */
export async function signOut(): Promise<void> {
  const answer = await fetch(SESSION_URL_PATH, { method: 'DELETE', headers: sessionHeaders() }).catch(() => null);
  if (!answer?.ok) throw new Error('You are still signed in, because the console does not respond. Try again.');
  localStorage.removeItem(SESSION_KEY);
  location.reload();
}

/** A page cannot see why its WebSocket was refused, so it asks. The reload also drops all that the page has received. */
export async function reloadIfSessionEnded(): Promise<void> {
  const answer = await post(SESSION_URL_PATH, sessionHeaders());
  if (typeof answer !== 'string' && answer.reason === 'noSession') location.reload();
}

const personalToken = () =>
  location.hash.startsWith('#/') ? null : new URLSearchParams(location.hash.slice(1)).get(LINK_TOKEN_PARAMETER);

async function requestSession(path: string, headers: HeadersInit = sessionHeaders()): Promise<SignInObstacle | null> {
  const answer = await post(path, headers);
  if (typeof answer !== 'string') return answer;
  localStorage.setItem(SESSION_KEY, answer);
  return null;
}

/** Returns the body of a success. */
async function post(path: string, headers: HeadersInit): Promise<string | SignInObstacle> {
  try {
    const answer = await fetch(path, { method: 'POST', headers });
    if (answer.ok) return await answer.text();
    if (answer.status === 403 || answer.status === 429) return (await answer.json()) as SignInRefusal;
    return { reason: answer.status === 421 ? 'wrongAddress' : 'serverAway' };
  } catch {
    return { reason: 'serverAway' };
  }
}
