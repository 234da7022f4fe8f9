/** Says whose login has failed, for the status and the flight record. */
import type { AuthStore } from '../../../../kv/admin/auth-store.ts';
import type { DeliberateRefusal } from '../../../../monitoring/metrics/clients/counted-call.ts';
import { escapeUnprintable } from '../../../../shared/basics/printable.ts';
import { type Client, clientKey } from '../../../../shared/contract/clients/client-calls.ts';
import { CONSOLE_USER } from '../../../../shared/contract/clients/console-user.ts';
import { MIN_REPEATED_FAILURES } from '../../../../shared/judgement/detectors/lasting-failures.ts';
import { MAX_CALLER_NAME_LENGTH } from '../../identity/caller.ts';
import { RecentFailures } from '../../limits/recent-failures.ts';

const MAX_UNKNOWN_NAMES = 256;
const NO_SUCH_USER = 'there is no such user';

/** Redaction finds a name by its quotes, so the name must not contain any. */
const quoted = (name: string) => `"${escapeUnprintable(name.toWellFormed()).replaceAll('"', '\\x22')}"`;

interface Login {
  readonly client: Client;
  readonly name: string;
  readonly password: string;
  readonly users: Pick<AuthStore['users'], 'get'>;
}

export class FailedLogins {
  readonly #unknownNames: RecentFailures;

  constructor(nowMs: () => number) {
    this.#unknownNames = new RecentFailures(MAX_UNKNOWN_NAMES, nowMs);
  }

  /** `suspect`: the password has not been checked. Call it once for each login and reason. */
  describe({ client, name, password, users }: Login, why: 'wrong' | 'suspect'): DeliberateRefusal {
    const outcome = 'unauthenticated';
    const found = name === CONSOLE_USER ? undefined : users.get(name);
    if (found === undefined) return { outcome, error: this.#describeUnknown(name, users.get(password) !== undefined) };
    const user = name.slice(0, MAX_CALLER_NAME_LENGTH);
    const claimed = { ...client, user };
    const subject = `the user ${quoted(user)}`;
    const error =
      why === 'suspect'
        ? `the login of ${subject} was delayed, because earlier logins from its address had failed`
        : `${subject} exists, but ${found.passwordHash === null ? 'has no password' : 'the password was wrong'}`;
    return { outcome, error, who: { key: clientKey(claimed), client: claimed } };
  }

  /**
   * People sometimes type a password as the name. So a name is shown only if it is repeated, as by a program, and not if
   * it seems to be swapped with the password. Viewers and bundles never get it (`withoutSecrets`).
   */
  #describeUnknown(name: string, isSwapped: boolean): string {
    if (isSwapped) return `${NO_SUCH_USER}, and the name seems to be swapped with the password`;
    // It may be a token. And a slice of a string would keep the whole string, of up to a megabyte, in memory.
    if (name.length > MAX_CALLER_NAME_LENGTH) return NO_SUCH_USER;
    this.#unknownNames.add(name);
    const isRepeated = this.#unknownNames.countOf(name) >= MIN_REPEATED_FAILURES;
    return isRepeated ? `there is no user named ${quoted(name)}` : NO_SUCH_USER;
  }
}
