/** Converts a requested change of users, roles or authentication into steps, or into reasons to refuse it. Pure. */
import { CONSOLE_USER } from '../../../../cluster-node/shared/contract/clients/console-user.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type AccessChange, type Permission, ROOT_USER_AND_ROLE_NAME } from '../../../contract/keys/users.ts';
import { describePermission, describeKeyScope } from '../../../contract/keys/user-words.ts';
import { certificateUserSchema } from '../../../contract/changes/clusters.ts';
import { isScopeNonEmpty } from './permissions.ts';
import type { AccessRules } from './read-access.ts';
import * as step from './steps.ts';
import { findPermission, findRole, type AccessStep, findUser } from './steps.ts';

export interface AccessPlan {
  readonly title: string;
  readonly steps: readonly AccessStep[];
  readonly refusals: readonly string[];
  readonly warnings: readonly string[];
}

/** `false` stands for a sentence that does not apply. */
type Draft = Pick<AccessPlan, 'title' | 'steps'> & Partial<Record<'refusals' | 'warnings', (string | false)[]>>;
type Of<Kind extends AccessChange['kind']> = Extract<AccessChange, { kind: Kind }>;

const KEEPS_ROOT = 'While authentication is on, the user root must keep the role root.';

/** `isCertificateOptional`: client certificates are optional. */
type Rules = AccessRules & { readonly isCertificateOptional?: boolean };

export function planAccessChange(rules: Rules, change: AccessChange): AccessPlan {
  const { title, steps, refusals = [], warnings = [] } = draftOf(rules, change);
  const said = (sentences: (string | false)[]) => sentences.filter((one) => one !== false);
  return { title, steps, refusals: said(refusals), warnings: said(warnings) };
}

function draftOf(rules: Rules, change: AccessChange): Draft {
  switch (change.kind) {
    case 'authEnable':
      return enabling(rules, change);
    case 'authDisable':
      return {
        title: 'Turn authentication off',
        steps: rules.isEnabled ? [step.setAuthEnabled(false)] : [],
        refusals: [
          rules.isEnabled &&
            rules.isCertificateOptional === true &&
            'Client certificates are optional, so authentication must stay on. Require them again and apply that setting first.',
        ],
        warnings: [
          rules.isEnabled &&
            'Every client with a certificate for the cluster will then have full access. Users and roles are kept.',
        ],
      };
    case 'userAdd':
      return addingUser(rules, change);
    case 'userDelete':
      return {
        title: `Delete the user ${change.user}`,
        steps: [step.deleteUser(change.user)],
        refusals: [
          noUser(rules, change.user),
          rules.isEnabled && change.user === ROOT_USER_AND_ROLE_NAME && KEEPS_ROOT,
        ],
      };
    case 'userPassword': {
      const hasNone = findUser(rules, change.user)?.hasPassword === false;
      const never = `${change.user} logs in by certificate only, and can never have a password. Delete the user and add it again.`;
      return {
        title: `Change the password of ${change.user}`,
        steps: [step.setPassword(change.user)],
        refusals: [noUser(rules, change.user), hasNone && never],
      };
    }
    case 'userRoles':
      return changingRoles(rules, change);
    case 'roleAdd':
      return {
        title: `Add the role ${change.role}`,
        steps: [step.addRole(change.role), ...change.permissions.map((one) => step.grantPermission(change.role, one))],
        refusals: [
          findRole(rules, change.role) !== undefined && `The role ${change.role} already exists.`,
          ...change.permissions.map(noKeys),
        ],
        warnings: [
          change.role === ROOT_USER_AND_ROLE_NAME && 'The role root has full access, regardless of its permissions.',
          spaced(change.role),
          ...change.permissions.map(noPattern),
        ],
      };
    case 'roleDelete': {
      const users = rules.users.filter(({ roles }) => roles.includes(change.role)).map(({ name }) => name);
      return {
        title: `Delete the role ${change.role}`,
        steps: [step.deleteRole(change.role)],
        refusals: [
          noRole(rules, change.role),
          rules.isEnabled && change.role === ROOT_USER_AND_ROLE_NAME && KEEPS_ROOT,
        ],
        warnings: [users.length > 0 && `${formatList(users)} will lose this role.`],
      };
    }
    case 'roleGrant': {
      const { role, permission } = change;
      const before = findPermission(rules, role, permission.scope);
      const isThere = before?.right === permission.right;
      return {
        title: `Grant a permission to the role ${role}`,
        steps: isThere ? [] : [step.grantPermission(role, permission)],
        refusals: [noRole(rules, role), noKeys(permission)],
        warnings: [
          before !== undefined && !isThere && `This replaces its permission to ${describePermission(before)}.`,
          noPattern(permission),
        ],
      };
    }
    case 'roleRevoke': {
      const { role, scope } = change;
      const isMissing = findPermission(rules, role, scope) === undefined;
      return {
        title: `Revoke a permission from the role ${role}`,
        steps: [step.revokePermission(role, scope)],
        refusals: [
          noRole(rules, role) ||
            (isMissing && `The role ${role} has no permission for exactly ${describeKeyScope(scope)}.`),
        ],
      };
    }
  }
}

