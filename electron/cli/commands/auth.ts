/** Authentication, users and roles. The commands are named like etcdctl's. */
import { clientName } from '../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  type AccessChange,
  type AccessState,
  needsPassword,
  passwordProblem,
  accessRights,
  type KeyScope,
} from '../../contract/keys/users.ts';
import { isUnicodeText } from '../../contract/basics/text-file.ts';
import { loginMethodLabel, describePermission, callerVerdictLabels } from '../../contract/keys/user-words.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { defineCommand, type CommandArgs, defineCommandGroup, type OptionValues } from '../parsing/command.ts';
import { type ChangeRequestOf, previewChange } from '../../contract/change-kinds.ts';
import { startChange } from '../running/change.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import { type OutputLines, joinParagraphs } from '../printing/lines.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { repeatedOption, previewedChangeOptions, lockoutOption } from '../parsing/options.ts';
import { formatGrid, formatTable } from '../printing/table.ts';
import { isAtTerminal } from '../starting/terminal.ts';
import { readSecretInput, secretFromStdin } from '../parsing/text-input.ts';
import {
  callClusterWithAdvice,
  parseKvKey,
  readClusterWithAdvice,
  currentKvReadOptions,
  resolveKvReadTarget,
} from './data.ts';

const options = previewedChangeOptions;
/** For the changes that can take access away. */
const narrowingOptions = { ...lockoutOption, ...options };
const end = 'end of the key range (exclusive)';
const scopeOptions = {
  '--prefix': "treat the key as a prefix; an empty key ('') matches all keys",
  '--from-key': 'match all keys that are greater than or equal to the given key',
  ...narrowingOptions,
};
const enableOptions = {
  '--password-stdin': 'read a password for the root user from stdin; it is used only if that user does not exist yet',
  ...narrowingOptions,
};

export const authCommands = [
  defineCommandGroup('auth', 'manage authentication, users, roles and certificates'),
  defineCommand('auth status', {
    about: 'show whether authentication is enabled, and list all users and roles',
    options: currentKvReadOptions,
    async run(given, client) {
      const where = await resolveKvReadTarget(client, given);
      const state = await readClusterWithAdvice(client, client.users.get, where);
      printResult(given, state, () => describe(state));
    },
  }),
  defineCommand('auth enable', {
    about: 'enable authentication, after showing which clients would be rejected',
    options: enableOptions,
    run: (given, client) =>
      changeAccess(given, client, { kind: 'authEnable', hasPassword: given.passwordStdin === true }),
  }),
  defineCommand('auth disable', {
    about: 'disable authentication',
    options,
    run: (given, client) => changeAccess(given, client, { kind: 'authDisable' }),
  }),
  defineCommandGroup('auth user', 'add, change and delete users'),
  defineCommand('auth user add <user>', {
    about:
      'add a user; a user created without a password must authenticate with a certificate, and cannot get a password later',
    options: {
      '--password-stdin': "read the user's password from stdin",
      '--role <role>': repeatedOption('role to grant to the user'),
      ...options,
    },
    prepare({ user }) {
      // Only warn about etcdctl's NAME:PASSWORD form, because names such as "system:apiserver" are valid.
      if (user.includes(':'))
        printNote(
          'warning: unlike in etcdctl, the text after ":" is part of the user name. To set a password: synod auth user add NAME --password-stdin',
        );
    },
    run: ({ user, role: roles = [], passwordStdin: hasPassword = false, ...given }, client) =>
      changeAccess(given, client, { kind: 'userAdd', user, hasPassword, roles }),
  }),
  defineCommand('auth user passwd <user>', {
    about: "change a user's password; the new password is read from stdin or the terminal",
    options: narrowingOptions,
    run: (given, client) => changeAccess(given, client, { kind: 'userPassword', user: given.user }),
  }),
  defineCommand('auth user grant-role <user> <roles...>', {
    about: 'grant roles to a user',
    options,
    run: (given, client) =>
      changeAccess(given, client, { kind: 'userRoles', user: given.user, grant: given.roles, revoke: [] }),
  }),
  defineCommand('auth user revoke-role <user> <roles...>', {
    about: 'revoke roles from a user',
    options: narrowingOptions,
    run: (given, client) =>
      changeAccess(given, client, { kind: 'userRoles', user: given.user, grant: [], revoke: given.roles }),
  }),
  defineCommand('auth user delete <user>', {
    about: 'delete a user',
    options: narrowingOptions,
    run: (given, client) => changeAccess(given, client, { kind: 'userDelete', user: given.user }),
  }),
  defineCommandGroup('auth role', 'add, change and delete roles'),
  defineCommand('auth role add <role>', {
    about: 'add a role',
    options,
    run: (given, client) => changeAccess(given, client, { kind: 'roleAdd', role: given.role, permissions: [] }),
  }),
  defineCommand('auth role grant-permission <role> <right> <key> [end]', {
    about: 'grant a role read or write access to a key, a prefix or a key range',
    args: { right: { about: 'type of access to grant', choices: accessRights }, end },
    options: scopeOptions,
    prepare: (given) => ({ right: given.right, scope: scopeOf(given.key, given.end, given) }),
    run: (given, client, permission) =>
      changeAccess(given, client, { kind: 'roleGrant', role: given.role, permission }),
  }),
  defineCommand('auth role revoke-permission <role> <key> [end]', {
    about: 'revoke a permission from a role',
    args: { end },
    options: scopeOptions,
    prepare: (given) => scopeOf(given.key, given.end, given),
    run: (given, client, scope) => changeAccess(given, client, { kind: 'roleRevoke', role: given.role, scope }),
  }),
  defineCommand('auth role delete <role>', {
    about: 'delete a role',
    options: narrowingOptions,
    run: (given, client) => changeAccess(given, client, { kind: 'roleDelete', role: given.role }),
  }),
];

