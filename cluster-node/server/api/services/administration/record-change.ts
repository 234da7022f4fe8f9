/** Tells the flight record who has changed users, roles or members. It never names a password, and of a key only its prefix. */
import type { AuthChange, StoredPermission } from '../../../../kv/admin/admin-change.ts';
import type { AuthStore } from '../../../../kv/admin/auth-store.ts';
import { prefixOfKey } from '../../../../monitoring/metrics/clients/prefix.ts';
import type { ObservedChange } from '../../../../shared/contract/common/observed-change.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import { MAX_CALLER_NAME_LENGTH } from '../../identity/caller.ts';
import type { GrpcCall } from '../../identity/identified-call.ts';

const MAX_NAMED_USERS = 20;
/** The index is etcd's number. */
const ACCESS_NAMES = ['read-only', 'write-only', 'read-write'] as const;

/** Call it before the change, which may delete its own author. Call the result when the change has been made. */
export function prepareChangeRecord(backend: ClientApiBackend, call: GrpcCall, change: ObservedChange): () => void {
  const { address, certificate } = call.counted.who.client;
  const user = call.caller.loggedInUser();
  const author = { address, certificate, user: user && shortName(user) };
  return () => backend.onChanged?.({ ...change, author });
}

const shortName = (name: string) => name.slice(0, MAX_CALLER_NAME_LENGTH);

/** `auth`: the state before the change. */
export function describeAuthChange(change: AuthChange, auth: AuthStore): ObservedChange {
  const user = 'user' in change ? shortName(change.user) : undefined;
  const role = 'role' in change ? change.role : undefined;
  const [theUser, theRole] = [`the user ${user}`, `the role ${shortName(role ?? '')}`];
  const text = {
    'auth enable': 'enabled authentication',
    'auth disable': 'disabled authentication',
    'signer add': 'added a signer of tokens',
    'user add': `added ${theUser}`,
    'user delete': `deleted ${theUser}`,
    'user passwd': `changed the password of ${theUser}`,
    'user grant-role': `granted ${theRole} to ${theUser}`,
    'user revoke-role': `revoked ${theRole} from ${theUser}`,
    'role add': `added ${theRole}`,
    'role delete': `deleted ${theRole}`,
    'role grant-permission': describeGrant(change, auth, theRole),
    'role revoke-permission': `revoked a permission from ${theRole}`,
  }[change.verb];
  if (role === undefined) return { kind: 'access', text, ...(user !== undefined && { clients: [user] }) };
  const users =
    user === undefined ? auth.users.sortedNames().filter((name) => auth.users.get(name)?.roles.includes(role)) : [user];
  const range = 'permission' in change ? change.permission : 'rangeEnd' in change ? change : undefined;
  const prefix = range && prefixOfRange(range);
  return {
    kind: 'access',
    text,
    ...(prefix && { prefix }),
    clients: [role, ...users.slice(0, MAX_NAMED_USERS)].map(shortName),
  };
}

/** A grant replaces the permission for the same range, so it can take access away. */
function describeGrant(change: AuthChange, auth: AuthStore, theRole: string): string {
  if (change.verb !== 'role grant-permission') return '';
  const { type, key, rangeEnd } = change.permission;
  const before = auth.roles.get(change.role)?.permissions.find((one) => one.key === key && one.rangeEnd === rangeEnd);
  return before === undefined || before.type === type
    ? `granted ${ACCESS_NAMES[type]} access to ${theRole}`
    : `changed the access of ${theRole} from ${ACCESS_NAMES[before.type]} to ${ACCESS_NAMES[type]}`;
}

/** Empty: no prefix contains the whole range. */
function prefixOfRange({ key, rangeEnd }: Omit<StoredPermission, 'type'>): string {
  const prefix = prefixOfKey(Buffer.from(key, 'latin1'));
  const start = Buffer.from(prefix).toString('latin1');
  // "0" follows "/".
  const isInside = rangeEnd === '' || rangeEnd.startsWith(start) || rangeEnd === start.replace(/\/$/, '0');
  return isInside ? prefix : '';
}
