/** Authentication, users and roles. The commands are named like etcdctl's. */
import { clientName } from '../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  type AccessChange,
  type AccessState,
  needsPassword,
  passwordProblem,
  rights,
  type Scope,
} from '../../contract/access.ts';
import { loginName, permissionName, verdictNames } from '../../contract/access-words.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { command, type Given, group, type Values } from '../command.ts';
import { agreeToPreview } from '../consent.ts';
import { note, printResult, UsageError } from '../context.ts';
import { type Lines, paragraphs } from '../lines.ts';
import { observedCluster } from '../observed.ts';
import { repeated } from '../options.ts';
import { grid, table } from '../table.ts';
import { isAtTerminal } from '../terminal.ts';
import { secretFromStdin } from '../text-input.ts';
import { answered, parseKey, previewedOptions, read, readNowOptions, whereOf } from './data.ts';

const options = previewedOptions;
const end = 'the range ends before this key';
const scopeOptions = {
  '--prefix': "all keys that start with the key; '' is all keys",
  '--from-key': 'all keys from the key on',
  ...options,
};
const enableOptions = {
  '--password-stdin': 'if the user root has to be added, read its password from stdin',
  '--refuse-clients': 'with --yes: go on although clients of the last hour would be refused',
  ...options,
};

export const authCommands = [
  group('auth', 'authentication, users, roles and certificates of a cluster'),
  command('auth status', {
    about: 'show whether authentication is on, and all users and roles',
    options: readNowOptions,
    async run(given, client) {
      const where = await whereOf(client, given);
      const state = await read(client, where.clusterId, () => client.access.get(where));
      printResult(given, state, () => describe(state));
    },
  }),
  command('auth enable', {
    about: 'turn authentication on; shows first which clients would be refused',
    options: enableOptions,
    run: (given, client) =>
      changeAccess(given, client, { kind: 'authEnable', hasPassword: given.passwordStdin === true }),
  }),
  command('auth disable', {
    about: 'turn authentication off',
    options,
    run: (given, client) => changeAccess(given, client, { kind: 'authDisable' }),
  }),
  group('auth user', 'add, change and delete users'),
  command('auth user add <user>', {
    about: 'add a user; without a password, it can only ever use a certificate',
    options: { '--password-stdin': 'read its password from stdin', '--role <role>': repeated('its role'), ...options },
    run: ({ user, role: roles = [], passwordStdin: hasPassword = false, ...given }, client) =>
      changeAccess(given, client, { kind: 'userAdd', user, hasPassword, roles }),
  }),
  command('auth user passwd <user>', {
    about: 'give a user a new password, from stdin or the terminal',
    options,
    run: (given, client) => changeAccess(given, client, { kind: 'userPassword', user: given.user }),
  }),
  command('auth user grant-role <user> <roles...>', {
    about: 'give a user roles',
    options,
    run: (given, client) =>
      changeAccess(given, client, { kind: 'userRoles', user: given.user, grant: given.roles, revoke: [] }),
  }),
  command('auth user revoke-role <user> <roles...>', {
    about: 'take roles from a user',
    options,
    run: (given, client) =>
      changeAccess(given, client, { kind: 'userRoles', user: given.user, grant: [], revoke: given.roles }),
  }),
  command('auth user delete <user>', {
    about: 'delete a user',
    options,
    run: (given, client) => changeAccess(given, client, { kind: 'userDelete', user: given.user }),
  }),
  group('auth role', 'add, change and delete roles'),
  command('auth role add <role>', {
    about: 'add a role',
    options,
    run: (given, client) => changeAccess(given, client, { kind: 'roleAdd', role: given.role, permissions: [] }),
  }),
  command('auth role grant-permission <role> <right> <key> [end]', {
    about: 'let a role read or write a key, a prefix or a range',
    args: { right: { about: '', choices: rights }, end },
    options: scopeOptions,
    prepare: (given) => ({ right: given.right, scope: scopeOf(given.key, given.end, given) }),
    run: (given, client, permission) =>
      changeAccess(given, client, { kind: 'roleGrant', role: given.role, permission }),
  }),
  command('auth role revoke-permission <role> <key> [end]', {
    about: 'take a permission from a role',
    args: { end },
    options: scopeOptions,
    prepare: (given) => scopeOf(given.key, given.end, given),
    run: (given, client, scope) => changeAccess(given, client, { kind: 'roleRevoke', role: given.role, scope }),
  }),
  command('auth role delete <role>', {
    about: 'delete a role',
    options,
    run: (given, client) => changeAccess(given, client, { kind: 'roleDelete', role: given.role }),
  }),
];