function scopeOf(
  typed: string,
  end: string | undefined,
  { prefix, fromKey }: OptionValues<typeof scopeOptions>,
): KeyScope {
  if ([end, prefix, fromKey].filter((one) => one !== undefined).length > 1)
    throw new UsageError('specify only one of a range end, --prefix and --from-key');
  const key = parseKvKey(typed);
  if (prefix) return { kind: 'prefix', key };
  if (key === '') throw new UsageError('the key is empty. For all keys, add --prefix');
  return fromKey || end !== undefined
    ? { kind: 'range', key, end: end === undefined ? null : parseKvKey(end) }
    : { kind: 'key', key };
}

async function changeAccess(given: CommandArgs<typeof enableOptions>, client: EngineClient, change: AccessChange) {
  if (needsPassword(change) && given.sudoPasswordStdin && !isAtTerminal())
    throw new UsageError('cannot read another password from stdin, because --sudo-password-stdin already uses it');
  // Wait for the hosts to answer, because the preview asks the nodes for their recent clients.
  const { clusterId } = await awaitObservedCluster(client, given.cluster);
  const request = { kind: 'usersChange', clusterId, change } as const;
  const preview = await callClusterWithAdvice(client, (asked) => previewChange(client, asked), request);
  const { callers, runs } = preview;
  const isTurnedOn = change.kind === 'authEnable' && runs.length > 0;
  const more = callers.map((one) => `  ${callerVerdictLabels[one.verdict]}: ${clientName(one.client)}. ${one.reason}`);
  if (callers.length > 0) more.unshift('Clients seen in the last hour:');
  else if (isTurnedOn) more.push('No client is known to have sent requests in the last hour.');
  const beforeRun = async () => {
    if (given.yes && callers.length > 0) printNote(...more);
    return needsPassword(change) ? { password: await newPassword() } : {};
  };
  // With nothing to do, there is nothing to confirm.
  const consenting = { ...given, yes: given.yes || runs.length === 0 };
  const start = () =>
    startChange<ChangeRequestOf<'usersChange'>>(consenting, client, {
      request,
      preview,
      previewLines: more,
      beforeRun,
    });
  const { outcome } = (await callClusterWithAdvice(client, start, request)).result;
  printResult(given, { outcome, callers }, () => outcome);
}

async function newPassword(): Promise<string> {
  const { secret: password, bytes } = await readSecretInput('the password', 'new password: ');
  // A client that sends these bytes could not log in with the converted password.
  if (password.includes('\ufffd') || (bytes !== undefined && !isUnicodeText(bytes)))
    throw new UsageError('the password is not in UTF-8. Nothing was changed. Save it as UTF-8, also for its clients');
  const problem = passwordProblem(password);
  if (problem !== null) throw new UsageError(problem);
  if (isAtTerminal() && (await secretFromStdin('the password', 'again: ')) !== password)
    throw new UsageError('the two passwords differ. Nothing was changed');
  return password;
}

function describe({ isEnabled, users, roles }: AccessState): OutputLines {
  const permissions = roles.flatMap(({ name, permissions: all }) =>
    all.length === 0 ? [[name, 'nothing']] : all.map((one, at) => [at === 0 ? name : '', describePermission(one)]),
  );
  return joinParagraphs([
    isEnabled
      ? 'Authentication is on.'
      : 'Authentication is off: every client with a certificate for this cluster has full access.',
    formatTable(users, {
      user: (one) => one.name,
      'logs in with': (one) => loginMethodLabel(one.hasPassword),
      roles: (one) => one.roles.join(', '),
    }) ?? 'No users.',
    roles.length === 0 ? 'No roles.' : formatGrid(['role', 'permissions'], permissions),
  ]);
}
