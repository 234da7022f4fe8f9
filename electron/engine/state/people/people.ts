/** The list of people who may use a shared console, and their links. Every change is audited. */
import type { Person } from '../../../contract/model/person.ts';
import {
  type NamedPerson,
  PERSONAL_LINK_HOURS,
  type PersonalLink,
  type PersonView,
  type PersonWithRole,
} from '../../../contract/state/people.ts';
import { LINK_TOKEN_PARAMETER } from '../../../shared/browser-session.ts';
import type { AuditLog } from '../audit/audit.ts';
import { FailureError } from '../failures/failure.ts';
import { PeopleFile, type StoredPeople } from './people-file.ts';
import { hashOfSignInSecret, newSignInSecret } from './secrets.ts';
import { personOfSession, PersonSessions } from './sessions.ts';

interface PeopleDeps {
  readonly path: string;
  readonly audit: Pick<AuditLog, 'act'>;
  readonly clock: () => number;
}

export interface ConsoleAddress {
  readonly origin: string;
  /** The address was configured, so it also holds while the console does not run. */
  readonly isFixed: boolean;
}

export class People {
  readonly sessions: PersonSessions;
  readonly #deps: PeopleDeps;
  readonly #file: PeopleFile;
  /** null: no web server uses this engine. */
  #address: ConsoleAddress | null = null;

  constructor(deps: PeopleDeps) {
    this.#deps = deps;
    this.#file = new PeopleFile(deps.path, deps.clock);
    this.sessions = new PersonSessions({ ...deps, file: this.#file });
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  /** Sets the address in links. The owner's own console does not replace the team's. */
  async setAddress(address: ConsoleAddress): Promise<void> {
    if (address.isFixed || !this.#address?.isFixed) this.#address = address;
    if (address.isFixed)
      await this.#file.change(({ origin }) => (origin === address.origin ? null : { origin: address.origin }));
  }

  list(): PersonView[] {
    const stored = this.#file.read();
    const signedIn = stored.sessions.flatMap((session) => personOfSession(stored, session) ?? []);
    const all = new Map([...signedIn, ...stored.people].map((person) => [person.name, person]));
    return [...all.values()]
      .sort((a, b) => a.name.localeCompare(b.name))
      .map(({ name, role }) => {
        const uses = stored.sessions.filter((one) => one.name === name).map(({ usedAtUnixMs }) => usedAtUnixMs);
        return {
          name,
          role,
          isFromGroup: !isListed(stored, name),
          sessions: uses.length,
          connections: this.sessions.connectionsOf(name),
          unusedLinks: stored.links.filter((one) => one.name === name).length,
          lastSeenAtUnixMs: uses.length === 0 ? null : Math.max(...uses),
        };
      });
  }

  add({ name, role, why }: PersonWithRole): Promise<PersonalLink> {
    return this.#deps.audit.act({ kind: 'personAdd', title: `Add ${name} as ${role}`, why }, () =>
      this.#issueLink(name, (stored) => {
        if (isListed(stored, name))
          throw new FailureError({
            kind: 'nameTaken',
            message: `${name} is already on the list of people. Nothing was changed.`,
            nextStep: 'Set their role, or make a new link for them.',
          });
        return { people: [...stored.people, { name, role }], removed: stored.removed.filter((one) => one !== name) };
      }),
    );
  }

  link({ name, why }: NamedPerson): Promise<PersonalLink> {
    return this.#deps.audit.act({ kind: 'personLink', title: `Make a sign-in link for ${name}`, why }, () =>
      this.#issueLink(name, () => ({})),
    );
  }

  setRole({ name, role, why }: PersonWithRole): Promise<void> {
    return this.#deps.audit.act({ kind: 'personRole', title: `Set the role of ${name} to ${role}`, why }, () =>
      this.#file.change((stored) => {
        const listed = listedPerson(stored, name);
        return { people: stored.people.map((one) => (one === listed ? { name, role } : one)) };
      }),
    );
  }

  remove({ name, why }: NamedPerson): Promise<void> {
    const isOther = (one: { name: string }) => one.name !== name;
    return this.#deps.audit.act({ kind: 'personRemove', title: `Remove ${name}`, why }, () =>
      this.#file.change(({ people, links, sessions, admitted, removed }) => {
        if (people.every(isOther) && !admitted.includes(name)) throw notListedError(name);
        return {
          people: people.filter(isOther),
          links: links.filter(isOther),
          sessions: sessions.filter(isOther),
          admitted: admitted.filter((one) => one !== name),
          removed: [...removed, name],
        };
      }),
    );
  }

  /** Stores the link together with the result of `edit`, after which the person must be on the list. */
  async #issueLink(name: string, edit: (stored: StoredPeople) => Partial<StoredPeople>): Promise<PersonalLink> {
    const token = newSignInSecret();
    const expiresAtUnixMs = this.#deps.clock() + PERSONAL_LINK_HOURS * 3_600_000;
    await this.#file.change((before) => {
      const after = { ...before, ...edit(before) };
      listedPerson(after, name);
      return { ...after, links: [...after.links, { hash: hashOfSignInSecret(token), name, expiresAtUnixMs }] };
    });
    const stored = this.#file.read();
    const origin = this.#address?.origin ?? stored.origin ?? '';
    // A browser sends the fragment to no server, so the token is in no proxy's log.
    return { ...listedPerson(stored, name), url: `${origin}/#${LINK_TOKEN_PARAMETER}=${token}`, expiresAtUnixMs };
  }
}

const isListed = ({ people }: StoredPeople, name: string) => people.some((one) => one.name === name);

function listedPerson({ people }: StoredPeople, name: string): Person {
  const listed = people.find((one) => one.name === name);
  if (listed === undefined) throw notListedError(name);
  return listed;
}

function notListedError(name: string): FailureError {
  return new FailureError({
    kind: 'notFound',
    message: `${name} is not on the list of people. Nothing was changed.`,
    nextStep: 'Check the name, or add the person first.',
  });
}
