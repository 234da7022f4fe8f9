import { describe, expect, test } from 'vitest';
import { Random } from '../../basics/random.ts';
import { faultKinds } from '../../contract/faults/fault-kinds.ts';
import { causeCatalog, type CauseName } from './catalog.ts';
import { isMildFault, isWithinReach } from './fault-reach.ts';
import { type CauseSighting, heldCauseOf, withSighting } from './held-cause.ts';
import { ACT_DATING_MS, CAUSE_DATING_MS, type CauseCandidate, rankCauses, RECOVERY_MS } from './ranking.ts';

const names = Object.keys(causeCatalog) as CauseName[];
const acts = names.filter((name) => causeCatalog[name].isAct);
const others = names.filter((name) => !causeCatalog[name].isAct);
const seconds = (from: number, to: number) => ({ fromUnixMs: from * 1000, toUnixMs: to * 1000 });

/** Effects with up to five different causes around them, and their rankings. */
const examples = Array.from({ length: 3000 }, (_, seed) => {
  const random = new Random(seed);
  const length = random.integer(3, 120);
  const effect = seconds(0, length);
  const candidates = random
    .shuffled(names)
    .slice(0, random.integer(1, 5))
    .map((name): CauseCandidate => {
      const from = random.chance(0.5) ? random.integer(-20, 3) : random.integer(0, length);
      return { name, ...seconds(from, from + random.integer(1, 1.5 * length)), isRoutine: random.chance(0.15) };
    });
  return { random, length, effect, candidates, ranked: rankCauses(effect, candidates) };
});
const explained = examples.flatMap(({ ranked: [main], ...one }) => (main ? { ...one, main } : []));

describe('when the possible root causes of randomly generated incidents are ranked,', () => {
  test('some incidents get a cause and some get none, so that the samples cover both', () => {
    expect(explained.length / examples.length).toSatisfy((share: number) => share > 0.3 && share < 0.9);
  });

  test('the main cause begins no later than the incident that it explains', () => {
    expect(explained.filter(({ main }) => main.fromUnixMs >= CAUSE_DATING_MS)).toEqual([]);
  });

  test('causes are named only if they were present during most of a long incident', () => {
    for (const { length, candidates } of explained) {
      const isCovered = (ms: number) =>
        candidates.some((one) => one.fromUnixMs <= ms && ms < one.toUnixMs + RECOVERY_MS);
      const open = Array.from({ length }, (_, second) => second * 1000).filter((ms) => !isCovered(ms)).length;
      expect(open).toBeLessThanOrEqual(Math.max(length / 2, CAUSE_DATING_MS / 1000));
    }
  });

  test("an operator's action after the incident began is never a cause, and does not replace the main cause", () => {
    for (const { random, length, effect, candidates, main } of explained) {
      const name = random.pick(acts.filter((act) => candidates.every((one) => one.name !== act)));
      const from = random.integer(ACT_DATING_MS / 1000, length + 10);
      const ranked = rankCauses(effect, [{ name, ...seconds(from, length + 60) }, ...candidates]);
      expect(ranked.map((one) => one.name)).not.toContain(name);
      expect(ranked[0]).toBe(main);
    }
  });

  test('a cause that spans the incident from its beginning outranks those that are late or brief', () => {
    for (const { random, length, effect, candidates } of examples.filter((one) => one.length >= 30)) {
      const lesser = candidates.filter((one) => one.fromUnixMs >= CAUSE_DATING_MS || one.toUnixMs < length * 500);
      const whole = { name: random.pick(others.filter((name) => lesser.every((one) => one.name !== name))), ...effect };
      expect(rankCauses(effect, random.shuffled([...lesser, whole]))[0]).toBe(whole);
    }
  });

  test('the root cause named for an ongoing incident does not change after its first 80 seconds', () => {
    const settled = examples.slice(0, 300).map(({ random }) => {
      const few = [undefined, random.pick(acts), ...random.shuffled(others).slice(0, 3)];
      const spells = Array.from({ length: 400 }, () =>
        Array.from({ length: random.pick([1, 4, 12, 40]) }).fill(random.pick(few)),
      );
      // A sighting that began within the first minute may need a few seconds more to count.
      const later = heldOver(spells.flat().slice(0, 400) as (CauseName | undefined)[]).slice(80);
      expect(new Set(later).size).toBe(1);
      return later[0];
    });
    expect(settled).toContain(undefined);
    expect(new Set(settled).size).toBeGreaterThan(10);
  });
});

/** The cause that is held in each second, given the cause that the judge names in each second. */
function heldOver(named: readonly (CauseName | undefined)[]) {
  let sightings: CauseSighting[] = [];
  return named.map((name, second) => {
    if (name) sightings = withSighting(sightings, { name, nodes: [], ...seconds(second, second) });
    return heldCauseOf(sightings, { ...seconds(0, second), kind: 'clientsImpaired' })?.name;
  });
}

test("an early symptom that returns for a second does not replace an incident's established root cause", () => {
  const named = Array.from({ length: 310 }, (_, at) => (at <= 5 || at === 300 ? 'clientPortBlocked' : 'linkSlow'));
  expect(new Set(heldOver(named).slice(20))).toEqual(new Set(['linkSlow']));
});

test('a problem that is first seen half an hour into an incident is not its cause', () => {
  const named = Array.from({ length: 1900 }, (_, at) => (at < 1800 ? undefined : 'slowDisk'));
  expect(new Set(heldOver(named))).toEqual(new Set([undefined]));
});

test("an early symptom is replaced as an incident's root cause by a lasting problem that is detected later", () => {
  const sightings = [
    { name: 'clientPortBlocked', nodes: [], ...seconds(1, 5) },
    { name: 'linkSlow', nodes: [], ...seconds(6, 68) },
  ] as const;
  expect(heldCauseOf(sightings, { ...seconds(0, 68), kind: 'clientsImpaired' })?.name).toBe('linkSlow');
});

test("a lasting problem is named as an incident's root cause if first detected 18 s into it, but not if only after 30 s", () => {
  const namedFrom = (second: number) => Array.from({ length: 90 }, (_, at) => (at < second ? undefined : 'diskFailed'));
  expect([18, 30].map((second) => heldOver(namedFrom(second)).at(-1))).toEqual(['diskFailed', undefined]);
});

test.each(faultKinds)('injecting %s explains nothing but catch-up on an untouched node', (kind) => {
  const fault = { kind, nodeIds: ['n-1'] };
  expect(names.filter((name) => name !== 'catchUp' && isWithinReach(fault, name, ['n-2']))).toEqual([]);
});

test.each(faultKinds.filter((kind) => isMildFault({ kind, nodeIds: [] })))(
  'the mild fault %s never explains the end of a process',
  (kind) => {
    const endings = ['killed', 'stopped', 'failed', 'paused', 'outOfMemory', 'hostRestarted'] as const;
    expect(endings.filter((name) => isWithinReach({ kind, nodeIds: [] }, name))).toEqual([]);
  },
);

test.each([
  ['linkLossy', ['node-3']],
  ['paused', ['node-1', 'node-2', 'node-3']],
] as const)('a held cause %s that is seen at changing pairs of nodes blames %j', (name, blamed) => {
  const pairs = [['node-1', 'node-3'], ['node-3'], ['node-2', 'node-3']];
  const [held] = pairs.reduce<CauseSighting[]>(
    (known, nodes, at) => withSighting(known, { name, nodes, ...seconds(at, at) }),
    [],
  );
  expect(held?.nodes).toEqual(blamed);
});
