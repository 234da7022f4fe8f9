/** Reads users and roles from a node. */
import type { AccessState } from '../../../contract/keys/users.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { permissionOf } from './permissions.ts';

export type AccessRules = Omit<AccessState, 'node'>;

/** Rejects with EtcdCallError. */
export async function readAccessRules(
  client: EtcdClient,
  { serializable }: { serializable: boolean },
): Promise<AccessRules> {
  const { isEnabled, users, roles } = await client.inspect('Access', { serializable });
  const bytes = (raw: string) => Buffer.from(raw, 'latin1');
  return {
    isEnabled,
    users: users.toSorted(byName),
    roles: roles.toSorted(byName).map(({ name, permissions }) => ({
      name,
      permissions: permissions.map(({ type, key, rangeEnd }) =>
        permissionOf(type, { key: bytes(key), rangeEnd: bytes(rangeEnd) }),
      ),
    })),
  };
}

function byName(a: { name: string }, b: { name: string }): number {
  return a.name < b.name ? -1 : 1;
}
