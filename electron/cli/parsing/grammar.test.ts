import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { createCliProgram } from '../program.ts';
import { equivalentCommands } from './counterparts.ts';
import { commandExamples } from './overview.ts';
import { commandPathOf, normalizeCommand } from './spellings.ts';
import { commandLineSuggestion } from './suggestions.ts';

const allOf = (command: Command): Command[] => [command, ...command.commands.flatMap(allOf)];
const program = createCliProgram('', {});
const nameOf = (command: Command) => commandPathOf(command).join(' ');
const respelled = (line: string) => normalizeCommand(program, line.split(' ')).words.join(' ');
const suggested = (line: string) => commandLineSuggestion(program, normalizeCommand(program, line.split(' ')));

/** Parses the line without running it. Resolves with the command's arguments. */
async function parse(line: string): Promise<unknown[]> {
  const fresh = createCliProgram('', { writeErr: () => {} });
  const { words, command } = normalizeCommand(fresh, line.trim().split(/ +/));
  command.action(() => {});
  await fresh.parseAsync(words, { from: 'user' });
  return command.processedArgs;
}

it("in every command, the cluster's name may be omitted, or given as --cluster in any position", async () => {
  const commands = allOf(program).filter(({ registeredArguments: [first] }) => first?.name() === 'cluster');
  expect(commands.length).toBeGreaterThan(30);
  // It declares both forms itself, since its option also filters the backups of a destination.
  for (const command of commands.filter((one) => nameOf(one) !== 'backup list')) {
    const args = command.usage().match(/(?<=<)\w+/g) ?? [];
    const options = command.options.filter(({ mandatory }) => mandatory).map(({ long }) => `${long} x`);
    const [name, rest] = [nameOf(command), [...args, ...options].join(' ')];
    for (const line of [`${name} c ${rest}`, `${name} ${rest} --cluster c`, `--cluster=c ${name} ${rest}`])
      expect(await parse(line), line).toEqual(['c', ...args]);
    expect(await parse(`${name} ${rest}`), name).toEqual([undefined, ...args]);
  }
});

it.each([
  ['cluster destroy a --cluster b', 'two clusters'],
  ['cluster destroy --yes', 'needs the name of the cluster'],
  ['cluster rm --yes', 'needs the name of the cluster'],
  ['cluster replace-node node-1 --cluster c', "missing required argument 'host'"],
  ['kv undo a --until 5m', 'unknown option'],
  ['kv diff a --since 5', 'unknown option'],
  ['--cluster c host remove db1', 'unknown option'],
])('the CLI refuses "%s"', (line, reason) => expect(parse(line)).rejects.toThrow(reason));

it('every command keeps its own name, and accepts the usual aliases such as rm and ls', () => {
  const removals = ['delete', 'del', 'rm', 'remove'];
  for (const command of allOf(program).slice(1)) {
    const verb = command.name();
    const others = [...removals, 'destroy'].includes(verb) ? removals : verb === 'list' ? ['ls'] : [];
    for (const typed of [verb, ...others])
      expect(respelled([...commandPathOf(command).slice(0, -1), typed].join(' '))).toBe(nameOf(command));
  }
});

it('every command with a time range accepts --since and --until as aliases of --from and --to', () => {
  const names = allOf(program)
    .filter(({ options }) => options.some(({ flags }) => flags === '--from <time>'))
    .map(nameOf);
  expect(names.length).toBeGreaterThan(5);
  for (const name of names) expect(respelled(`${name} --since 1h --until=5m`)).toBe(`${name} --from 1h --to=5m`);
});

it.each([
  ['logs node-1', 'node log node-1'],
  ['--state ls nodes --json ls', '--state ls --json status'],
  ['backup create --to f', 'cluster backup --to f'],
  ['help backup restore', 'help cluster restore'],
  ['logs node-1 --tail=20', 'node log node-1 --lines=20'],
  ['alerts silence --duration 1h --reason --ttl', 'alert silence --for 1h --why --ttl'],
  ['clients limit a --for 1h', 'clients limit a --ttl 1h'],
  ['cluster apply -f a --state -f', 'cluster apply --file a --state -f'],
  ['runbook show no-quorum', 'runbook no-quorum'],
  ['user rm rm', 'auth user delete rm'],
  ['kv undo --since 5m --why --since -- --since', 'kv undo --to 5m --why --since -- --since'],
])('the parser reads the alias "%s" as "%s"', (typed, meant) => expect(respelled(typed)).toBe(meant));

it.each([
  ['stop node-1', 'node stop'],
  ['get hosts', 'host list'],
  ['delete cluster c', 'cluster destroy'],
  ['delete backup b', 'backup'],
  ['member list -w table', 'status'],
  ['describe member node-1', 'status'],
  ['member remove node-1', 'cluster remove-node'],
  ['snapshot restore f', 'cluster restore'],
  ['get certificates', 'auth certificates'],
  ['renew certs', 'cluster rotate-certificates'],
  ['upgrade plan', 'cluster plan'],
  ['del cluster', 'kv del KEY'],
  ['top nodes', 'host health'],
  ['top clients', 'clients'],
  ['list-clusters', 'cluster list'],
  ['auth add-user a', 'auth user add'],
  ['maintenance off db1', 'host maintenance exit'],
  ['kv dump', 'kv export'],
  ['get events', 'incident explain'],
  ['chaos list', 'drill list'],
  ['partition heal', 'fault heal'],
  ['endpoint health', 'status'],
  ['snapshot save f', 'cluster backup --to FILE'],
])('the unknown command "%s" gets the suggestion "%s"', (typed, meant) =>
  expect(suggested(typed)).toMatch(new RegExp(`mean synod ${meant}( [^a-z,][^,]*)?\\?`)),
);

