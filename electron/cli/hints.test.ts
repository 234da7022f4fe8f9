import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { type Remedy, remedySchema } from '../contract/remedies.ts';
import { hintsFor, withHints } from './hints.ts';
import { createProgram } from './program.ts';

const typed = ['cluster', 'backup', 'orders', '--to', 'my file'];

it('adds the typed command with the option that helps', () => {
  expect(withHints({ kind: 'fileExists', nextStep: 'Choose another name.' }, typed)).toBe(
    "Choose another name.\nTo replace a regular file: synod cluster backup orders --to 'my file' --force",
  );
});

it('adds nothing to other failures', () => {
  expect(withHints({ kind: 'busy', nextStep: 'Wait.' }, typed)).toBe('Wait.');
});

it('adds each command once, for the same state folder, with names quoted and placeholders for missing ones', () => {
  const remedy: Remedy = { kind: 'replaceNode', cluster: 'orders', node: 'odd name' };
  const failure = { kind: 'unreachable' as const, nextStep: 'Replace it.', remedies: [remedy, remedy] };
  const nextStep = withHints(failure, ['--state', 'dir', 'cluster', 'status']);
  expect(nextStep).toBe(
    "Replace it.\nTo replace the node: synod --state dir cluster replace-node orders 'odd name' HOST",
  );
  expect(withHints({ ...failure, nextStep }, ['--state', 'dir'])).toBe(nextStep);
});

it('leaves out remedies of a later release', () => {
  expect(hintsFor({ remedies: [{ kind: 'later' as Remedy['kind'] }] }, typed)).toEqual([]);
});

/** Parses a hint's command like the real program, without running it. Rejects if the parser refuses it. */
async function parse(hint: string): Promise<void> {
  const program = createProgram('', { writeErr: () => {} });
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

it.each(remedySchema.shape.kind.options)('has a command for %s that the parser accepts', async (kind) => {
  const named = { cluster: 'orders', node: 'node-1', host: 'db1', hosts: ['db1', 'db2'], folder: '/data' };
  const remedies = [
    { kind, revision: 7 },
    { kind, ...named, revision: 7, authority: 'SHA256:abc', operationId: 'o-12345678' },
  ];
  const usual = kind.startsWith('giveS3') ? ['backup', 'list'] : ['host', 'change', 'db1', '--port', '22'];
  const failed = kind === 'restoreRevision' ? ['cluster', 'restore', '--into', 'orders', '--at', '10m'] : usual;
  const hints = hintsFor({ remedies }, failed);
  expect(hints).not.toEqual([]);
  for (const hint of hints) await parse(hint);
});

it('notices a command that the parser refuses', async () => {
  await expect(parse('To check them: synod host check')).rejects.toThrow(/missing required argument/);
  await expect(parse('To see it: synod node log node-1 --host db1')).rejects.toThrow(/unknown option/);
});
