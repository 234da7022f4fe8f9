/** The reasons for a disabled button that several forms share. */
import type { Role } from '../../electron/contract/model/person.ts';
import { lackedRole, type Need } from '../state/person.ts';

export const NOTHING_TO_CHANGE = 'There is nothing to change.';
export const INCOMPLETE_FORM = 'Fill in or correct the form.';
export const REFUSED_CHANGE = 'This change is refused.';
export const UNCHECKED_DRILL = 'The drill must pass its check first.';

export const describeNeededRole = (what: string, role: Role) => `${what} needs the ${role} role.`;

/** false: the person has the role. */
export function roleObstacle(what: string, need: Need | undefined): string | false {
  const role = lackedRole(need);
  return role !== null && describeNeededRole(what, role);
}
