/**
 * Asks an OpenID Connect provider who a person is, with the authorization code flow and PKCE. The provider is first
 * contacted when somebody signs in, so the console starts without it.
 *
 * An unfinished sign-in takes no memory here: its state, nonce and verifier are derived from a secret that the tab keeps.
 */
import { createHmac, hash, randomBytes } from 'node:crypto';
import * as oidc from 'openid-client';
import { ROLES, type Role } from '../contract/model/person.ts';
import { personNameSchema } from '../contract/state/people.ts';
import { newSignInSecret } from '../engine/state/people/secrets.ts';
import type { SsoIdentity } from '../engine/state/people/sessions.ts';
import type { SsoStart } from '../shared/browser-session.ts';

const TIMEOUT_SECONDS = 10;
/** The provider's description, or the failure to get it, is reused for this long. */
const DISCOVERY_KEPT_MS = 10_000;

export interface SsoOptions {
  /** Without TLS only on a loopback address. */
  readonly issuer: URL;
  readonly clientId: string;
  readonly clientSecret: string;
  readonly groupRoles: ReadonlyMap<string, Role>;
  /** Reports a failure to the console's operator. The browser, which may be a stranger's, learns no details. */
  readonly warn: (text: string) => void;
}

type Claims = Readonly<Record<string, unknown>> & { readonly sub: string };

export class SingleSignOn {
  /** See `SessionProof`. */
  readonly rules: string;
  readonly #options: SsoOptions;
  readonly #redirectUri: string;
  readonly #clock: () => number;
  readonly #key = randomBytes(32);
  #discovery: { readonly atUnixMs: number; readonly result: Promise<oidc.Configuration | null> } | null = null;

  constructor(options: SsoOptions, origin: string, clock: () => number) {
    this.#options = options;
    this.#redirectUri = `${origin}/`;
    this.#clock = clock;
    const roles = [...options.groupRoles].map((pair) => pair.join('=')).sort();
    this.rules = hash('sha256', JSON.stringify([options.issuer.href, options.clientId, roles]));
  }

  /** null: the provider cannot be used now. */
  async start(): Promise<SsoStart | null> {
    const provider = await this.#provider();
    if (provider === null) return null;
    const attempt = newSignInSecret();
    // Providers differ in which scope has the groups, and some refuse a scope that they do not know.
    const offered = provider.serverMetadata().scopes_supported ?? [];
    const forGroups = this.#options.groupRoles.size === 0 ? [] : ['profile', 'groups'];
    const url = oidc.buildAuthorizationUrl(provider, {
      redirect_uri: this.#redirectUri,
      scope: ['openid', 'email', ...forGroups.filter((scope) => offered.includes(scope))].join(' '),
      state: this.#derive('state', attempt),
      nonce: this.#derive('nonce', attempt),
      code_challenge: await oidc.calculatePKCECodeChallenge(this.#derive('verifier', attempt)),
      code_challenge_method: 'S256',
    });
    return { url: url.href, attempt };
  }

  /** `query`: what the provider has sent the browser back with. null: it has not authenticated this attempt. */
  async finish(query: URLSearchParams, attempt: string): Promise<SsoIdentity | null> {
    const expectedState = this.#derive('state', attempt);
    const provider = query.get('state') === expectedState ? await this.#provider() : null;
    if (provider === null) return null;
    try {
      const tokens = await oidc.authorizationCodeGrant(provider, new URL(`?${query.toString()}`, this.#redirectUri), {
        expectedState,
        expectedNonce: this.#derive('nonce', attempt),
        pkceCodeVerifier: this.#derive('verifier', attempt),
        idTokenExpected: true,
      });
      const claims = tokens.claims() as Claims;
      const needed = ['email', 'email_verified', ...(this.#options.groupRoles.size > 0 ? ['groups'] : [])];
      const asksMore = needed.some((name) => !(name in claims)) && provider.serverMetadata().userinfo_endpoint;
      const more = asksMore ? [await oidc.fetchUserInfo(provider, tokens.access_token, claims.sub)] : [];
      return this.#identityOf([claims, ...more]);
    } catch (error) {
      this.#options.warn(`A single sign-on has failed: ${describe(error)}`);
      return null;
    }
  }

  /** Anybody can claim an unverified address, so it never becomes a name. */
  #identityOf(sources: readonly [Claims, ...Claims[]]): SsoIdentity {
    // Some providers send the flag as a string.
    const verified = sources.find((claims) => [true, 'true'].includes(claims['email_verified'] as boolean | string));
    const email = personNameSchema.includes('@').safeParse(verified?.['email']).data;
    const groups = sources.flatMap((claims) => claims['groups'] ?? []);
    const roles = new Set(groups.map((group) => this.#options.groupRoles.get(group as string)));
    return {
      name: email ?? nameOfSubject(sources[0].sub),
      groupRole: ROLES.findLast((role) => roles.has(role)) ?? null,
      rules: this.rules,
    };
  }

  #derive(purpose: string, attempt: string): string {
    return createHmac('sha256', this.#key).update(`${purpose} ${attempt}`).digest('base64url');
  }

  #provider(): Promise<oidc.Configuration | null> {
    const atUnixMs = this.#clock();
    if (this.#discovery === null || Math.abs(atUnixMs - this.#discovery.atUnixMs) >= DISCOVERY_KEPT_MS)
      this.#discovery = { atUnixMs, result: this.#discover() };
    return this.#discovery.result;
  }

  async #discover(): Promise<oidc.Configuration | null> {
    const { issuer, clientId, clientSecret, warn } = this.#options;
    const authenticate: oidc.ClientAuth = (server, ...request) => {
      const hasBasic = server.token_endpoint_auth_methods_supported?.includes('client_secret_basic') ?? true;
      return (hasBasic ? oidc.ClientSecretBasic : oidc.ClientSecretPost)(clientSecret)(server, ...request);
    };
    const execute = issuer.protocol === 'http:' ? [oidc.allowInsecureRequests] : [];
    try {
      return await oidc.discovery(issuer, clientId, undefined, authenticate, { execute, timeout: TIMEOUT_SECONDS });
    } catch (error) {
      warn(`The sign-in provider ${issuer.href} cannot be used: ${describe(error)}. Personal links still work.`);
      return null;
    }
  }
}

/** Names ignore case and subjects do not, so capitals are escaped too. */
function nameOfSubject(subject: string): string {
  const escaped = subject.replace(/[^a-z\d._-]/gu, (one) => Buffer.from(one).toString('hex').replace(/../g, '%$&'));
  return `sso:${escaped.length > 200 ? hash('sha256', subject) : escaped}`;
}

/** With the provider's error code, such as `invalid_client`, or the network's error. Never with a token. */
function describe(error: unknown): string {
  if (!(error instanceof Error)) return 'unknown error';
  // A provider refuses a client's secret in a header, not in the body.
  const answer = error instanceof oidc.WWWAuthenticateChallengeError ? (error.cause[0]?.parameters ?? {}) : error;
  const code = 'error' in answer && typeof answer.error === 'string' ? answer.error.slice(0, 100) : null;
  if (code === 'invalid_client') return `the provider refuses the console's client ID or secret (${code})`;
  const status = 'status' in error && typeof error.status === 'number' ? `HTTP ${error.status}` : null;
  const detail = code ?? status ?? (error.cause instanceof Error ? error.cause.message : null);
  return detail === null ? error.message : `${error.message} (${detail})`;
}
