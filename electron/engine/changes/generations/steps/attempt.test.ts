import { describe, expect, it } from 'vitest';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import { type AttemptRequest, classifyAttempt, newAttemptOf } from './attempt.ts';
import { type DiskExample, interruptedAttempt, surveyedNodes } from './attempt-under-test.ts';

it.for<[string, Record<number, DiskExample>, string]>([
  ['every founder has only the seed', {}, 'uncommitted'],
  ['a former member has later writes of its own generation', { 3: { chosenUpTo: 90 } }, 'uncommitted'],
  ['a founder has an entry', { 1: { chosenUpTo: 41 }, 2: 'away' }, 'committed'],
  ['a founder has accepted an entry', { 1: { accepted: [{ from: 41, upTo: 41, ballot: 1 }] } }, 'unknown'],
  ['a founder is away', { 2: 'away' }, 'unknown'],
  ['a founder was wiped', { 2: 'wiped' }, 'unknown'],
  ["a former member is in another console's attempt", { 3: { generationId: 'c-1/2/7', chosenUpTo: 41 } }, 'unknown'],
])('the state of an attempt if %s', ([, disks, kind]) => {
  expect(classifyAttempt(interruptedAttempt(), surveyedNodes(disks)).kind).toBe(kind);
});

it('an attempt that has only stopped nodes needs no disk as proof, unless it follows an unknown one', () => {
  const stateOf = (order: object) =>
    classifyAttempt(interruptedAttempt(order, { isBegun: false }), surveyedNodes({ 1: 'away', 2: 'wiped' })).kind;
  expect([stateOf({}), stateOf({ cannotBeAbandoned: true })]).toEqual(['uncommitted', 'unknown']);
});

describe('a new attempt', () => {
  const after = (cluster: StoredCluster, request: Partial<AttemptRequest> = {}) =>
    newAttemptOf({ cluster: () => cluster, listNodes: () => [] } as unknown as FleetStore, 'c-1', {
      command: { kind: 'recover', without: [] },
      nowUnixMs: 0,
      ...request,
    });
  const begun = interruptedAttempt();

  it('replaces one that has not committed, and keeps what abandoning both needs', () => {
    const { before, fenced } = begun.order!;
    const generation = expect.objectContaining({ number: 3, startedAtUnixMs: 2 });
    expect(after(begun)).toEqual({ ...begun.order, before, fenced, generation, earlierIds: ['c-1/2/1'] });
  });

  it('has the number, but not the id, of one that had not begun', () => {
    const { generation } = after(interruptedAttempt({}, { isBegun: false }));
    expect(generation).toMatchObject({ number: 2, startedAtUnixMs: 2 });
  });

  it('cannot be abandoned if the one before may have committed, and neither can a later one', () => {
    expect(after(begun, { replaces: 'unknown' }).cannotBeAbandoned).toBe(true);
    expect(after(interruptedAttempt({ cannotBeAbandoned: true })).cannotBeAbandoned).toBe(true);
  });

  it('builds on one that has committed', () => {
    const { before, earlierIds, cannotBeAbandoned } = after(begun, { replaces: 'committed' });
    expect([before.generation?.number, earlierIds, cannotBeAbandoned]).toEqual([2, undefined, undefined]);
  });

  it("has a higher number than another console's attempt on the disks", () => {
    expect(after(begun, { above: 5 }).generation.number).toBe(6);
  });
});
