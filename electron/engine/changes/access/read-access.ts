/** Reads users and roles from a node. */
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { AccessState } from '../../../contract/changes/access.ts';
import { isUnknownMethod } from '../../hosts/etcd/call-error.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { permissionOf } from './permissions.ts';

export type AccessRules = Omit<AccessState, 'node'>;

/** Rejects with EtcdCallError. */
export async function readAccessRules(
  client: EtcdClient,
  { serializable }: { serializable: boolean },
): Promise<AccessRules> {
  try {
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
  } catch (error) {
    if (!isUnknownMethod(error)) throw error;
    return readOneByOne(client);
  }
}

/** With etcd's own calls, for nodes of earlier releases. */
async function readOneByOne(client: EtcdClient): Promise<AccessRules> {
  const status = pb.AuthStatusResponse.decode(await client.auth('AuthStatus', pb.AuthStatusRequest.encode({})));
  const rules: AccessRules = { isEnabled: status.enabled, users: [], roles: [] };
  const { users } = pb.AuthUserListResponse.decode(await client.auth('UserList', pb.AuthUserListRequest.encode({})));
  for (const name of users) {
    const { roles } = pb.AuthUserGetResponse.decode(
      await client.auth('UserGet', pb.AuthUserGetRequest.encode({ name })),
    );
    rules.users.push({ name, hasPassword: null, roles });
  }
  const { roles } = pb.AuthRoleListResponse.decode(await client.auth('RoleList', pb.AuthRoleListRequest.encode({})));
  for (const role of roles) {
    const { perm } = pb.AuthRoleGetResponse.decode(
      await client.auth('RoleGet', pb.AuthRoleGetRequest.encode({ role })),
    );
    rules.roles.push({ name: role, permissions: perm.map((one) => permissionOf(one.permType, one)) });
  }
  return rules;
}

function byName(a: { name: string }, b: { name: string }): number {
  return a.name < b.name ? -1 : 1;
}