function enabling(rules: AccessRules, { hasPassword }: Of<'authEnable'>): Draft {
  const root = findUser(rules, ROOT_USER_AND_ROLE_NAME);
  return {
    title: 'Turn authentication on',
    steps: [
      ...(root === undefined ? [step.addUser(ROOT_USER_AND_ROLE_NAME, hasPassword)] : []),
      ...(root?.roles.includes(ROOT_USER_AND_ROLE_NAME)
        ? []
        : [step.grantRole(ROOT_USER_AND_ROLE_NAME, ROOT_USER_AND_ROLE_NAME)]),
      ...(rules.isEnabled ? [] : [step.setAuthEnabled(true)]),
    ],
    refusals: [
      root !== undefined &&
        hasPassword &&
        'The user root already exists, so this does not set a password. Change its password separately.',
    ],
  };
}

function addingUser(rules: AccessRules, { user, hasPassword, roles }: Of<'userAdd'>): Draft {
  return {
    title: `Add the user ${user}`,
    steps: [step.addUser(user, hasPassword), ...[...new Set(roles)].map((role) => step.grantRole(user, role))],
    refusals: [
      findUser(rules, user) !== undefined && `The user ${user} already exists.`,
      user === CONSOLE_USER && `The name ${user} is reserved for the console.`,
      ...roles.map((role) => role !== ROOT_USER_AND_ROLE_NAME && noRole(rules, role)),
    ],
    warnings: [
      roles.length === 0 && 'Without a role, the user cannot read or write any keys.',
      user === 'operator' && "Every client that uses the cluster's shared certificate will act as this user.",
      spaced(user),
      !hasPassword &&
        !certificateUserSchema.safeParse(user).success &&
        'The user would be unable to log in: it has no password, and Synod issues certificates only for names of up to 64 ASCII letters, digits and _ . @ -.',
    ],
  };
}

function changingRoles(rules: AccessRules, { user, grant, revoke }: Of<'userRoles'>): Draft {
  const held = findUser(rules, user)?.roles ?? [];
  return {
    title: `Change the roles of ${user}`,
    // Grant before revoking, so that the user always has the old or the new access.
    steps: [
      ...[...new Set(grant)].filter((role) => !held.includes(role)).map((role) => step.grantRole(user, role)),
      ...[...new Set(revoke)].map((role) => step.revokeRole(user, role)),
    ],
    refusals: [
      noUser(rules, user),
      ...grant.map((role) => role !== ROOT_USER_AND_ROLE_NAME && noRole(rules, role)),
      ...revoke.map((role) => !held.includes(role) && `${user} does not have the role ${role}.`),
      rules.isEnabled && user === ROOT_USER_AND_ROLE_NAME && revoke.includes(ROOT_USER_AND_ROLE_NAME) && KEEPS_ROOT,
    ],
  };
}

const noUser = (rules: AccessRules, name: string) => findUser(rules, name) === undefined && `There is no user ${name}.`;
const noRole = (rules: AccessRules, name: string) => findRole(rules, name) === undefined && `There is no role ${name}.`;
const spaced = (name: string) =>
  name !== name.trim() && 'The name begins or ends with a space, which counts as part of the name.';

function noPattern({ scope: { kind, key } }: Permission): string | false {
  if (kind !== 'range' && key.endsWith('*'))
    return 'The * is not a wildcard. To match all keys that start with a string, specify that string as a prefix.';
  return (
    kind === 'key' &&
    key.endsWith('/') &&
    'This matches a single key. To match the keys under it, specify it as a prefix.'
  );
}

const noKeys = ({ scope }: Permission) =>
  !isScopeNonEmpty(scope) && `There are no ${describeKeyScope(scope)}: a range must end after it begins.`;
