/** Signs the browsers of people in and out, and tells a web server for how long a session gives which role. */
import type { Person, Role } from '../../../contract/model/person.ts';
import type { AuditLog } from '../audit/audit.ts';
import { asPerson, ownerPerson } from '../computer/person.ts';
import { FailureError } from '../failures/failure.ts';
import { type PeopleFile, sessionEndUnixMs, type StoredPeople, type StoredSession } from './people-file.ts';
import { hashOfSignInSecret, newSignInSecret } from './secrets.ts';

const HOUR_MS = 3_600_000;
/** Timers stand still while the computer sleeps, so an open session's end is compared with the clock this often. */
const RECHECK_MS = 10_000;
/** Beyond this, a person's least recently used session ends. */
const MAX_SESSIONS_PER_PERSON = 50;

export interface SessionProof {
  readonly secret: string;
  /** Identifies the web server's provider and the roles of its groups. Other rules end the sessions of single sign-on. */
  readonly ssoRules: string | null;
}

/** Whom the provider has authenticated. */
export interface SsoIdentity {
  readonly name: string;
  /** The highest role of the person's groups. */
  readonly groupRole: Role | null;
  readonly rules: string;
}

interface SessionsDeps {
  readonly file: PeopleFile;
  readonly audit: Pick<AuditLog, 'act'>;
  readonly clock: () => number;
}

/** The list overrides a group, so that an admin can give one member a lower role. */
function personIn(stored: StoredPeople, name: string, groupRole: Role | null = null): Person | null {
  const listed = stored.people.find((one) => one.name === name);
  if (listed) return listed;
  return groupRole === null || stored.removed.includes(name) ? null : { name, role: groupRole };
}

export const personOfSession = (stored: StoredPeople, { name, sso }: StoredSession): Person | null =>
  personIn(stored, name, sso?.groupRole);

export class PersonSessions {
  readonly #deps: SessionsDeps;
  readonly #connections = new Set<{ readonly name: string }>();
  /** Who has been refused in this hour. Each is audited once, so that nobody can flood the log. */
  #refused = { hour: 0, names: new Set<string>() };

  constructor(deps: SessionsDeps) {
    this.#deps = deps;
  }

