import { hasRole, type Person, type Role } from '../../../contract/model/person.ts';
import { FailureError } from './failure.ts';

/** Returns the person. Throws FailureError `notSignedIn`, `roleNeeded`. `what` begins the message. */
export function requireRole(person: Person | null, neededRole: Role, what = 'This'): Person {
  if (person === null)
    throw new FailureError({ kind: 'notSignedIn', message: 'You are not signed in.', nextStep: 'Sign in again.' });
  if (hasRole(person.role, neededRole)) return person;
  throw new FailureError({
    kind: 'roleNeeded',
    neededRole,
    message: `${what} needs the role ${neededRole}, and ${person.name} has the role ${person.role}.`,
    nextStep: 'Nothing was changed. Ask an admin to do it, or to give you that role.',
  });
}
