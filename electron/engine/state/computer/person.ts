/** The person for whom the engine works. Like the caller, the person follows the work across `await`. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Person } from '../../../contract/model/person.ts';
import { currentCaller } from './caller.ts';
import { localUserAtHost } from './own-user.ts';

/** What a shell hands to the router. */
export interface CallContext {
  /** Asked anew for every call, and for every value of a stream. null: the call is denied. */
  readonly person: () => Person | null;
}

/** The owner of the state folder. `user`: who started a command that has become that owner. */
export function ownerPerson(user?: string): Person {
  return { name: localUserAtHost(user), role: 'admin' };
}

export const asOwner: CallContext = { person: () => ownerPerson() };

const current = new AsyncLocalStorage<{ person: Person | null }>();

/**
 * The person counts only until `work` ends. A connection or a timer that it leaves behind keeps its context, and what
 * the engine later does from there is not that person's deed.
 */
export async function asPerson<T>(person: Person | null, work: () => T | PromiseLike<T>): Promise<T> {
  const scope = { person };
  try {
    return await current.run(scope, work);
  } finally {
    scope.person = null;
  }
}

/** As they were when the call or the operation began. null: the engine works for itself. */
export function currentPerson(): Person | null {
  return current.getStore()?.person ?? null;
}

/** The name of the current person. undefined: it is the state folder's owner, or the engine itself. */
export function currentTeamMember(): string | undefined {
  const name = currentPerson()?.name;
  return name === localUserAtHost(currentCaller()?.user) ? undefined : name;
}

/** The name for the audit log, locks, notes, reports and writes of keys. */
export function currentAuthor(): string {
  return currentPerson()?.name ?? localUserAtHost();
}
