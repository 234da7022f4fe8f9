import { describe, expect, it } from 'vitest';
import { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { parseDrill } from './drill-file.ts';
import { randomDurationMs, parseDuration } from './duration.ts';
import { builtInDrills } from './library.ts';

const drill = (steps: string, rest = '') => `name: mine\nsteps:\n${steps}\n${rest}`;

function refusal(text: string): string {
  try {
    parseDrill(text, 'mine.yaml');
  } catch (error) {
    if (error instanceof FailureError) return error.message;
    throw error;
  }
  return 'taken';
}

describe('a chaos drill file', () => {
  it('is parsed into its steps, expectations and abort conditions', () => {
    const text = drill(
      '  - isolate: leader # alone\n    for: 2 to 4 s\n  - heal: all',
      'expect: {write gap: 3s}\nbudget: 1 min',
    );
    const { steps, expect: expected, aborts } = parseDrill(text, 'mine.yaml');
    expect(steps.map(({ name }) => name)).toEqual(['1. isolate leader for 2 to 4 s', '2. heal all']);
    expect(expected.map(({ name, wanted }) => `${name}: ${wanted}`)).toEqual([
      'lost writes: 0',
      'linearizable: true',
      'watch errors: 0',
      'early lease ends: 0',
      'write gap: 3s at most',
    ]);
    expect(aborts.map((one) => one.text).join()).toMatch(/written for 30 s.*budget of 60 s/);
  });

  it('has its repeat blocks expanded into single steps', () => {
    const { steps } = parseDrill(drill('  - {repeat: 2, steps: [{kill: [leader, any], for: 2s}]}'), 'mine.yaml');
    expect(steps.map(({ name }) => name)).toEqual([
      '1. kill leader, any for 2s',
      '2. kill leader, any for 2s',
      '3. wait 2 s',
    ]);
  });

  it('may have a byte order mark and CRLF line endings', () => {
    const text = `\uFEFF${drill('  - wait: 1 s')}`.replaceAll('\n', '\r\n');
    expect(parseDrill(text, 'mine.yaml')).toMatchObject({ name: 'mine', steps: [{ name: '1. wait 1 s' }] });
  });

  it.each([
    ['', 'mine.yaml, line 1: a drill needs the entries "name"'],
    ['name: Mine\nsteps: []', 'line 1: a drill needs a "name" of lower-case letters'],
    ['name: mine', '"steps" is missing'],
    [drill('  - isolat: leader'), 'line 3: "isolat" is not valid here. Expected one of: wait, until, isolate'],
    [drill('  - isolate: leader'), 'line 3: "for" is missing'],
    [drill('  - isolate: leader\n    for: ever'), 'line 4: "for" must be a duration'],
    [drill('  - isolate: leader\n    for: 100 ms'), 'line 4: "for" must be at least 1 s'],
    [drill('  - restart: leader\n    for: 3 s'), 'line 4: "for" is not valid here'],
    [drill('  - wait: 1 s\n    heal: all'), 'line 4: "wait" and "heal" are two steps'],
    [drill('  - {lossy links: all, loss: 0.3, for: 3 s}'), '"loss" must be a percentage from 1 % to 99 %'],
    [drill('  - {repeat: 300, steps: [{repeat: 300, steps: [{wait: 1 s}]}]}'), 'at most 300 steps'],
    [drill('  - wait: 1 s', 'expect: {lost writes: 3}'), '"lost writes" can only be 0'],
    [drill('  - wait: 1 s', 'expect: {p99 latency: 2 s}'), '"p99 latency" must be at most 1.4 s'],
    [drill('  - wait: soon'), 'line 3: "wait" must be a duration'],
    [drill('  - wait: 100000 h'), 'line 3: "wait" must be at most 1 h'],
    [drill('  - cut: pieces\n    for: 3 s'), 'line 3: "pieces" is not valid here. Expected one of: halves'],
    [drill('  - wait: 1 s\n  - [1, 2]'), 'line 4: a step must have entries'],
    [drill('  - wait: 1 s', 'expect:\n  write gap: 5'), 'line 5: "write gap" must be a duration with a unit'],
    [drill('  - wait: 1 s', 'budget: 3 h'), '"budget" must be at most 1 h'],
    [drill('  - wait: "1 s'), 'line '],
  ])('%j is refused with its line or cause', (text, message) => expect(refusal(text)).toContain(message));

  it('parses without errors for every built-in drill', () => {
    for (const text of builtInDrills) expect(refusal(text)).toBe('taken');
  });
});

it('a duration range in a chaos drill yields values within the range that vary with the random seed', () => {
  const duration = parseDuration('1.5 – 3 s');
  const drawn = Array.from({ length: 50 }, (_, seed) =>
    randomDurationMs('kind' in duration ? { fromMs: 0, toMs: 0 } : duration, new Random(seed)),
  );
  expect(Math.min(...drawn)).toBeGreaterThanOrEqual(1500);
  expect(Math.max(...drawn)).toBeLessThanOrEqual(3000);
  expect(new Set(drawn).size).toBeGreaterThan(20);
});
