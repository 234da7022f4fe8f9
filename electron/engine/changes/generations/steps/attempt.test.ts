import { describe, expect, it } from 'vitest';
import type { ReseedCommand } from '../../../../contract/model/reseed-command.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import { pendingUndoGeneration } from '../restore/facts.ts';
import { type AttemptRequest, classifyAttempt, judgeRerun, newAttemptOf } from './attempt.ts';
import { type DiskExample, interruptedAttempt, surveyedNodes } from './attempt-under-test.ts';

it.for<[string, Record<number, DiskExample>, string]>([
  ['every founder has only the seed', {}, 'uncommitted'],
  ['a former member has later writes of its own generation', { 3: { chosenUpTo: 90 } }, 'uncommitted'],
  ['a founder has an entry', { 1: { chosenUpTo: 41 }, 2: 'away' }, 'committed'],
  ['a founder has accepted an entry', { 1: { accepted: [{ from: 41, upTo: 41, ballot: 1 }] } }, 'unknown'],
  ['a founder is away', { 2: 'away' }, 'unknown'],
  ['a founder was wiped', { 2: 'wiped' }, 'unknown'],
  ["a former member is in another console's attempt", { 3: { generationId: 'c-1/2/7', chosenUpTo: 41 } }, 'unknown'],
])('the disks show whether an interrupted recovery has committed a write: %s', ([, disks, kind]) => {
  expect(classifyAttempt(interruptedAttempt(), surveyedNodes(disks)).seen).toBe(kind);
});

it('a recovery that only stopped nodes can be abandoned without reading their disks, unless an earlier attempt may have committed a write', () => {
  const rerunOf = (order: object) => {
    const cluster = interruptedAttempt(order, { isBegun: false });
    return judgeRerun(cluster, 'abandon', classifyAttempt(cluster, surveyedNodes({ 1: 'away', 2: 'wiped' })));
  };
  expect([rerunOf({}), rerunOf({ cannotBeAbandoned: true })]).toEqual(['discards', 'refused']);
});

describe('a backup restore while an earlier restore is unfinished', () => {
  const restore = { kind: 'restore', file: '/night.backup', sha256: 'a', revisionBump: 1 } as const;
  const undo = { kind: 'undoRestore', generation: 1, revisionBump: 1 } as const;
  const others = [{ ...restore, sha256: 'b' }, { ...restore, revisionBump: 2 }, undo];
  const stopping = (command: ReseedCommand) => interruptedAttempt({ command }, { isBegun: false });
  const begun = (command: ReseedCommand) => interruptedAttempt({ command });
  const committed = (command: ReseedCommand) => interruptedAttempt({ command }, { hasServed: true });
  const rerunsOf = (command: ReseedCommand, request: ReseedCommand) =>
    [stopping, begun, committed].map((attemptOf) => judgeRerun(attemptOf(command), request));

  it('continues the earlier one if the backup is the same, under any file name, once the hosts have the snapshot', () => {
    expect(rerunsOf(restore, { ...restore, file: '/copy.backup' })).toEqual(['replaces', 'continues', 'continues']);
  });

  it.for(others)('is refused if it differs, until the earlier restore has committed a write: %j', (other) => {
    expect(rerunsOf(restore, other)).toEqual(['refused', 'refused', 'begins']);
  });

  it('replaces the earlier one if both replay the archived log to the same revision, but only until the hosts have the snapshot', () => {
    const replayed = { ...restore, revision: 7 };
    expect(rerunsOf(replayed, { ...replayed, sha256: 'b' })).toEqual(['replaces', 'refused', 'begins']);
  });

  it('does not continue the earlier one if that is being abandoned or was abandoned', () => {
    const givenUp = (abandon: string) => interruptedAttempt({ command: undo, abandon });
    expect(['abandoning', 'abandoned'].map((one) => judgeRerun(givenUp(one), undo))).toEqual(['refused', 'begins']);
    expect(pendingUndoGeneration(givenUp('abandoned'))).toBeNull();
  });

  it('that repeats an interrupted undo goes back to the data first requested, not to the data that the interrupted run moved away', () => {
    expect([undo, restore].map(committed).map(pendingUndoGeneration)).toEqual([1, null]);
  });
});

it.for([
  ['uncommitted', [], false, 'replaces'],
  ['unknown', [], false, 'replaces'],
  ['committed', [], false, 'continues'],
  ['committed', [], true, 'begins'],
  ['committed', ['n-2'], false, 'begins'],
] as const)(
  'after an interrupted disaster recovery whose first write is %s, a rerun without the nodes %j (no quorum: %s) is judged as "%s"',
  ([seen, without, lacksQuorum, rerun]) => {
    expect(judgeRerun(interruptedAttempt(), { kind: 'recover', without: [...without] }, { seen, lacksQuorum })).toBe(
      rerun,
    );
  },
);

describe('a new attempt at an interrupted disaster recovery', () => {
  const after = (cluster: StoredCluster, request: Partial<AttemptRequest> = {}) =>
    newAttemptOf({ cluster: () => cluster, listNodes: () => [] } as unknown as FleetStore, 'c-1', {
      command: { kind: 'recover', without: [] },
      nowUnixMs: 0,
      ...request,
    });
  const begun = interruptedAttempt();

  it('replaces an attempt that has committed no write, and keeps the information needed to abandon both', () => {
    const { before, fenced } = begun.order!;
    const generation = expect.objectContaining({ number: 3, startedAtUnixMs: 2 });
    expect(after(begun)).toEqual({ ...begun.order, before, fenced, generation, earlierIds: ['c-1/2/1'] });
  });

  it('reuses the cluster generation number, but not the generation ID, of an attempt that had only stopped nodes', () => {
    const { generation } = after(interruptedAttempt({}, { isBegun: false }));
    expect(generation).toMatchObject({ number: 2, startedAtUnixMs: 2 });
  });

  it('cannot be abandoned if the previous attempt may have committed a write, and neither can a later one', () => {
    expect(after(begun, { seen: 'unknown' }).cannotBeAbandoned).toBe(true);
    expect(after(interruptedAttempt({ cannotBeAbandoned: true })).cannotBeAbandoned).toBe(true);
  });

  it('builds on the data of an earlier attempt that has committed a write', () => {
    const { before, earlierIds, cannotBeAbandoned } = after(begun, { seen: 'committed' });
    expect([before.generation?.number, earlierIds, cannotBeAbandoned]).toEqual([2, undefined, undefined]);
  });

  it('takes a higher cluster generation number than an attempt by another admin console that it finds on the disks', () => {
    expect(after(begun, { above: 5 }).generation.number).toBe(6);
  });
});
