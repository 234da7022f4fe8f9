/** Users and roles as etcd stores them, so that they move in and out with their passwords. */
import type * as authpb from '../../shared/contract/etcd/auth.ts';
import type { EtcdDatabaseMetadata } from '../../shared/formats/etcd-buckets.ts';
import { type AdminStateData, adminStateDataSchema, type StoredPermission } from './admin-change.ts';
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
export function adminStateDataOf({ isEnabled, revision, users, roles }: EtcdAuth): AdminStateData | null {
  if (users.length === 0 && roles.length === 0) return null;
  const text = (bytes: Uint8Array) => Buffer.from(bytes).toString();
  const auth = {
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
    signers: [],
  };
  return adminStateDataSchema.parse({ auth, alarms: [], places: [] } satisfies AdminStateData);
}

export function etcdPermission({ type, key, rangeEnd }: StoredPermission): authpb.Permission {
  return { permType: type, key: Buffer.from(key, 'latin1'), rangeEnd: Buffer.from(rangeEnd, 'latin1') };
}

export function storedPermissionOf(permission: authpb.Permission): StoredPermission {
  return { type: permission.permType, ...keyRangeAsText(permission) };
}
