/** Decides which browsers get a session, and whose session a request has: the owner's or a person's. */
import type { Person } from '../contract/model/person.ts';
import { ownerPerson } from '../engine/state/computer/person.ts';
import type { SignInRefusal, SsoStart } from '../shared/browser-session.ts';
import { FailedSignIns } from './failed-sign-ins.ts';
import { OwnerSessions } from './owner-sessions.ts';
import type { SignInClient } from './sign-in-calls.ts';
import type { SingleSignOn } from './single-sign-on.ts';
import { isLoopback } from './site.ts';

export type Refused = Pick<SignInRefusal, 'reason' | 'name'>;

export interface HeldSession {
  readonly person: Person;
  /** Aborts when the session ends or the role changes. */
  readonly ended: AbortSignal;
}

interface SignInsDeps {
  /** null: there is no engine, so there are no people. Throws while the engine is away. */
  readonly engine: () => SignInClient | null;
  readonly sso: SingleSignOn | null;
  readonly clock: () => number;
}

/** Anything else is refused without a question to the engine. */
const isWellFormed = (secret: string) => /^[\w-]{43}$/.test(secret);

/** A method that returns a string returns the secret of a session. */
export class SignIns {
  readonly owner: OwnerSessions;
  readonly #deps: SignInsDeps;
  readonly #failedLinks: FailedSignIns;
  readonly #failedSso: FailedSignIns;

  constructor(deps: SignInsDeps) {
    this.#deps = deps;
    this.owner = new OwnerSessions(deps.clock);
    this.#failedLinks = new FailedSignIns(deps.clock);
    this.#failedSso = new FailedSignIns(deps.clock);
  }

  /** A right link works even beyond the limit, so that a stranger at the same address locks nobody out. */
  async withLink(token: string, current: string, address: string): Promise<string | Refused> {
    const ofOwner = this.owner.redeem(token, current);
    if (ofOwner !== null) {
      // The owner needs the console most when the engine is in trouble.
      await Promise.try(() => this.#deps.engine()?.auditOwner({ address })).catch(() => undefined);
      return ofOwner;
    }
    const secret = isWellFormed(token) ? await this.#deps.engine()?.withLink({ token, address }) : null;
    if (secret) return secret;
    if (this.#failedLinks.isExceeded(address)) return { reason: 'tooManyFailures' };
    this.#failedLinks.add(address);
    return { reason: 'badLink' };
  }

  async startSso(): Promise<SsoStart | Refused> {
    return (await this.#deps.sso?.start()) ?? { reason: 'providerDown' };
  }

  /**
   * Only the provider can tell a right code from a wrong one, so an address beyond the limit is refused unheard. That
   * excludes a loopback address: behind a tunnel, or a proxy that names no addresses, it is everybody's.
   */
  async finishSso(query: URLSearchParams, attempt: string, address: string): Promise<string | Refused> {
    if (!isLoopback(address) && this.#failedSso.isExceeded(address)) return { reason: 'tooManyFailures' };
    this.#failedSso.add(address);
    const identity = await this.#deps.sso?.finish(query, attempt);
    if (!identity) return { reason: 'ssoFailed' };
    const secret = await this.#deps.engine()?.withSso({ identity, address });
    if (!secret) return { reason: 'noRole', name: identity.name };
    this.#failedSso.forgive(address);
    return secret;
  }

  async admits(secret: string): Promise<boolean> {
    if (!isWellFormed(secret)) return false;
    return this.owner.find(secret) !== null || Boolean(await this.#deps.engine()?.personOf(this.#proofOf(secret)));
  }

  /** For a connection, which `closed` ends. null: there is no such session. */
  async hold(secret: string, closed: AbortSignal): Promise<HeldSession | null> {
    if (!isWellFormed(secret)) return null;
    const ofOwner = this.owner.find(secret);
    if (ofOwner !== null) return { person: ownerPerson(), ended: ofOwner };
    const held = await this.#deps.engine()?.hold(this.#proofOf(secret), { signal: closed });
    const first = await held?.next();
    if (held === undefined || first === undefined || first.done) return null;
    const ended = new AbortController();
    const end = () => ended.abort();
    // If the engine is lost, nothing would report the session's end, so that ends it too.
    held.next().then(end, end);
    return { person: first.value, ended: ended.signal };
  }

  async signOut(secret: string): Promise<void> {
    if (this.owner.find(secret) !== null) this.owner.end(secret);
    else if (isWellFormed(secret)) await this.#deps.engine()?.signOut(this.#proofOf(secret));
  }

  #proofOf(secret: string) {
    return { secret, ssoRules: this.#deps.sso?.rules ?? null };
  }
}
