/** Users and roles as etcd stores them, so that they move in and out with their passwords. */
import type * as authpb from '../../shared/contract/etcd/auth.ts';
import type { EtcdDatabaseMetadata } from '../../shared/formats/etcd-buckets.ts';
import { type AdminStateData, type AuthData, authDataSchema, type StoredPermission } from './admin-change.ts';
import { keyRangeAsText } from './rights.ts';

type EtcdAuth = EtcdDatabaseMetadata['auth'];

export function etcdAuthOf(content: AdminStateData | null): EtcdAuth {
  if (content === null) return { isEnabled: false, revision: 1, users: [], roles: [] };
  const { isEnabled, revision, users, roles } = content.auth;
  return {
    isEnabled,
    revision,
    users: users.map((user) => ({
      name: Buffer.from(user.name),
      password: Buffer.from(user.passwordHash ?? ''),
      roles: user.roles,
      options: { noPassword: user.passwordHash === null },
    })),
    roles: roles.map(({ name, permissions }) => ({
      name: Buffer.from(name),
      keyPermission: permissions.map(etcdPermission),
    })),
  };
}

/** null: there are no users and no roles. Throws for a permission of an unknown type. */
export function adminStateDataOf(auth: EtcdAuth): AdminStateData | null {
  if (auth.users.length === 0 && auth.roles.length === 0) return null;
  return { auth: { ...authDataOf(auth), signers: [] }, alarms: [], places: [] };
}

/** Throws for a permission of an unknown type. */
export function authDataOf({ isEnabled, revision, users, roles }: EtcdAuth): AuthData {
  const text = (bytes: Uint8Array) => Buffer.from(bytes).toString();
  return authDataSchema.parse({
    isEnabled,
    revision: Math.max(1, revision),
    users: users.map((user) => ({
      name: text(user.name),
      passwordHash: user.options?.noPassword ? null : text(user.password),
      roles: user.roles,
    })),
    roles: roles.map(({ name, keyPermission }) => ({
      name: text(name),
      permissions: keyPermission.map(storedPermissionOf),
    })),
  } satisfies AuthData);
}

export function etcdPermission({ type, key, rangeEnd }: StoredPermission): authpb.Permission {
  return { permType: type, key: Buffer.from(key, 'latin1'), rangeEnd: Buffer.from(rangeEnd, 'latin1') };
}

export function storedPermissionOf(permission: authpb.Permission): StoredPermission {
  return { type: permission.permType, ...keyRangeAsText(permission) };
}
