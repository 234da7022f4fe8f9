/**
 * Checks recent clients against the access rules that would apply after a change. Nodes know only the folders
 * of the keys that a client has used, so `limited` is no guarantee. Pure.
 */
import { type Client, clientKey } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { type KeyUse, rightsNeededFor } from '../../../../cluster-node/shared/contract/clients/needs.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type AffectedCaller, type Permission, ROOT_USER_AND_ROLE_NAME } from '../../../contract/keys/users.ts';
import { describePermission } from '../../../contract/keys/user-words.ts';
import { keyText } from '../../../contract/basics/key-text.ts';
import type { RecentClient } from '../../monitoring/clients/recent-clients.ts';
import { scopeContains, scopesOverlap } from './permissions.ts';
import type { AccessRules } from './read-access.ts';
import { findRole, findUser } from './steps.ts';

type Judgement = Pick<AffectedCaller, 'verdict' | 'reason'>;

export interface AccessTransition {
  readonly before: AccessRules;
  readonly after: AccessRules;
  /** The user who gets a new password. */
  readonly newPasswordOf?: string | undefined;
}

const order: readonly AffectedCaller['verdict'][] = ['refused', 'partlyRefused', 'limited', 'admitted'];
const ROOT_ONLY = /^(KV\/Compact$|Maintenance\/|Cluster\/|Auth\/)/;
const ALL_KEYS: Permission = { right: 'readwrite', scope: { kind: 'prefix', key: '' } };
const NAMED_PERMISSIONS = 3;

/** Returns only the clients whose access changes. */
export function findAffectedCallers(recent: readonly RecentClient[], change: AccessTransition): AffectedCaller[] {
  // A certificate's client has no user until authentication is on, so the last hour may list it twice.
  const rows = Map.groupBy(recent, ({ client }) => clientKey({ ...client, user: nameOf(client) }));
  const judged = [...rows.values()].flatMap((same): AffectedCaller | [] => {
    const { client } = same.reduce((best, row) => (row.client.user === null ? best : row));
    const calls = same.reduce((sum, row) => sum + row.calls, 0);
    const usesPassword = client.user !== client.certificate || same.some(({ hasLoggedIn }) => hasLoggedIn);
    const now = effectOn(client, { uses: same.flatMap(({ uses }) => uses), usesPassword }, change);
    return now === null ? [] : { client, calls, ...now };
  });
  return judged.sort((a, b) => order.indexOf(a.verdict) - order.indexOf(b.verdict) || b.calls - a.calls);
}

/** Whether the change takes anything away from anybody. */
export function narrowsAccess({ before, after, newPasswordOf }: AccessTransition): boolean {
  if (!after.isEnabled) return false;
  if (!before.isEnabled || newPasswordOf !== undefined) return true;
  return before.users.some(
    ({ name }) =>
      (isRoot(before, name) && !isRoot(after, name)) ||
      lostPermissions(permissionsOf(before, name), permissionsOf(after, name)).length > 0,
  );
}

const nameOf = ({ user, certificate }: Client) => user ?? certificate;

/** null: nothing changes for the client. */
function effectOn(
  client: Client,
  { uses, usesPassword }: { uses: readonly KeyUse[]; usesPassword: boolean },
  change: AccessTransition,
): Judgement | null {
  const [was, now] = [judge(change.before, client), judge(change.after, client)];
  if (now.verdict === 'refused') return was.verdict === 'refused' ? null : now;
  if (was.verdict === 'refused') return now;
  const name = nameOf(client) ?? '';
  if (client.user === change.newPasswordOf && usesPassword)
    return { verdict: 'refused', reason: `It logs in with the old password of ${name}.` };
  const denied =
    now.verdict === 'limited' ? describeDenials(uses.flatMap((use) => newlyDenied(use, name, change))) : [];
  if (denied.length === 0) return was.reason === now.reason ? null : now;
  const reason = `As ${name}, it loses the permission to ${formatList(denied, 'or')}, which it may need.`;
  return { verdict: 'partlyRefused', reason };
}

