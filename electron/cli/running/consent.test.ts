import { expect, it, onTestFinished, vi } from 'vitest';
import { requireConsent, confirmPreview, type ConsentOptions, type ConsentRequest } from './consent.ts';

/** `answer` null: there is no terminal. */
const person = vi.hoisted(() => ({ answer: null as string | null, isStdoutRedirected: false }));
vi.mock('../printing/output.ts', () => ({
  isTerminal: () => !person.isStdoutRedirected,
  isShortForm: () => false,
  columnsOf: () => 80,
  print: () => {},
}));
vi.mock('../starting/terminal.ts', () => ({
  isAtTerminal: () => person.answer !== null,
  confirm: () => person.answer === 'yes',
  confirmName: (_: string, name: string) => person.answer === name,
}));

const names = ['a'];

it.for<[ConsentRequest, ConsentOptions, string | null, RegExp]>([
  [{}, {}, null, /^UsageError.*--yes$/],
  [{ names }, {}, null, /^UsageError.*--confirm a$/],
  [{ names }, { confirm: 'a' }, null, /^runs/],
  [{ names }, { json: true }, 'a', /^runs/],
  [{ names }, {}, 'yes', /^Declined/],
  [{ mode: 'warning' }, {}, null, /^runs/],
  [{ mode: 'warning' }, {}, 'no', /^Declined/],
  [{ mode: 'commands' }, { yes: true }, null, /^UsageError.*--allow-commands$/],
  [{ mode: 'downgrade' }, { yes: true, confirm: 'a', plan: 'abcd' }, null, /^UsageError.*--allow-downgrade$/],
  [{ mode: 'downgrade' }, { allowDowngrade: true }, null, /^runs/],
  [{ mode: 'preview' }, {}, 'yes', /^runs/],
  [{ mode: 'preview' }, { json: true }, 'yes', /^OnlyShown/],
  [{ mode: 'members', names }, { confirm: 'a' }, null, /^OnlyShown.*--yes$/],
  [{ mode: 'plan' }, {}, 'yes', /^runs/],
  [{ mode: 'plan' }, {}, null, /^OnlyShown.*--yes$/],
  [{ mode: 'adoption' }, {}, 'yes', /^runs/],
  [{ mode: 'adoption' }, {}, 'no', /^OnlyShown Nothing was adopted/],
  [{ mode: 'file' }, { plan: 'abcd' }, null, /^runs/],
  [{ mode: 'deletingFile', names: ['a', 'b'] }, { yes: true, confirm: 'a' }, null, /^OnlyShown.*--confirm a,b$/],
  [{ mode: 'deletingFile', names: ['a', 'b'] }, { confirm: 'b, a' }, null, /^runs/],
  [{ mode: 'deletingFile', names: ['a', 'b'] }, {}, 'a', /^OnlyShown/],
])('decides consent for %j, options %j, answer %s', async ([matter, given, answer, expected]) => {
  person.answer = answer;
  const refusal = await requireConsent(given, matter).catch(
    (error: Error) => `${error.constructor.name} ${error.message}`,
  );
  expect(refusal ?? 'runs').toMatch(expected);
});

it.for(['plan', 'adoption'] as const)('does not ask about a %s that was redirected to a file', async (mode) => {
  Object.assign(person, { answer: 'yes', isStdoutRedirected: true });
  onTestFinished(() => void (person.isStdoutRedirected = false));
  await expect(requireConsent({}, { mode })).rejects.toThrow(/--yes$/);
});

it('adds no next step if the refusal already gives advice', async () => {
  const preview = { title: 'Recover orders', runs: [], warnings: [], refusals: ['There is nothing to recover.'] };
  await expect(confirmPreview({ yes: true }, preview, { refusalsAdvise: true })).rejects.toMatchObject({
    failure: { nextStep: 'Nothing was changed.' },
  });
});
