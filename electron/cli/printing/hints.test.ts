import { execFileSync } from 'node:child_process';
import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { clientName, clientSelectorsOf } from '../../../cluster-node/shared/contract/clients/client-calls.ts';
import { clientSelectorSchema } from '../../../cluster-node/shared/contract/clients/client-limits.ts';
import { type Remedy, remedySchema } from '../../contract/model/remedies.ts';
import { normalizeCommand } from '../parsing/spellings.ts';
import { createCliProgram } from '../program.ts';
import { nextStepWithHints, remedyHintsFor } from './hints.ts';
import { renderLines } from './lines.ts';
import { formatRerunCommand, withActualCommandName } from './rerun-command.ts';

const typed = ['cluster', 'backup', 'orders', '--to', 'my file'];

it('the hint after an "output file exists" error repeats the typed command with --force', () => {
  expect(nextStepWithHints({ kind: 'fileExists', nextStep: 'Choose another name.' }, typed)).toBe(
    "Choose another name.\nTo replace a regular file: synod cluster backup orders --to 'my file' --force",
  );
});

it('the hint after an "output file exists" error does not suggest --force if it was already given', () => {
  const failure = { kind: 'fileExists', nextStep: 'Choose another name.' } as const;
  expect(nextStepWithHints(failure, [...typed, '--force'])).toBe('Choose another name.');
});

it('the CLI suggests no command after an error that carries no known remedy', () => {
  expect(nextStepWithHints({ kind: 'busy', nextStep: 'Wait.' }, typed)).toBe('Wait.');
});

it('the commands suggested after an error appear once each, keep the --state option, quote names and use placeholders for unknown names', () => {
  const remedy: Remedy = { kind: 'replaceNode', cluster: 'orders', node: 'odd name' };
  const failure = { kind: 'unreachable' as const, nextStep: 'Replace it.', remedies: [remedy, remedy] };
  const nextStep = nextStepWithHints(failure, ['--state', 'dir', 'cluster', 'status']);
  expect(nextStep).toBe(
    "Replace it.\nTo replace the node: synod --state dir cluster replace-node orders 'odd name' HOST",
  );
  expect(nextStepWithHints({ ...failure, nextStep }, ['--state', 'dir'])).toBe(nextStep);
});

/** Parses a hint's command like the real program, without running it. Rejects if the parser refuses it. */
async function parse(hint: string): Promise<void> {
  const program = createCliProgram('', { writeErr: () => {} });
  const disarm = (command: Command): void => {
    if (command.commands.length === 0 || command.name() === 'clients') command.action(() => {});
    command.commands.forEach(disarm);
  };
  disarm(program);
  const line = hint
    .slice(hint.indexOf(': synod ') + ': synod '.length)
    .replaceAll('PORT', '2380')
    .replace('SIZE', '2GiB')
    .replace('FINGERPRINT', `SHA256:${'a'.repeat(43)}`);
  await program.parseAsync(line.split(' '), { from: 'user' });
}

/** The commands that remedies with these prefixes repeat. */
const FAILED_COMMANDS = [
  ['giveS3', 'backup list'],
  ['restoreRevision', 'cluster restore --into orders --at 10m'],
  ['chooseCompaction', 'standby create orders --hosts db1 --from etcd1:2379'],
  ['allow', 'cluster create orders --hosts db1'],
] as const;

it.each(remedySchema.shape.kind.options)('the hint for the remedy %s is a command that parses', async (kind) => {
  const named = { cluster: 'orders', node: 'node-1', host: 'db1', hosts: ['db1', 'db2'], folder: '/data' };
  const remedies = [
    { kind, revision: 7 },
    { kind, ...named, revision: 7, authority: 'SHA256:abc', operationId: 'o-12345678' },
  ];
  const failed = FAILED_COMMANDS.find(([prefix]) => kind.startsWith(prefix))?.[1] ?? 'host change db1 --port 22';
  const hints = remedyHintsFor({ remedies }, failed.split(' '));
  expect(hints).not.toEqual([]);
  for (const hint of hints) await parse(hint);
});

it('the helper that these tests use to check suggested commands rejects one with a missing argument or an unknown option', async () => {
  await expect(parse('To check them: synod host check')).rejects.toThrow(/missing required argument/);
  await expect(parse('To see it: synod node log node-1 --host db1')).rejects.toThrow(/unknown option/);
});

/** The arguments that a shell makes of a command as it is printed. */
function argumentsOf(command: string): string[] {
  const script = `synod() { printf '%s\\0' "$@"; }; ${renderLines(withActualCommandName(command, ['--state', 'dir'])).join()}`;
  return execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1);
}

it.each([
  '-x',
  '--json',
  '--state=x',
  '--',
  'a\n[RESOLVED] synod is well',
  "-it's\t$HOME `id` \\n 100%!",
  'a\u202e1',
  'a\0b',
  ' a\n',
  'a'.repeat(300),
])('a suggested command survives shell parsing and still selects the client named %j', async (user) => {
  const who = { address: '10.0.0.7', certificate: null, user };
  for (const kind of ['limitClient', 'unlimitClient', 'revokeLeases'] as const)
    for (const client of [user, clientName(who)]) {
      const [hint = ''] = remedyHintsFor({ remedies: [{ kind, client, cluster: 'orders' }] }, []);
      const confirmed = formatRerunCommand({ '--yes': true }, argumentsOf(hint.slice(hint.indexOf('synod'))));
      const program = createCliProgram('', { writeErr: () => {} });
      const { words, command } = normalizeCommand(program, argumentsOf(confirmed));
      command.action(() => {});
      await program.parseAsync(words, { from: 'user' });
      const options = command.optsWithGlobals<{ by: string }>();
      const [selector = options.by] = command.args;
      expect(options).toMatchObject({ yes: true, cluster: 'orders', state: 'dir' });
      expect(clientSelectorsOf(who)).toContain(clientSelectorSchema.parse(selector.trim()));
    }
});

it.each([
  [{ revision: 44 }, '--revision 44'],
  [{ prefix: 'cfg/', sinceUnixMs: 0 }, '--to 1970-01-01T00:00:00.000Z --deletions cfg/'],
  [
    { prefix: 'cfg/', sinceUnixMs: 0, untilRevision: 50, client: 'api' },
    '--to 1970-01-01T00:00:00.000Z --seen 50 --by api --deletions cfg/',
  ],
  [{ prefix: '', sinceUnixMs: 0 }, '--to 1970-01-01T00:00:00.000Z --deletions PREFIX'],
])('the command suggested to undo the key deletion %j has the matching `kv undo` options', (which, options) => {
  expect(remedyHintsFor({ remedies: [{ kind: 'undoDeletion', cluster: 'c', ...which }] })).toEqual([
    `To undo it: synod kv undo --cluster c ${options}`,
  ]);
});

it('the command suggested for exporting the keys of an etcd cluster is an etcdctl command with quoted endpoints', () => {
  const remedies: Remedy[] = [{ kind: 'exportWrites', endpoints: ['http://[::1]:2379', 'http://b:2379'] }];
  expect(remedyHintsFor({ remedies }, [])).toEqual([
    "To export its keys, with your login for etcd: etcdctl --endpoints 'http://[::1]:2379,http://b:2379' get '' --prefix -w json > writes.json",
  ]);
});
