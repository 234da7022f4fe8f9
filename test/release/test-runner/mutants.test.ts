/** The mutation runner, on a small module whose mutants have known outcomes. */
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { drawSample, listMutants, type Mutant } from '../../long/mutants/mutants.ts';
import { canChangeUser, createSandboxes } from '../../long/mutants/sandbox.ts';
import { measureTests, Trial } from '../../long/mutants/trial.ts';

const SOURCE = `
export const isAdult = (age: number) => age >= 18;
export const double = (value: number) => value * 2;
export const half = (value: number) => value / 2;
export function countDown(from: number) { while (from > 0) from -= 1; }
export const soon = () => new Promise<void>((resolve) => { resolve(); });
`;
const TESTS = `
import { expect, test } from 'vitest';
import { countDown, double, half, isAdult, soon } from './subject.ts';
let hasDoubled = false;
test('adults', () => expect([isAdult(5), isAdult(30)]).toEqual([false, true]));
test('weak', () => expect((hasDoubled = double(4) > 0)).toBe(true));
test('depends on the test before', () => expect(half(4) > 0 && hasDoubled).toBe(true));
test('ends', () => (countDown(3), soon()));
`;

const folder = mkdtempSync(join(tmpdir(), 'm'));
chmodSync(folder, 0o755);
const [sandbox] = createSandboxes(folder, 1);
const write = (file: string, content: string) => writeFileSync(join(sandbox.folder, file), content);
const mutants = await listMutants('subject.ts', SOURCE);
let trial: Trial;

beforeAll(async () => {
  write('subject.ts', SOURCE);
  write('subject.test.ts', TESTS);
  const tests = await measureTests(sandbox, ['subject.test.ts'], mutants);
  trial = new Trial({ tests, lastFiles: [], budgetCpuSeconds: Infinity });
});

afterAll(() => {
  sandbox.stop();
  rmSync(folder, { recursive: true, maxRetries: 5 });
});

test.for([
  ['age < 18', 'caught', 'test'],
  ['age > 18', 'unreached', undefined],
  ['value / 2', 'survived', undefined],
  // Its only test fails alone even without a mutant, so that test does not count.
  ['value * 2', 'unreached', undefined],
  ['from += 1', 'caught', 'cpuLimit'],
  ['{}', 'caught', 'idleLimit'],
])('the mutant `%s` is reported as %s', async ([replacement, ...expected]) => {
  const mutant = mutants.findLast((each) => each.replacement === replacement) as Mutant;
  const { status, failure } = await trial.judge(mutant, sandbox);
  expect([status, failure?.kind]).toEqual(expected);
  expect(sandbox.read('subject.ts')).toBe(SOURCE);
});

test('mutation testing picks its sample of mutants by the seed, regardless of line numbers', async () => {
  const ids = (all: Mutant[], seed: number) => drawSample(all, seed, 5).map(({ id }) => id);
  expect(ids(await listMutants('subject.ts', `\n\n${SOURCE}`), 1)).toEqual(ids(mutants, 1));
  expect(ids(mutants, 2)).not.toEqual(ids(mutants, 1));
});

test("a sandboxed test cannot delete root's files, and its failure without a mutant ends the run", async ({ skip }) => {
  skip(!canChangeUser, 'needs root');
  write('../outside', '');
  write('deletes.test.ts', "import { unlinkSync } from 'node:fs'; unlinkSync('../outside');");
  await expect(measureTests(sandbox, ['deletes.test.ts'], [])).rejects.toThrow('EACCES');
  expect(existsSync(join(folder, 'outside'))).toBe(true);
});
