/**
 * How a browser proves its session to `synod serve`. It is no cookie, because browsers send a cookie to every port of a
 * host. The page keeps the secret in its local storage, which belongs to one port, and adds it to its own requests.
 */

/** The query parameter of a link to the console. */
export const LINK_TOKEN_PARAMETER = 'token';
export const LINK_LIFETIME_MINUTES = 15;
/** Follows a sentence that offers a link. */
export const LINK_VALIDITY = `It works only once, within ${LINK_LIFETIME_MINUTES} minutes.`;

/**
 * A POST with a link's token as its query, or with a session's secret, returns the session's secret. A refusal returns the
 * command that prints a new link.
 */
export const SESSION_URL_PATH = '/session';
export const SESSION_HEADER = 'synod-session';

/** A page cannot set the headers of a WebSocket, so it offers the secret as a second subprotocol after this one. */
export const RPC_SUBPROTOCOL = 'synod';
