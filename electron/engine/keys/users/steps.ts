/** The individual changes to users and roles, each with its description, request and effect on the rules. */
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { Permission, KeyScope } from '../../../contract/keys/users.ts';
import { describePermission, describeKeyScope } from '../../../contract/keys/user-words.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { isSameScope, permissionTypes, keyRangeOf } from './permissions.ts';
import type { AccessRules } from './read-access.ts';

export interface AccessStep {
  readonly text: string;
  readonly send: (client: EtcdClient, password: string) => Promise<unknown>;
  readonly after: (rules: AccessRules) => AccessRules;
  /** Reads the result back. Always false for a password, which cannot be read. */
  readonly isDone: (rules: AccessRules) => boolean;
}

export const findUser = ({ users }: AccessRules, name: string) => users.find((user) => user.name === name);
export const findRole = ({ roles }: AccessRules, name: string) => roles.find((role) => role.name === name);

export function setAuthEnabled(isEnabled: boolean): AccessStep {
  return {
    text: `Turn authentication ${isEnabled ? 'on' : 'off'}.`,
    send: (client) => client.auth(isEnabled ? 'AuthEnable' : 'AuthDisable', pb.AuthEnableRequest.encode({})),
    after: (rules) => ({ ...rules, isEnabled }),
    isDone: (rules) => rules.isEnabled === isEnabled,
  };
}

export function addUser(name: string, hasPassword: boolean): AccessStep {
  const request = { name, hashedPassword: '', options: { noPassword: !hasPassword } };
  return {
    text: `Add the user ${name}, ${hasPassword ? 'with a password' : 'who logs in by certificate only'}.`,
    send: (client, password) => client.auth('UserAdd', pb.AuthUserAddRequest.encode({ ...request, password })),
    after: (rules) => ({ ...rules, users: [...rules.users, { name, hasPassword, roles: [] }] }),
    isDone: (rules) => findUser(rules, name) !== undefined,
  };
}

export function deleteUser(name: string): AccessStep {
  return {
    text: `Delete the user ${name}. Its sessions end immediately, and its certificates no longer grant access.`,
    send: (client) => client.auth('UserDelete', pb.AuthUserDeleteRequest.encode({ name })),
    after: (rules) => ({ ...rules, users: rules.users.filter((user) => user.name !== name) }),
    isDone: (rules) => findUser(rules, name) === undefined,
  };
}

export function setPassword(name: string): AccessStep {
  return {
    text: `Set a new password for the user ${name}. Sessions that used the old password end immediately.`,
    send: (client, password) =>
      client.auth(
        'UserChangePassword',
        pb.AuthUserChangePasswordRequest.encode({ name, password, hashedPassword: '' }),
      ),
    after: (rules) => rules,
    isDone: () => false,
  };
}

export function grantRole(user: string, role: string): AccessStep {
  return {
    text: `Grant the user ${user} the role ${role}.`,
    send: (client) => client.auth('UserGrantRole', pb.AuthUserGrantRoleRequest.encode({ user, role })),
    after: (rules) => withRoles(rules, user, (roles) => [...roles, role]),
    isDone: (rules) => findUser(rules, user)?.roles.includes(role) === true,
  };
}

export function revokeRole(name: string, role: string): AccessStep {
  return {
    text: `Revoke the role ${role} from the user ${name}.`,
    send: (client) => client.auth('UserRevokeRole', pb.AuthUserRevokeRoleRequest.encode({ name, role })),
    after: (rules) => withRoles(rules, name, (roles) => roles.filter((one) => one !== role)),
    isDone: (rules) => findUser(rules, name)?.roles.includes(role) !== true,
  };
}

export function addRole(name: string): AccessStep {
  return {
    text: `Add the role ${name}.`,
    send: (client) => client.auth('RoleAdd', pb.AuthRoleAddRequest.encode({ name })),
    after: (rules) => ({ ...rules, roles: [...rules.roles, { name, permissions: [] }] }),
    isDone: (rules) => findRole(rules, name) !== undefined,
  };
}

export function deleteRole(role: string): AccessStep {
  return {
    text: `Delete the role ${role}.`,
    send: (client) => client.auth('RoleDelete', pb.AuthRoleDeleteRequest.encode({ role })),
    after: (rules) => ({
      ...rules,
      users: rules.users.map((user) => ({ ...user, roles: user.roles.filter((one) => one !== role) })),
      roles: rules.roles.filter(({ name }) => name !== role),
    }),
    isDone: (rules) => findRole(rules, role) === undefined,
  };
}

export function grantPermission(name: string, permission: Permission): AccessStep {
  const { right, scope } = permission;
  const perm = { permType: permissionTypes[right], ...keyRangeOf(scope) };
  return {
    text: `Let the role ${name} ${describePermission(permission)}.`,
    send: (client) => client.auth('RoleGrantPermission', pb.AuthRoleGrantPermissionRequest.encode({ name, perm })),
    after: (rules) => withPermission(rules, name, { scope, now: [permission] }),
    isDone: (rules) => findPermission(rules, name, scope)?.right === right,
  };
}

export function revokePermission(role: string, scope: KeyScope): AccessStep {
  const request = { role, ...keyRangeOf(scope) };
  return {
    text: `Revoke the permission for ${describeKeyScope(scope)} from the role ${role}.`,
    send: (client) => client.auth('RoleRevokePermission', pb.AuthRoleRevokePermissionRequest.encode(request)),
    after: (rules) => withPermission(rules, role, { scope, now: [] }),
    isDone: (rules) => findPermission(rules, role, scope) === undefined,
  };
}

export function findPermission(rules: AccessRules, role: string, scope: KeyScope): Permission | undefined {
  return findRole(rules, role)?.permissions.find((one) => isSameScope(one.scope, scope));
}

function withRoles(rules: AccessRules, name: string, changed: (roles: string[]) => string[]): AccessRules {
  const users = rules.users.map((user) => (user.name === name ? { ...user, roles: changed(user.roles) } : user));
  return { ...rules, users };
}

function withPermission(
  rules: AccessRules,
  name: string,
  { scope, now }: { scope: KeyScope; now: Permission[] },
): AccessRules {
  const others = (all: Permission[]) => all.filter((one) => !isSameScope(one.scope, scope));
  const roles = rules.roles.map((role) =>
    role.name === name ? { name, permissions: [...others(role.permissions), ...now] } : role,
  );
  return { ...rules, roles };
}
