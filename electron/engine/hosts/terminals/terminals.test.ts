import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { asPerson } from '../../state/computer/person.ts';
import { Terminals } from './terminals.ts';

it('only the person who opened an SSH terminal on a host can type into it', async () => {
  const shell = { stdin: new PassThrough(), stderr: new PassThrough(), close() {} };
  const terminals = new Terminals({
    hosts: { get: () => ({ name: 'db1' }), connection: async () => ({ shell: async () => shell }) },
    audit: { act: (_: unknown, work: () => unknown) => work() },
  } as never);
  const as = <T>(name: string, work: () => T) => asPerson({ name, role: 'admin' }, work);
  const events = terminals.open({ hostId: 'h-00000001', columns: 80, rows: 24 });
  const { terminalId } = (await as('ann', () => events.next())).value as { terminalId: string };
  await expect(as('bob', () => terminals.write({ terminalId, text: 'bob' }))).rejects.toThrow('closed');
  await as('ann', () => terminals.write({ terminalId, text: 'ann' }));
  expect(String(shell.stdin.read())).toBe('ann');
  await events.return();
});