  connectionsOf(name: string): number {
    return [...this.#connections].filter((one) => one.name === name).length;
  }

  /** Returns the secret of a new session, or null if the token is wrong, used or expired. */
  async signInWithLink(token: string, address: string): Promise<string | null> {
    const hash = hashOfSignInSecret(token);
    const signedIn = await this.#open((stored) => {
      const link = stored.links.find((one) => one.hash === hash);
      return link ? { name: link.name, links: stored.links.filter((one) => one !== link) } : null;
    });
    if (signedIn) await this.#audit(signedIn.person, `Sign in with a link from ${address}`);
    return signedIn?.secret ?? null;
  }

  /** Returns the secret of a new session, or null if the person has no role. */
  async signInWithSso({ name, ...sso }: SsoIdentity, address: string): Promise<string | null> {
    const title = `Sign in with single sign-on from ${address}`;
    const signedIn = await this.#open(() => ({ name, sso }));
    await (signedIn ? this.#audit(signedIn.person, title) : this.#auditRefusal(name, title));
    return signedIn?.secret ?? null;
  }

  /** The owner's sessions belong to the web server. One operator's own console needs no such entries. */
  async auditOwnerSignIn(address: string): Promise<void> {
    const { people, sessions } = this.#deps.file.read();
    if (people.length + sessions.length > 0)
      await this.#audit(ownerPerson(), `Sign in with the owner's link from ${address}`);
  }

  async signOut(proof: SessionProof): Promise<void> {
    const found = this.#find(proof);
    if (found === null) return;
    await asPerson(found.person, () =>
      this.#deps.audit.act({ kind: 'signOut', title: 'Sign out' }, () =>
        this.#deps.file.change(({ sessions }) => ({
          sessions: sessions.filter(({ hash }) => hash !== found.session.hash),
        })),
      ),
    );
  }

  personOf(proof: SessionProof): Person | null {
    return this.#find(proof)?.person ?? null;
  }

  /**
   * For a connection: yields the session's person, and ends as soon as the session ends or the role changes. Yields
   * nothing for a wrong secret. The session counts as used meanwhile.
   */
  async *hold(proof: SessionProof, signal: AbortSignal | undefined): AsyncGenerator<Person, void, void> {
    const person = this.personOf(proof);
    if (person === null || signal?.aborted) return;
    const connection = { name: person.name };
    const ended = Promise.withResolvers<void>();
    let timer: NodeJS.Timeout | undefined;
    const check = () => {
      clearTimeout(timer);
      const found = this.#find(proof);
      if (found?.person.role !== person.role) return end();
      const leftMs = sessionEndUnixMs(found.session) - this.#deps.clock();
      timer = setTimeout(use, Math.min(leftMs, RECHECK_MS)).unref();
    };
    const use = () => {
      this.#markUsed(proof);
      check();
    };
    const unsubscribe = this.#deps.file.onChange(check);
    const end = () => {
      clearTimeout(timer);
      unsubscribe();
      signal?.removeEventListener('abort', end);
      this.#connections.delete(connection);
      ended.resolve();
    };
    signal?.addEventListener('abort', end);
    this.#connections.add(connection);
    try {
      use();
      yield person;
      await ended.promise;
    } finally {
      end();
    }
  }

  #find({ secret, ssoRules }: SessionProof) {
    const stored = this.#deps.file.read();
    const hash = hashOfSignInSecret(secret);
    const session = stored.sessions.find((one) => one.hash === hash);
    if (session === undefined || (session.sso && session.sso.rules !== ssoRules)) return null;
    const person = personOfSession(stored, session);
    return person && { session, person };
  }

  /** Writes at most once an hour. A full disk must not end a session, and the next check tries again. */
  #markUsed({ secret }: SessionProof): void {
    const [hash, usedAtUnixMs] = [hashOfSignInSecret(secret), this.#deps.clock()];
    const isDue = (one: StoredSession) => one.hash === hash && usedAtUnixMs - one.usedAtUnixMs >= HOUR_MS;
    this.#deps.file
      .change(({ sessions }) =>
        sessions.some(isDue)
          ? { sessions: sessions.map((one) => (isDue(one) ? { ...one, usedAtUnixMs } : one)) }
          : null,
      )
      .catch(() => undefined);
  }

  /** `admit` runs within the change of the file, so two browsers cannot use one link. */
  async #open(
    admit: (
      stored: StoredPeople,
    ) => (Pick<StoredSession, 'name' | 'sso'> & Partial<Pick<StoredPeople, 'links'>>) | null,
  ): Promise<{ person: Person; secret: string } | null> {
    let opened: { person: Person; secret: string } | null = null;
    await this.#deps.file.change((stored) => {
      const visitor = admit(stored);
      const person = visitor && personIn(stored, visitor.name, visitor.sso?.groupRole);
      if (visitor === null || person === null) return null;
      const { name, sso, links = stored.links } = visitor;
      const [secret, nowUnixMs] = [newSignInSecret(), this.#deps.clock()];
      const session = {
        hash: hashOfSignInSecret(secret),
        name,
        beganAtUnixMs: nowUnixMs,
        usedAtUnixMs: nowUnixMs,
        sso,
      };
      const own = stored.sessions.filter((one) => one.name === name).sort((a, b) => b.usedAtUnixMs - a.usedAtUnixMs);
      const surplus = new Set(own.slice(MAX_SESSIONS_PER_PERSON - 1));
      opened = { person, secret };
      return {
        links,
        admitted: sso ? [...new Set(stored.admitted).add(name)] : stored.admitted,
        sessions: [...stored.sessions.filter((one) => !surplus.has(one)), session],
      };
    });
    return opened;
  }

  #audit(person: Person, title: string, work = (): void => {}): Promise<void> {
    return asPerson(person, () => this.#deps.audit.act({ kind: 'signIn', title }, work));
  }

  async #auditRefusal(name: string, title: string): Promise<void> {
    const hour = Math.floor(this.#deps.clock() / HOUR_MS);
    if (this.#refused.hour !== hour) this.#refused = { hour, names: new Set() };
    if (this.#refused.names.has(name)) return;
    this.#refused.names.add(name);
    const refusal = new FailureError({
      kind: 'notSignedIn',
      message: `${name} is not on the list of people, and no group admits them.`,
      nextStep: 'If they should have access, add them to the list.',
    });
    await this.#audit({ name, role: 'viewer' }, title, () => {
      throw refusal;
    }).catch(() => undefined);
  }
}
