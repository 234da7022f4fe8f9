/** `synod auth`: authentication, users, roles and certificates. The subcommands are named like etcdctl's. */
import { Argument, type Command } from 'commander';
import { clientName } from '../../../cluster-node/contract/client-calls.ts';
import {
  type AccessChange,
  type AccessState,
  needsPassword,
  type Permission,
  passwordProblem,
  rights,
  type Scope,
} from '../../contract/access.ts';
import {
  certificateName,
  certificateStates,
  loginName,
  permissionName,
  verdictNames,
} from '../../contract/access-words.ts';
import type { OtherOptions } from '../again.ts';
import { type GlobalOptions, note, printResult, UsageError } from '../context.ts';
import { type Lines, paragraphs } from '../lines.ts';
import { observedCluster } from '../observed.ts';
import { collect } from '../options.ts';
import { secretFromStdin } from '../secret.ts';
import { table } from '../table.ts';
import { isAtTerminal } from '../terminal.ts';
import { tellFirst } from '../told-first.ts';
import {
  ofCluster,
  type PreviewedOptions,
  parseKey,
  previewed,
  type ReadOptions,
  readingNow,
  withData,
} from './data-options.ts';
import { answered, read } from './kv-next.ts';
import { addTrustCommands } from './trust.ts';

type Given = PreviewedOptions & { readonly passwordStdin?: boolean; readonly refuseClients?: boolean };
type ScopeOptions = Given & { readonly prefix?: boolean; readonly fromKey?: boolean };

const FROM_STDIN = 'read it from stdin, or ask for it at a terminal';

export function addAuthCommands(program: Command): void {
  const auth = program.command('auth').description('authentication, users, roles and certificates of a cluster');
  const run = (change: AccessChange, given: Given) => changeAccess(program, change, given);

  readingNow(auth.command('status').description('show whether authentication is on, and all users and roles')).action(
    async (given: ReadOptions) => {
      await withData(program, given, async (client, where) => {
        const state = await read(client, where.clusterId, () => client.access.get(where));
        printResult(program.opts(), { ok: true, ...state }, () => describe(state));
      });
    },
  );
  previewed(auth.command('enable').description('turn authentication on; it shows first which clients would be refused'))
    .option('--password-stdin', `give the user root a password, if it has to be added: ${FROM_STDIN}`)
    .option('--refuse-clients', 'with --yes: go on although clients of the last hour would be refused')
    .action((given: Given) => run({ kind: 'authEnable', hasPassword: given.passwordStdin === true }, given));
  previewed(auth.command('disable').description('turn authentication off')).action((given: Given) =>
    run({ kind: 'authDisable' }, given),
  );
  addUserCommands(auth.command('user').description('add, change and delete users'), run);
  addRoleCommands(auth.command('role').description('add, change and delete roles'), run);
  addTrustCommands(program, auth);

  ofCluster(
    auth.command('certificates').description("list the cluster's certificates on this computer, with their dates"),
  ).action(async (given: ReadOptions) => {
    await withData(program, given, async (client, { clusterId }) => {
      const certificates = await client.access.certificates({ clusterId });
      const rows = certificates.map((one) => [
        certificateName(one),
        one.validity && new Date(one.validity.untilUnixMs).toISOString().slice(0, 10),
        certificateStates[one.state],
        one.path,
      ]);
      printResult(program.opts(), { ok: true, certificates }, () =>
        table(['certificate', 'until', 'state', 'file'], rows),
      );
    });
  });
}

type Run = (change: AccessChange, given: Given) => Promise<void>;

function addUserCommands(parent: Command, run: Run): void {
  const command = (name: string, description: string) =>
    previewed(parent.command(name).argument('<user>').description(description));
  command('add', 'add a user; without a password, it can only ever use a certificate')
    .option('--password-stdin', `give it a password: ${FROM_STDIN}`)
    .option('--role <role>', 'give it this role; may be repeated', collect)
    .action((user: string, given: Given & { role?: string[] }) =>
      run({ kind: 'userAdd', user, hasPassword: given.passwordStdin === true, roles: given.role ?? [] }, given),
    );
  command('passwd', `give a user a new password: ${FROM_STDIN}`).action((user: string, given: Given) =>
    run({ kind: 'userPassword', user }, given),
  );
  command('grant-role', 'give a user roles')
    .argument('<roles...>')
    .action((user: string, grant: string[], given: Given) =>
      run({ kind: 'userRoles', user, grant, revoke: [] }, given),
    );
  command('revoke-role', 'take roles from a user')
    .argument('<roles...>')
    .action((user: string, revoke: string[], given: Given) =>
      run({ kind: 'userRoles', user, grant: [], revoke }, given),
    );
  command('delete', 'delete a user').action((user: string, given: Given) => run({ kind: 'userDelete', user }, given));
}

