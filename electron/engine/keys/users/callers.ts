/**
 * Checks recent clients against the access rules that would apply after a change. Nodes record only the key prefixes of
 * a client's slowest and largest requests, so a predicted refusal is certain, but `limited` is no guarantee. Pure.
 */
import {
  type Client,
  isConsoleClient,
  sumCounts,
  clientKey,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { type NotableRequest } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type AffectedCaller, type Permission, ROOT_USER_AND_ROLE_NAME } from '../../../contract/keys/users.ts';
import { describePermission } from '../../../contract/keys/user-words.ts';
import type { ClientTrafficReport } from '../../../contract/monitoring/clients.ts';
import { keyText } from '../../../contract/basics/key-text.ts';
import { scopesOverlap } from './permissions.ts';
import type { AccessRules } from './read-access.ts';
import { findRole, findUser } from './steps.ts';

type Lists = Pick<ClientTrafficReport, 'clients' | 'slowest' | 'largest'>;
type Judgement = Pick<AffectedCaller, 'verdict' | 'reason'>;

const order: readonly AffectedCaller['verdict'][] = ['refused', 'partlyRefused', 'limited', 'admitted'];
const needs: Readonly<Record<string, 'read' | 'write'>> = {
  'KV/Range': 'read',
  'KV/Put': 'write',
  'KV/DeleteRange': 'write',
};
const NAMED_PERMISSIONS = 3;

/** Returns only the clients whose access changes. The reports may overlap. */
export function findAffectedCallers(
  reports: readonly Lists[],
  { before, after }: Record<'before' | 'after', AccessRules>,
): AffectedCaller[] {
  const requests = reports.flatMap(({ slowest, largest }) => [...slowest, ...largest]);
  const rows = Map.groupBy(
    reports.flatMap(({ clients }) => clients),
    clientKey,
  );
  const judged = [...rows].flatMap(([key, same]) => {
    const [{ address, certificate, user } = { address: '', certificate: null, user: null }] = same;
    const client = { address, certificate, user };
    const calls = Math.max(...same.map((row) => sumCounts(row.calls)));
    if (calls === 0 || address === '' || isConsoleClient(client)) return [];
    const own = requests.filter((request) => clientKey(request.client) === key);
    const [was, now] = [judge(before, client, own), judge(after, client, own)];
    return was.reason === now.reason ? [] : [{ client, calls, ...now }];
  });
  return judged.sort((a, b) => order.indexOf(a.verdict) - order.indexOf(b.verdict) || b.calls - a.calls);
}

function judge(rules: AccessRules, client: Client, requests: readonly NotableRequest[]): Judgement {
  if (!rules.isEnabled) return { verdict: 'admitted', reason: 'It needs no user.' };
  const name = client.user ?? client.certificate;
  const user = name === null ? undefined : findUser(rules, name);
  if (user === undefined) {
    const unless = rules.users.some(({ hasPassword }) => hasPassword) ? ', unless it logs in with a password' : '';
    const why =
      client.user === null ? `Its certificate names no user. It is refused${unless}.` : `There is no user ${name}.`;
    return { verdict: 'refused', reason: why };
  }
  if (user.roles.includes(ROOT_USER_AND_ROLE_NAME))
    return { verdict: 'admitted', reason: `As ${name}, it has full access.` };
  const permissions = user.roles.flatMap((role) => findRole(rules, role)?.permissions ?? []);
  if (permissions.length === 0) return { verdict: 'refused', reason: `The user ${name} has no permissions.` };
  const denied = [...new Set(requests.flatMap((request) => deniedIn(request, permissions)))];
  if (denied.length > 0)
    return {
      verdict: 'partlyRefused',
      reason: `As ${name}, it may not ${formatList(denied, 'or')}, which it has been doing.`,
    };
  const more = permissions.length - NAMED_PERMISSIONS;
  const may = permissions.slice(0, NAMED_PERMISSIONS).map(describePermission).join('; ');
  return { verdict: 'limited', reason: `As ${name}, it may only ${may}${more > 0 ? `; and ${more} more` : ''}.` };
}

function deniedIn({ method, prefix }: NotableRequest, permissions: readonly Permission[]): string[] {
  // Nodes record a prefix as text, which loses any bytes that are not valid text.
  if (prefix === null || prefix.includes('\ufffd')) return [];
  const need = needs[method];
  const used = { kind: 'prefix', key: keyText(Buffer.from(prefix)) } as const;
  const fits = ({ right, scope }: Permission) =>
    (need === undefined || right === need || right === 'readwrite') && scopesOverlap(scope, used);
  return permissions.some(fits) ? [] : [`${need ?? 'use'} keys${prefix === '' ? '' : ` under ${used.key}`}`];
}
