import { describe, expect, it } from 'vitest';
import { areRivals, type ClusterHistory, commitEvidenceOf, compareRecords } from './generation-order.ts';

/** "2a" is generation 2 of console a, and "2a!" has committed. "2!" was begun by a release before 0.9.0. */
function history(...names: string[]): ClusterHistory {
  const beginnings = names.map((name) => ({
    generation: Number.parseInt(name, 10),
    startedAtUnixMs: /[a-z]/.exec(name)?.[0].charCodeAt(0),
    hasServed: name.endsWith('!'),
  }));
  return { beginnings };
}

type Samples = Parameters<typeof commitEvidenceOf>[1];

/** The second record has the higher number. */
function judge(one: ClusterHistory, other: ClusterHistory, samples: Samples = []) {
  const evidence = commitEvidenceOf([one, other], samples);
  const [low, high] = [
    { cluster: one, sequence: 1 },
    { cluster: other, sequence: 2 },
  ];
  expect(Math.sign(compareRecords(low, high, evidence))).toBe(-Math.sign(compareRecords(high, low, evidence)));
  if (areRivals(one, other, evidence)) return 'rivals';
  return compareRecords(low, high, evidence) > 0 ? 'first' : 'second';
}

describe("choosing between two consoles' descriptions of a cluster that was restored or recovered", () => {
  it.for<[string[], string[], string]>([
    [[], [], 'second'],
    [['2a'], ['2b'], 'second'],
    [['2a!'], [], 'first'],
    [['2a!'], ['2b', '3b'], 'first'],
    [['2a!'], ['2a', '3b'], 'second'],
    [['2a!', '3a!'], ['2a!'], 'first'],
    [['2!', '3a!'], ['2a!'], 'first'],
    [['2a!'], ['2b!'], 'rivals'],
    [['2a!'], ['2b', '3b!'], 'rivals'],
  ])('picks, of the restore histories %j and %j (saved later), the winner: %s', ([one, other, result]) => {
    expect(judge(history(...one), history(...other))).toBe(result);
  });

  it('counts a restore as having taken effect even if only a node reports that it has served', () => {
    const reported = (of: string) => [{ generation: 2, generationStartedAtUnixMs: of.charCodeAt(0), hasServed: true }];
    expect(judge(history('2a'), history('2b', '3b'), reported('a'))).toBe('first');
    expect(judge(history('2a!'), history('2b'), reported('b'))).toBe('rivals');
    expect(judge(history('2a'), history('2b'), [{ generation: 2, hasServed: true }])).toBe('second');
  });

  it('believes that an abandoned restore has taken effect only if a signed description says so, not if a node does', () => {
    const name = { number: 2, startedAtUnixMs: 'a'.charCodeAt(0) };
    const later = { ...history(), abandoned: [name] };
    const reports = [{ generation: 2, generationStartedAtUnixMs: name.startedAtUnixMs, hasServed: true }];
    expect([judge(history('2a'), later, reports), judge(history('2a!'), later)]).toEqual(['second', 'first']);
  });

  it("prefers the description that has explicitly given up the other one's competing restore", () => {
    const givenUp = [{ number: 3, startedAtUnixMs: 'b'.charCodeAt(0) }];
    expect(judge({ ...history('2a!'), givenUp }, history('2b', '3b!'))).toBe('first');
  });
});