function addRoleCommands(parent: Command, run: Run): void {
  const command = (name: string, description: string) =>
    previewed(parent.command(name).argument('<role>').description(description));
  const scoped = (one: Command) =>
    one
      .argument('<key>')
      .argument('[end]', 'the range ends before this key')
      .option('--prefix', "all keys that start with the key; '' is all keys")
      .option('--from-key', 'all keys from the key on');
  command('add', 'add a role').action((role: string, given: Given) =>
    run({ kind: 'roleAdd', role, permissions: [] }, given),
  );
  scoped(
    command('grant-permission', 'let a role read or write a key, a prefix or a range').addArgument(
      new Argument('<right>').choices(rights),
    ),
  ).action(
    (...[role, right, key, end, given]: [string, Permission['right'], string, string | undefined, ScopeOptions]) =>
      run({ kind: 'roleGrant', role, permission: { right, scope: scopeOf(key, end, given) } }, given),
  );
  scoped(command('revoke-permission', 'take a permission from a role')).action(
    (...[role, key, end, given]: [string, string, string | undefined, ScopeOptions]) =>
      run({ kind: 'roleRevoke', role, scope: scopeOf(key, end, given) }, given),
  );
  command('delete', 'delete a role').action((role: string, given: Given) => run({ kind: 'roleDelete', role }, given));
}

function scopeOf(typed: string, end: string | undefined, { prefix, fromKey }: ScopeOptions): Scope {
  if ([end, prefix, fromKey].filter((one) => one !== undefined).length > 1)
    throw new UsageError('give only one of an end, --prefix and --from-key');
  const key = parseKey(typed);
  if (prefix) return { kind: 'prefix', key };
  if (key === '') throw new UsageError('the key is empty. For all keys, add --prefix');
  return fromKey || end !== undefined
    ? { kind: 'range', key, end: end === undefined ? null : parseKey(end) }
    : { kind: 'key', key };
}

async function changeAccess(program: Command, change: AccessChange, given: Given): Promise<void> {
  const options = program.opts<GlobalOptions>();
  if (needsPassword(change) && options.sudoPasswordStdin && !isAtTerminal())
    throw new UsageError('--sudo-password-stdin has read stdin, so no other password can come from there');
  await withData(program, given, async (client, { clusterId }) => {
    // The hosts must have answered, or the nodes cannot be asked who calls them.
    await observedCluster(client, clusterId);
    const preview = await answered(client, clusterId, () => client.access.preview({ clusterId, change }));
    const isAgreed = given.yes === true || preview.runs.length === 0;
    const callers = preview.callers.map(
      ({ client, verdict, reason }) => `  ${verdictNames[verdict]}: ${clientName(client)}. ${reason}`,
    );
    const isTurnedOn = change.kind === 'authEnable' && preview.runs.length > 0;
    const more =
      callers.length > 0
        ? ['Clients of the last hour:', ...callers]
        : isTurnedOn
          ? ['No client is known to have called in the last hour.']
          : [];
    const refusesClients =
      isTurnedOn && preview.callers.some(({ verdict }) => verdict === 'refused' || verdict === 'partlyRefused');
    const pinned: OtherOptions = refusesClients ? { '--refuse-clients': true } : {};
    const isAccepted = !refusesClients || given.refuseClients === true;
    if (!(await tellFirst(preview, { options, isAgreed: isAgreed && isAccepted, more, pinned }))) return;
    if (isAgreed && isAccepted && callers.length > 0) note(...more);
    const password = needsPassword(change) ? await newPassword() : null;
    const order = { clusterId, change, password, why: given.why ?? null };
    const { outcome } = await answered(client, clusterId, () => client.access.change(order));
    printResult(options, { ok: true, outcome, callers: preview.callers }, () => outcome);
  });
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
    users.length === 0
      ? 'No users.'
      : table(
          ['user', 'logs in by', 'roles'],
          users.map((user) => [user.name, loginName(user.hasPassword), user.roles.join(', ')]),
        ),
    roles.length === 0 ? 'No roles.' : table(['role', 'may'], permissions),
  ]);
}
