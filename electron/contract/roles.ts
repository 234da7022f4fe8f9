/** Which role a call or a change needs, so that a screen can hide or label it. The engine's gate reads the same rules. */
import { type ChangeKind, type ChangeRequest, changeRules, rulesOfChange } from './change-kinds.ts';
import { type Contract, contract } from './contract.ts';
import { type DeclaredCall, rulesFor } from './model/call.ts';
import type { Role } from './model/person.ts';

/** Such as `keys.put`. */
export type CallName = { [Group in keyof Contract]: `${Group}.${keyof Contract[Group] & string}` }[keyof Contract];

/** Without an input: the least role that any input needs. */
export function roleForCall(name: CallName, input?: unknown): Role {
  const [group, call] = name.split('.') as [keyof Contract, never];
  const { meta } = (contract[group][call] as DeclaredCall)['~orpc'];
  return input === undefined ? meta.role : rulesFor(meta, input).role;
}

/** For a kind alone: the least role that any of its requests needs. The run also needs `roleForRisks`. */
export function roleForChange(change: ChangeKind | ChangeRequest): Role {
  return typeof change === 'string' ? changeRules[change].role : rulesOfChange(change).role;
}