it.each([
  ['lease grant 60', 'etcdctl lease grant'],
  ['get a --prefix', 'synod kv list PREFIX'],
  ['del a --prefix', 'etcdctl del PREFIX --prefix'],
  ['kv del a --prefix', 'etcdctl del PREFIX --prefix'],
  ['kv put c a 1', 'kv put KEY [VALUE] --cluster NAME'],
  ['node add --host db4', 'cluster add-node HOST'],
  ['host add db1 --ssh-user a', 'mean --user'],
  ['host list -o yaml', '--json'],
  ['--endpoints=a get b', '--cluster'],
])('the mistake "%s" gets the hint "%s"', (typed, advice) => expect(suggested(typed)).toContain(advice));

it.each(['kv put a -- -o', 'kv put a b --why -w', 'kv find --prefix a', 'status --state -o', 'status -w --help'])(
  'the valid command "%s" gets no suggestion',
  (line) => expect(suggested(line)).toBeNull(),
);

it('each listed alternative wording of a command gets a "did you mean" suggestion of the real synod command, which parses', async () => {
  for (const [line, phrases] of Object.entries(equivalentCommands)) {
    for (const [objects = '', verbs = ''] of phrases.map((phrase) => phrase.split(' ')))
      for (const typed of objects.split('|').flatMap((one) => verbs.split('|').map((verb) => `${one} ${verb}`.trim())))
        expect.soft(suggested(`${typed} x`) ?? '', typed).toContain(`mean synod ${line}?`);
    if (line !== '--version')
      await parse(
        line
          .replace(/\b(N|ID)\b/, '1')
          .replace('SIZE', '1GiB')
          .replace('KIND', 'kill'),
      );
  }
});

it('for an unknown subcommand, the CLI suggests a command of another command group only if that does the same job', () => {
  const verbs = new Set(allOf(program).map((one) => one.name()));
  const strays = program.commands.flatMap((group) =>
    [...verbs]
      .map((verb) => `${group.name()} ${verb}`)
      .filter((line) =>
        suggested(line)
          ?.match(/synod [\w-]+/g)
          ?.some((one) => one !== `synod ${group.name()}`),
      ),
  );
  expect(strays.toSorted()).toEqual([
    'backup run',
    'backup start',
    'cluster failover',
    'cluster log',
    'cluster node',
    'lease add',
    'lease create',
    'lease grant-permission',
    'node add-node',
    'node failover',
    'node health',
    'node promote',
    'node remove-node',
    'node replace-node',
  ]);
});

it.each(['cluster delete-user a', 'cluster delete-logs', 'delete my-cluster-key', 'host remove-label a'])(
  'the "did you mean" suggestion for "%s" is not just to destroy a cluster or remove a host',
  (line) => expect(suggested(line) ?? '').not.toMatch(/mean synod (cluster destroy|host remove HOST)\?/),
);

it("a usage error is followed by the command's options and an example", async () => {
  let printed = '';
  const fresh = createCliProgram('', { writeErr: (text) => (printed += text) });
  await expect(fresh.parseAsync(['clients', 'limit'], { from: 'user' })).rejects.toThrow('missing required');
  expect(printed).toMatch(/options: .*--rate.*\n {2}example: synod clients limit billing/);
});

it('every top-level command is listed under a heading of the help, and every example in the help parses', async () => {
  expect(program.commands.filter((one) => one.helpGroup() === '').map(nameOf)).toEqual([]);
  expect(program.commands[0]?.name()).toBe('demo');
  expect(allOf(program).map(nameOf)).toEqual(expect.arrayContaining(Object.keys(commandExamples)));
  for (const [name, lines] of Object.entries(commandExamples)) for (const line of lines) await parse(`${name} ${line}`);
});

it('`cluster restore` validates --bump-revision with --cluster as it does with --into', async () => {
  // The invalid --bump-revision ends the command before it opens any state.
  const words = ['cluster', 'restore', 'f', '--cluster', 'c', '--bump-revision', 'x'];
  await expect(createCliProgram('', {}).parseAsync(words, { from: 'user' })).rejects.toThrow(/whole number from [1-9]/);
});

it.for([
  ['version', '--version'],
  ['host list -o json', 'host list --json'],
  ['-o json host list', '--json host list'],
  ['status -ojson orders', 'status --json orders'],
  ['kv get a --output=json --rev 3', 'kv get a --json --revision 3'],
  ['kv put a -- -o json', 'kv put a -- -o json'],
  ['kv get version', 'kv get version'],
] as const)('the parser normalizes "%s" to "%s"', ([typed, meant]) => {
  expect(respelled(typed)).toBe(meant);
});

it('every `cluster` subcommand is listed under a heading of the help, and the everyday ones come first', () => {
  const cluster = program.commands.find((one) => one.name() === 'cluster');
  expect(cluster?.commands.filter((one) => one.helpGroup() === '').map(nameOf)).toEqual([]);
  expect(cluster?.helpInformation()).toMatch(/\nEveryday use:\n {2}status /);
});
