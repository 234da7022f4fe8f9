/**
 * Sessions of browsers. Opening the address with its one-time token sets a cookie that scripts cannot read. Tokens and
 * cookies are 256 random bits and are compared in constant time.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';

export class BrowserSessions {
  #tokens: Buffer[] = [];
  #cookies: Buffer[] = [];
  readonly #cookieName: string;

  /** `port` is part of the cookie's name because browsers send cookies to all ports of a computer. */
  constructor(port: number) {
    this.#cookieName = `synod-${port}`;
  }

  /** Returns a token that opens one session. */
  issueToken(): string {
    const token = randomBytes(32);
    this.#tokens.push(token);
    return token.toString('base64url');
  }

  /** Exchanges a token for the value of a Set-Cookie header. Returns null when the token is wrong or used. */
  redeem(token: string): string | null {
    const given = Buffer.from(token, 'base64url');
    const index = this.#tokens.findIndex((known) => sameBytes(known, given));
    if (index < 0) return null;
    this.#tokens.splice(index, 1);
    const cookie = randomBytes(32);
    this.#cookies.push(cookie);
    return `${this.#cookieName}=${cookie.toString('base64url')}; HttpOnly; SameSite=Strict; Path=/`;
  }

  admits(request: IncomingMessage): boolean {
    for (const part of (request.headers.cookie ?? '').split(';')) {
      const [name, value] = part.trim().split('=');
      if (name !== this.#cookieName || value === undefined) continue;
      const given = Buffer.from(value, 'base64url');
      if (this.#cookies.some((known) => sameBytes(known, given))) return true;
    }
    return false;
  }
}

function sameBytes(a: Buffer, b: Buffer): boolean {
  return a.length === b.length && timingSafeEqual(a, b);
}
