/** Which clients the users and roles of restored data refuse. Pure. */
import type { StoredAccess } from '../../../../../cluster-node/shared/formats/snapshot-keys.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import { ROOT_USER_AND_ROLE_NAME } from '../../../../contract/keys/users.ts';
import { listClients, type RecentClient } from '../../../monitoring/clients/recent-clients.ts';

/** etcd's number for the permission to read and write. */
const READ_AND_WRITE = 2;

/** `now` null: no node tells. */
export function restoredAccessLockouts(
  { now, after }: { now: StoredAccess | null; after: StoredAccess },
  recent: readonly RecentClient[],
): Risk[] {
  if (!after.isEnabled) return [];
  const isRefused = ({ client: { user, certificate }, hasLoggedIn }: RecentClient) => {
    const [had, gets] = [
      now?.isEnabled ? accessOf(now, user ?? certificate) : null,
      accessOf(after, user ?? certificate),
    ];
    // A client without a user was served before authentication was turned on, unless it is off now.
    if (!had)
      return now?.isEnabled !== true && (now !== null || user !== null) && !gets?.isRoot && !gets?.permissions.length;
    if (!gets) return true;
    if ((user !== certificate || hasLoggedIn) && user !== null && had.passwordHash !== gets.passwordHash) return true;
    const isKept = ({ type, key, rangeEnd }: (typeof had.permissions)[number]) =>
      gets.permissions.some(
        (one) => [type, READ_AND_WRITE].includes(one.type) && one.key === key && one.rangeEnd === rangeEnd,
      );
    return !gets.isRoot && (had.isRoot || !had.permissions.every(isKept));
  };
  const refused = recent.filter(isRefused).map(({ client }) => client);
  const text = `The restored data lacks the user, the password or a permission of ${listClients(refused)}.`;
  return refused.length === 0 ? [] : [{ kind: 'lockout', text }];
}

function accessOf({ users, roles }: StoredAccess, name: string | null) {
  const user = users.find((one) => one.name === name);
  if (user === undefined) return null;
  return {
    passwordHash: user.passwordHash,
    isRoot: user.roles.includes(ROOT_USER_AND_ROLE_NAME),
    permissions: roles.filter((role) => user.roles.includes(role.name)).flatMap(({ permissions }) => permissions),
  };
}
