/**
 * How a browser proves its session to `synod serve`. It is no cookie, because browsers send a cookie to every port of a
 * host. The page keeps the secret in its local storage, which belongs to one port, and adds it to its own requests.
 */

/** The parameter of a link to the console: in the query of the owner's link, and in the fragment of a personal link. */
export const LINK_TOKEN_PARAMETER = 'token';
/** The lifetime of the owner's link. */
export const LINK_LIFETIME_MINUTES = 15;
/** Follows a sentence that offers the owner's link. */
export const LINK_VALIDITY = `It works only once, within ${LINK_LIFETIME_MINUTES} minutes.`;

/**
 * A POST with a link's token as its query, or with a session's secret, returns the session's secret. A DELETE ends the
 * session.
 */
export const SESSION_URL_PATH = '/session';
export const SESSION_HEADER = 'synod-session';

/** A POST returns an `SsoStart`. */
export const SSO_START_URL_PATH = '/sso/start';
/** A POST with the query that the provider has sent the browser back with returns the secret of a session. */
export const SSO_FINISH_URL_PATH = '/sso/finish';
export const SSO_ATTEMPT_HEADER = 'synod-attempt';

export interface SsoStart {
  /** The provider's page. */
  readonly url: string;
  /** The tab keeps this secret until it returns, so no other browser can finish its sign-in. */
  readonly attempt: string;
}

/** The body of a response to these requests with the status 403 or 429. */
export interface SignInRefusal {
  readonly reason: 'noSession' | 'badLink' | 'tooManyFailures' | 'providerDown' | 'ssoFailed' | 'noRole';
  /** For `noRole`: the name that an admin must add. */
  readonly name?: string;
  /** The command that prints a new link of the owner. null: the console is a team's, and strangers learn no paths. */
  readonly command: string | null;
  readonly hasSso: boolean;
}

/** A page cannot set the headers of a WebSocket, so it offers the secret as a second subprotocol after this one. */
export const RPC_SUBPROTOCOL = 'synod';
