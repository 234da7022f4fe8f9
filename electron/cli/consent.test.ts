import { expect, it, vi } from 'vitest';
import { agree, agreeToPreview, type Consent, type Matter } from './consent.ts';

/** `answer` null: there is no terminal. */
const person = vi.hoisted(() => ({ answer: null as string | null }));
vi.mock('./output.ts');
vi.mock('./terminal.ts', () => ({
  isAtTerminal: () => person.answer !== null,
  confirm: () => person.answer === 'yes',
  confirmName: (_: string, name: string) => person.answer === name,
}));

const names = ['a'];

it.for<[Matter, Consent, string | null, RegExp]>([
  [{}, {}, null, /^UsageError.*--yes$/],
  [{ names }, {}, null, /^UsageError.*--confirm a$/],
  [{ names }, { confirm: 'a' }, null, /^runs/],
  [{ names }, { json: true }, 'a', /^runs/],
  [{ names }, {}, 'yes', /^Declined/],
  [{ way: 'warning' }, {}, null, /^runs/],
  [{ way: 'warning' }, {}, 'no', /^Declined/],
  [{ way: 'commands' }, { yes: true }, null, /^UsageError.*--allow-commands$/],
  [{ way: 'downgrade' }, { yes: true, confirm: 'a', plan: 'abcd' }, null, /^UsageError.*--allow-downgrade$/],
  [{ way: 'downgrade' }, { allowDowngrade: true }, null, /^runs/],
  [{ way: 'preview' }, {}, 'yes', /^runs/],
  [{ way: 'preview' }, { json: true }, 'yes', /^OnlyShown/],
  [{ way: 'members', names }, { confirm: 'a' }, null, /^OnlyShown.*--yes$/],
  [{ way: 'plan' }, {}, 'yes', /^OnlyShown/],
  [{ way: 'adoption' }, {}, 'yes', /^OnlyShown/],
  [{ way: 'file' }, { plan: 'abcd' }, null, /^runs/],
  [{ way: 'deletingFile', names: ['a', 'b'] }, { yes: true, confirm: 'a' }, null, /^OnlyShown.*--confirm a,b$/],
  [{ way: 'deletingFile', names: ['a', 'b'] }, { confirm: 'b, a' }, null, /^runs/],
  [{ way: 'deletingFile', names: ['a', 'b'] }, {}, 'a', /^OnlyShown/],
])('%j with the options %j and the answer %s', async ([matter, given, answer, expected]) => {
  person.answer = answer;
  const refusal = await agree(given, matter).catch((error: Error) => `${error.constructor.name} ${error.message}`);
  expect(refusal ?? 'runs').toMatch(expected);
});

it('asks for no repair if the refusal says all', async () => {
  const preview = { title: 'Recover orders', runs: [], warnings: [], refusals: ['There is nothing to recover.'] };
  await expect(agreeToPreview({ yes: true }, preview, { refusalsAdvise: true })).rejects.toMatchObject({
    failure: { nextStep: 'Nothing was changed.' },
  });
});
