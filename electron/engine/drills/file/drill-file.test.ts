import { describe, expect, it } from 'vitest';
import { Random } from '../../checker/random.ts';
import { FailureError } from '../../failures/failure.ts';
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
    const { steps, expect: wanted, budgetMs, abortGapMs } = parseDrill(text, 'mine.yaml');
    expect(steps.map(({ verb, of }) => `${verb} ${of}`)).toEqual(['isolate leader', 'heal all']);
    expect(steps[0]?.lasts).toMatchObject({ fromMs: 2000, toMs: 4000 });
    expect([...wanted]).toEqual([['write gap', '3s']]);
    expect([budgetMs, abortGapMs]).toEqual([60_000, 30_000]);
  });

  it('may have been saved by Windows, with a mark in front', () => {
    const text = `\uFEFF${drill('  - wait: 1 s')}`.replaceAll('\n', '\r\n');
    expect(parseDrill(text, 'mine.yaml')).toMatchObject({ name: 'mine', steps: [{ verb: 'wait', of: '1 s' }] });
  });

  it.each([
    ['', 'mine.yaml, line 1: a drill has the entries name'],
    ['name: Mine\nsteps: []', 'line 1: a drill needs a "name" of small letters'],
    ['name: mine', 'a drill needs "steps"'],
    [drill('  - isolat: leader'), 'line 3: "isolat" is not known here. Known: wait, until, isolate'],
    [drill('  - isolate: leader'), 'line 3: "isolate" needs "for"'],
    [drill('  - isolate: leader\n    for: ever'), 'line 4: "for" is a time'],
    [drill('  - isolate: leader\n    for: 100 ms'), 'line 4: "for" is 1 s at least'],
    [drill('  - kill: leader\n    for: 3 s'), 'line 4: "kill" has no "for"'],
    [drill('  - wait: soon'), 'line 3: say a time'],
    [drill('  - wait: 100000 h'), 'line 3: a step waits for one hour at most'],
    [drill('  - cut: pieces\n    for: 3 s'), 'line 3: "pieces" is not known here. Known: halves'],
    [drill('  - wait: 1 s\n  - [1, 2]'), 'line 4: a step has entries'],
    [drill('  - wait: 1 s', 'expect:\n  write gap: 5'), 'say the longest time without a write'],
    [drill('  - wait: 1 s', 'budget: 3 h'), 'one hour at most'],
    [drill('  - wait: "1 s'), 'line '],
    [drill('  - wait: &a 1 s\n  - wait: *a'), 'line 4: say what to wait'],
  ])('%j is refused with the place', (text, message) => expect(refusal(text)).toContain(message));

  it('is right for all that are shipped', () => {
    for (const text of shippedDrills) expect(refusal(text)).toBe('taken');
  });
});

it('draws a time by the seed', () => {
  const duration = parseDuration('1.5 – 3 s');
  const drawn = Array.from({ length: 50 }, (_, seed) =>
    drawMs(duration ?? { fromMs: 0, toMs: 0, text: '' }, new Random(seed)),
  );
  expect(Math.min(...drawn)).toBeGreaterThanOrEqual(1500);
  expect(Math.max(...drawn)).toBeLessThanOrEqual(3000);
  expect(new Set(drawn).size).toBeGreaterThan(20);
});
