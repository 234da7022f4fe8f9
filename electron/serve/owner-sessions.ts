/**
 * The sessions of the state directory's owner, which the link that a console prints opens. No list shows them and no
 * admin can remove them, so they end with the web server.
 */
import { hashOfSignInSecret, newSignInSecret } from '../engine/state/people/secrets.ts';
import { LINK_LIFETIME_MINUTES } from '../shared/browser-session.ts';

export class OwnerSessions {
  /** When each unused link expires, by the hash of its token. */
  readonly #linkExpiries = new Map<string, number>();
  /** Each session's end, by the hash of its secret. */
  readonly #sessions = new Map<string, AbortController>();
  readonly #clock: () => number;

  /** `clock` returns Unix time, which also advances while the computer sleeps. */
  constructor(clock: () => number) {
    this.#clock = clock;
  }

  /** Returns a token that opens one session. */
  issueToken(): string {
    const token = newSignInSecret();
    this.#linkExpiries.set(hashOfSignInSecret(token), this.#clock() + LINK_LIFETIME_MINUTES * 60_000);
    return token;
  }

  /**
   * Returns the secret of a session, or null if the token is wrong, used or expired. A browser keeps its `current`
   * session, because a new one would reload its other tabs.
   */
  redeem(token: string, current: string): string | null {
    const key = hashOfSignInSecret(token);
    const expiresAtUnixMs = this.#linkExpiries.get(key) ?? 0;
    this.#linkExpiries.delete(key);
    if (this.#clock() >= expiresAtUnixMs) return null;
    if (this.find(current) !== null) return current;
    const secret = newSignInSecret();
    this.#sessions.set(hashOfSignInSecret(secret), new AbortController());
    return secret;
  }

  /** Returns a signal that aborts when the session ends, or null if there is no such session. */
  find(secret: string): AbortSignal | null {
    return this.#sessions.get(hashOfSignInSecret(secret))?.signal ?? null;
  }

  end(secret: string): void {
    const key = hashOfSignInSecret(secret);
    this.#sessions.get(key)?.abort();
    this.#sessions.delete(key);
  }
}
