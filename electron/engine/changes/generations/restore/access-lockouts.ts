/** Which clients the users and roles of restored data refuse. Pure. */
import { type KeyUse, rightsNeededFor } from '../../../../../cluster-node/shared/contract/clients/needs.ts';
import { Permission_Type as PermissionType } from '../../../../../cluster-node/shared/contract/etcd/auth.ts';
import type { StoredAccess } from '../../../../../cluster-node/shared/formats/snapshot-keys.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import { ROOT_USER_AND_ROLE_NAME } from '../../../../contract/keys/users.ts';
import { listClients, type RecentClient, type RecentClients } from '../../../monitoring/clients/recent-clients.ts';

type StoredPermission = StoredAccess['roles'][number]['permissions'][number];

interface UserAccess {
  readonly passwordHash: string | null;
  readonly isRoot: boolean;
  readonly permissions: readonly StoredPermission[];
}

interface RestoredAccess {
  /** null: no node tells. */
  readonly now: StoredAccess | null;
  readonly after: StoredAccess;
}

/** As the start of a range, the first key. As its end, no end. */
const UNBOUNDED = '\0';
const TYPES = { read: PermissionType.READ, write: PermissionType.WRITE };

/** `isServing`: the cluster has a quorum. Without one it serves nobody, so unknown clients do not hold up its restore. */
export function restoredAccessLockouts(
  access: RestoredAccess,
  { clients, isComplete, isServing }: Pick<RecentClients, 'clients' | 'isComplete'> & { readonly isServing: boolean },
): Risk[] {
  if (!access.after.isEnabled) return [];
  const refused = clients.filter((one) => isRefused(one, access)).map(({ client }) => client);
  if (refused.length > 0)
    return lockout(`The restored data lacks the user, the password or a permission of ${listClients(refused)}.`);
  if (isComplete || !isServing || !takesAccessAway(access)) return [];
  return lockout('The restored data takes access away, and Synod cannot list all clients that may use it.');
}

const lockout = (text: string): Risk[] => [{ kind: 'lockout', text }];

function isRefused({ client, hasLoggedIn, uses }: RecentClient, { now, after }: RestoredAccess): boolean {
  const name = client.user ?? client.certificate;
  const gets = accessOf(after, name);
  // A client without a user may be from before authentication was turned on.
  if (now === null) return client.user !== null && !hasAnyAccess(gets);
  if (!now.isEnabled) return !hasAnyAccess(gets) || !uses.every((use) => permits(gets, use));
  const had = accessOf(now, name);
  // The client is refused already.
  if (had === null) return false;
  const usesPassword = client.user !== null && (client.user !== client.certificate || hasLoggedIn);
  return !keepsAccess(had, gets, { usesPassword });
}

function takesAccessAway({ now, after }: RestoredAccess): boolean {
  if (now === null) return false;
  if (!now.isEnabled) return true;
  return now.users.some(({ name }) => {
    const had = accessOf(now, name);
    return had !== null && !keepsAccess(had, accessOf(after, name), { usesPassword: true });
  });
}

function keepsAccess(had: UserAccess, gets: UserAccess | null, { usesPassword }: { usesPassword: boolean }): boolean {
  if (gets === null || (usesPassword && had.passwordHash !== gets.passwordHash)) return false;
  if (had.isRoot || gets.isRoot) return gets.isRoot;
  return had.permissions.every(({ type, key, rangeEnd }) =>
    gets.permissions.some((one) => grants(one, type) && one.key === key && one.rangeEnd === rangeEnd),
  );
}

function hasAnyAccess(user: UserAccess | null): user is UserAccess {
  return user !== null && (user.isRoot || user.permissions.length > 0);
}

function permits({ isRoot, permissions }: UserAccess, use: KeyUse): boolean {
  const { prefix } = use;
  if (isRoot || prefix === null) return true;
  return rightsNeededFor(use).every((right) =>
    permissions.some((one) => grants(one, TYPES[right]) && containsPrefix(one, prefix)),
  );
}

const grants = ({ type }: StoredPermission, needed: number) => [needed, PermissionType.READWRITE].includes(type);

function containsPrefix({ key, rangeEnd }: StoredPermission, prefix: string): boolean {
  // A stored key has one character for each byte.
  const start = Buffer.from(prefix).toString('latin1');
  const endsAfter = rangeEnd === UNBOUNDED || (rangeEnd > start && !rangeEnd.startsWith(start));
  return key <= (start || UNBOUNDED) && endsAfter;
}

function accessOf({ users, roles }: StoredAccess, name: string | null): UserAccess | null {
  const user = users.find((one) => one.name === name);
  if (user === undefined) return null;
  return {
    passwordHash: user.passwordHash,
    isRoot: user.roles.includes(ROOT_USER_AND_ROLE_NAME),
    permissions: roles.filter((role) => user.roles.includes(role.name)).flatMap(({ permissions }) => permissions),
  };
}
