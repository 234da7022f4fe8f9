/**
 * Sessions of browsers. A link's one-time token is exchanged for the secret of a session. Both are 256 random bits, and
 * are looked up by their hashes, so the time of a lookup tells nothing about them.
 */
import { hash, randomBytes } from 'node:crypto';
import { LINK_LIFETIME_MINUTES } from '../shared/browser-session.ts';

const newSecret = () => randomBytes(32).toString('base64url');
const hashOf = (secret: string) => hash('sha256', secret);

export class BrowserSessions {
  /** When each unused link expires, by the hash of its token. */
  readonly #linkExpiries = new Map<string, number>();
  readonly #sessions = new Set<string>();
  readonly #clock: () => number;

  /** `clock` returns Unix time, which also advances while the computer sleeps. */
  constructor(clock: () => number) {
    this.#clock = clock;
  }

  /** Returns a token that opens one session. */
  issueToken(): string {
    const token = newSecret();
    this.#linkExpiries.set(hashOf(token), this.#clock() + LINK_LIFETIME_MINUTES * 60_000);
    return token;
  }

  /** Returns the secret of a new session, or null if the token is wrong, used or expired. */
  redeem(token: string): string | null {
    const key = hashOf(token);
    const expiresAtUnixMs = this.#linkExpiries.get(key) ?? 0;
    this.#linkExpiries.delete(key);
    if (this.#clock() >= expiresAtUnixMs) return null;
    const secret = newSecret();
    this.#sessions.add(hashOf(secret));
    return secret;
  }

  admits(secret: unknown): secret is string {
    return typeof secret === 'string' && this.#sessions.has(hashOf(secret));
  }
}
