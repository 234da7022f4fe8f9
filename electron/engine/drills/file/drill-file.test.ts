import { describe, expect, it } from 'vitest';
import { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { parseDrill } from './drill-file.ts';
import { drawMs, parseDuration } from './duration.ts';
import { shippedDrills } from './library.ts';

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

describe('the file of a drill', () => {
  it('is read whole', () => {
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

  it('writes repetitions out', () => {
    const { steps } = parseDrill(drill('  - {repeat: 2, steps: [{kill: [leader, any], for: 2s}]}'), 'mine.yaml');
    expect(steps.map(({ name }) => name)).toEqual([
      '1. kill leader, any for 2s',
      '2. kill leader, any for 2s',
      '3. wait 2 s',
    ]);
  });

  it('may have been saved by Windows, with a mark in front', () => {
    const text = `\uFEFF${drill('  - wait: 1 s')}`.replaceAll('\n', '\r\n');
    expect(parseDrill(text, 'mine.yaml')).toMatchObject({ name: 'mine', steps: [{ name: '1. wait 1 s' }] });
  });

  it.each([
    ['', 'mine.yaml, line 1: a drill has the entries name'],
    ['name: Mine\nsteps: []', 'line 1: a drill needs a "name" of lower-case letters'],
    ['name: mine', '"steps" is missing'],
    [drill('  - isolat: leader'), 'line 3: "isolat" is not known here. Known: wait, until, isolate'],
    [drill('  - isolate: leader'), 'line 3: "for" is missing'],
    [drill('  - isolate: leader\n    for: ever'), 'line 4: "for" is a time'],
    [drill('  - isolate: leader\n    for: 100 ms'), 'line 4: "for" is 1 s at least'],
    [drill('  - restart: leader\n    for: 3 s'), 'line 4: "for" is not known here'],
    [drill('  - wait: 1 s\n    heal: all'), 'line 4: "wait" and "heal" are two steps'],
    [drill('  - {lossy links: all, loss: 0.3, for: 3 s}'), '"loss" is a share from 1 % to 99 %'],
    [drill('  - {repeat: 300, steps: [{repeat: 300, steps: [{wait: 1 s}]}]}'), '300 steps at most'],
    [drill('  - wait: 1 s', 'expect: {lost writes: 3}'), '"lost writes" can only be 0'],
    [drill('  - wait: 1 s', 'expect: {p99 latency: 2 s}'), '"p99 latency" is 1.4 s at most'],
    [drill('  - wait: soon'), 'line 3: "wait" is a time'],
    [drill('  - wait: 100000 h'), 'line 3: "wait" is 1 h at most'],
    [drill('  - cut: pieces\n    for: 3 s'), 'line 3: "pieces" is not known here. Known: halves'],
    [drill('  - wait: 1 s\n  - [1, 2]'), 'line 4: a step has entries'],
    [drill('  - wait: 1 s', 'expect:\n  write gap: 5'), 'line 5: "write gap" is a time with its unit'],
    [drill('  - wait: 1 s', 'budget: 3 h'), '"budget" is 1 h at most'],
    [drill('  - wait: "1 s'), 'line '],
  ])('%j is refused with the place', (text, message) => expect(refusal(text)).toContain(message));

  it('is right for all that are shipped', () => {
    for (const text of shippedDrills) expect(refusal(text)).toBe('taken');
  });
});

it('draws a time by the seed', () => {
  const duration = parseDuration('1.5 – 3 s');
  const drawn = Array.from({ length: 50 }, (_, seed) =>
    drawMs('kind' in duration ? { fromMs: 0, toMs: 0 } : duration, new Random(seed)),
  );
  expect(Math.min(...drawn)).toBeGreaterThanOrEqual(1500);
  expect(Math.max(...drawn)).toBeLessThanOrEqual(3000);
  expect(new Set(drawn).size).toBeGreaterThan(20);
});
