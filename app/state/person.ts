/**
 * Who uses this page, and what their role lacks. The roles come from the contract. The page reloads when its person or
 * role changes, so both are constant for every screen.
 */
import type { SignedInPerson } from '../../electron/contract/about.ts';
import type { ChangeKind, ChangeRequest } from '../../electron/contract/change-kinds.ts';
import { hasRole, type Role, roleSchema } from '../../electron/contract/model/person.ts';
import type { CallName, roleForCall, roleForChange } from '../../electron/contract/roles.ts';
import { type EngineClient, engineConnectionStore } from './connection.ts';
import { switchPreferencesTo } from './preferences.ts';

/** What a control or a screen needs: a call, a change, or a role that the contract has computed. */
export type Need = CallName | ChangeKind | ChangeRequest | Role;

/** null: the desktop application, whose operator may do everything, or a browser that has not asked yet. */
let person: SignedInPerson | null = null;
/** null: the role lacks nothing. Admins never load the rules, which contain the whole contract. */
let rules: { roleForCall: typeof roleForCall; roleForChange: typeof roleForChange } | null = null;

/** null: the state directory's owner, who is not a member of a team. */
export function teamMember(): SignedInPerson | null {
  return person?.isOwner ? null : person;
}

/** The role that `need` takes, if this person lacks it. */
export function lackedRole(need: Need | undefined): Role | null {
  if (need === undefined || person === null || rules === null) return null;
  const needed = isCallName(need) ? rules.roleForCall(need) : isRole(need) ? need : rules.roleForChange(need);
  return hasRole(person.role, needed) ? null : needed;
}

export const isAllowed = (need: Need | undefined): boolean => lackedRole(need) === null;

const isCallName = (need: Need): need is CallName => typeof need === 'string' && need.includes('.');
const isRole = (need: Need): need is Role => roleSchema.options.some((role) => role === need);

export async function setPerson(next: SignedInPerson | null): Promise<void> {
  rules = next === null || next.role === 'admin' ? null : await import('../../electron/contract/roles.ts');
  person = next;
  switchPreferencesTo(teamMember()?.name ?? '');
}

/** Asks at each connection, because the server closes it when a role changes. Calls `onKnown` once. Called once. */
export function watchPerson(onKnown: () => void): void {
  let asked: EngineClient | null = null;
  let isFirst = true;
  const learn = async (answer: SignedInPerson) => {
    if (isFirst) {
      isFirst = false;
      await setPerson(answer);
      onKnown();
    } else if (answer.name !== person?.name || answer.role !== person.role) location.reload();
  };
  engineConnectionStore.subscribe(() => {
    const { client } = engineConnectionStore.get();
    if (client === null || client === asked) return;
    asked = client;
    // If the connection is lost meanwhile, the next one asks again.
    client.console.me().then(learn, () => {});
  });
}