function scopeOf(typed: string, end: string | undefined, { prefix, fromKey }: Values<typeof scopeOptions>): Scope {
  if ([end, prefix, fromKey].filter((one) => one !== undefined).length > 1)
    throw new UsageError('give only one of an end, --prefix and --from-key');
  const key = parseKey(typed);
  if (prefix) return { kind: 'prefix', key };
  if (key === '') throw new UsageError('the key is empty. For all keys, add --prefix');
  return fromKey || end !== undefined
    ? { kind: 'range', key, end: end === undefined ? null : parseKey(end) }
    : { kind: 'key', key };
}

async function changeAccess(given: Given<typeof enableOptions>, client: EngineClient, change: AccessChange) {
  if (needsPassword(change) && given.sudoPasswordStdin && !isAtTerminal())
    throw new UsageError('--sudo-password-stdin has read stdin, so no other password can come from there');
  // The hosts must have answered, or the nodes cannot be asked for their clients.
  const { clusterId } = await observedCluster(client, given.cluster);
  const preview = await answered(client, clusterId, () => client.access.preview({ clusterId, change }));
  const { callers, runs } = preview;
  const isTurnedOn = change.kind === 'authEnable' && runs.length > 0;
  const more = callers.map((one) => `  ${verdictNames[one.verdict]}: ${clientName(one.client)}. ${one.reason}`);
  if (callers.length > 0) more.unshift('Clients of the last hour:');
  else if (isTurnedOn) more.push('No client is known to have sent requests in the last hour.');
  const refuses = isTurnedOn && callers.some(({ verdict }) => verdict === 'refused' || verdict === 'partlyRefused');
  const yes = (given.yes || runs.length === 0) && (!refuses || given.refuseClients);
  await agreeToPreview({ ...given, yes }, preview, { more, pinned: refuses ? { '--refuse-clients': true } : {} });
  if (yes && callers.length > 0) note(...more);
  const password = needsPassword(change) ? await newPassword() : null;
  const order = { clusterId, change, password, why: given.why ?? null };
  const { outcome } = await answered(client, clusterId, () => client.access.change(order));
  printResult(given, { outcome, callers }, () => outcome);
}

async function newPassword(): Promise<string> {
  const password = await secretFromStdin('the password', 'new password: ');
  const problem = passwordProblem(password);
  if (problem !== null) throw new UsageError(problem);
  if (isAtTerminal() && (await secretFromStdin('the password', 'again: ')) !== password)
    throw new UsageError('the two passwords differ. Nothing was changed');
  return password;
}

function describe({ isEnabled, users, roles }: AccessState): Lines {
  const permissions = roles.flatMap(({ name, permissions: all }) =>
    all.length === 0 ? [[name, 'nothing']] : all.map((one, at) => [at === 0 ? name : '', permissionName(one)]),
  );
  return paragraphs([
    isEnabled
      ? 'Authentication is on.'
      : 'Authentication is off: every client with a certificate of the cluster may do everything.',
    table(users, {
      user: (one) => one.name,
      'logs in by': (one) => loginName(one.hasPassword),
      roles: (one) => one.roles.join(', '),
    }) ?? 'No users.',
    roles.length === 0 ? 'No roles.' : grid(['role', 'may'], permissions),
  ]);
}