function judge(rules: AccessRules, client: Client): Judgement {
  if (!rules.isEnabled) return { verdict: 'admitted', reason: 'It needs no user.' };
  const name = nameOf(client);
  if (name === null || findUser(rules, name) === undefined) {
    const unless = rules.users.some(({ hasPassword }) => hasPassword) ? ', unless it logs in with a password' : '';
    const why =
      client.user === null ? `Its certificate names no user. It is refused${unless}.` : `There is no user ${name}.`;
    return { verdict: 'refused', reason: why };
  }
  if (isRoot(rules, name)) return { verdict: 'admitted', reason: `As ${name}, it has full access.` };
  const permissions = permissionsOf(rules, name);
  if (permissions.length === 0) return { verdict: 'refused', reason: `The user ${name} has no permissions.` };
  const more = permissions.length - NAMED_PERMISSIONS;
  const may = permissions.slice(0, NAMED_PERMISSIONS).map(describePermission).join('; ');
  return { verdict: 'limited', reason: `As ${name}, it may only ${may}${more > 0 ? `; and ${more} more` : ''}.` };
}

/** `prefix` null: the client may no longer call a method. `isPartial`: it keeps some of the keys. */
interface Denial {
  readonly action: string;
  readonly prefix: string | null;
  readonly isPartial?: boolean;
}

/** Omits a prefix that lies within another. */
function describeDenials(denials: readonly Denial[]): string[] {
  const isWithinOther = ({ action, prefix }: Denial) =>
    denials.some((one) => one.action === action && one.prefix !== prefix && prefix?.startsWith(one.prefix ?? ''));
  const describe = ({ action, prefix, isPartial }: Denial) =>
    prefix === null ? action : `${action} ${isPartial ? 'some ' : ''}keys${prefix === '' ? '' : ` under ${prefix}`}`;
  return [...new Set(denials.filter((one) => !isWithinOther(one)).map(describe))];
}

/** A prefix that the kept permissions cover only in part counts as denied, because the client may use any key in it. */
function newlyDenied(use: KeyUse, name: string, { before, after }: AccessTransition): Denial[] {
  const { method, prefix } = use;
  const hadAll = !before.isEnabled || isRoot(before, name);
  if (prefix === null) return hadAll && ROOT_ONLY.test(method) ? [{ action: `call ${method}`, prefix }] : [];
  // Nodes record a prefix as text, which loses any bytes that are not valid text.
  const used = { kind: 'prefix', key: keyText(Buffer.from(prefix.replace(/\ufffd.*/s, ''))) } as const;
  const kept = permissionsOf(after, name);
  const lost = lostPermissions(hadAll ? [ALL_KEYS] : permissionsOf(before, name), kept);
  return rightsNeededFor(use).flatMap((right) => {
    const remaining = kept.filter((one) => grants(one.right, right) && scopesOverlap(one.scope, used));
    const isLost = lost.some((one) => one.right === right && scopesOverlap(one.scope, used));
    if (!isLost || remaining.some(({ scope }) => scopeContains(scope, used))) return [];
    return { action: right, prefix: used.key, isPartial: remaining.length > 0 };
  });
}

const grants = (held: Permission['right'], needed: Permission['right']) => held === needed || held === 'readwrite';

/** Each has one right. */
function lostPermissions(had: readonly Permission[], kept: readonly Permission[]): Permission[] {
  return had
    .flatMap(({ right, scope }) =>
      (['read', 'write'] as const).flatMap((one) => (grants(right, one) ? { right: one, scope } : [])),
    )
    .filter(({ right, scope }) => !kept.some((one) => grants(one.right, right) && scopeContains(one.scope, scope)));
}

const isRoot = (rules: AccessRules, name: string) =>
  findUser(rules, name)?.roles.includes(ROOT_USER_AND_ROLE_NAME) === true;

function permissionsOf(rules: AccessRules, name: string): Permission[] {
  if (isRoot(rules, name)) return [ALL_KEYS];
  return (findUser(rules, name)?.roles ?? []).flatMap((role) => findRole(rules, role)?.permissions ?? []);
}
