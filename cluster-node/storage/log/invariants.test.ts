import { expect, test } from 'vitest';
import { LogInvariants, type PlannedWriteBatch } from './invariants.ts';
import { accepted } from '../storage-under-test.ts';
import { emptyLogPosition, LogUnderTest } from './log-under-test.ts';

const violation = (invariant: string) => expect.objectContaining({ name: 'InvariantError', invariant });

test.for<[string, (log: LogUnderTest) => void]>([
  ['the promise in the log never decreases', (log) => log.append({ kind: 'promised', ballot: 2048 })],
  ['a decided slot is in the log or in a snapshot', (log) => log.append({ kind: 'decided', upTo: 2 })],
  [
    'records reach the log in order',
    (log) => log.planner.append([{ sequence: log.sequence, record: accepted(2, 2049, 'b') }]),
  ],
  ['the mark covers only durable records', ({ planner }) => planner.onMarkReplaced(planner.syncedUpTo + 1)],
  [
    'only a batch that was written becomes durable',
    ({ planner }) => planner.done({ kind: 'remove', lane: 'log', files: [] }),
  ],
  ['the segment in use is never removed', ({ planner }) => planner.dropBefore(2, 1)],
])('the log throws and changes no file if a caller breaks the rule that %s', ([invariant, misuse]) => {
  for (const isRestarted of [false, true]) {
    const log = new LogUnderTest();
    log.append({ kind: 'promised', ballot: 2049 });
    log.append(accepted(1, 2049, 'a'));
    log.stop();
    if (isRestarted) log.restart(log.recover());
    log.append({ kind: 'decided', upTo: 1 });
    log.stop();
    const before = Buffer.concat([...log.files.values()]);
    expect(() => {
      misuse(log);
      log.run();
    }).toThrow(violation(invariant));
    expect(before.equals(Buffer.concat([...log.files.values()]))).toBe(true);
  }
});

const invariants = () => new LogInvariants({ ...emptyLogPosition(0), segment: 2, offset: 800, nextNumber: 10 }, 4096);
const batch = { segment: 2, origin: 800, endOffset: 4096, firstNumber: 10, nextNumber: 12, firstSegment: 2 };

test.for<[Partial<PlannedWriteBatch>, string]>([
  [{ firstNumber: 11 }, 'a batch follows the last durable record'],
  [{ origin: 792 }, 'a batch is written at the end of the log'],
  [{ segment: 3 }, 'a batch is written at the end of the log'],
  [{ segment: 1, origin: 0 }, 'a batch is written at the end of the log'],
  [{ endOffset: 4104 }, 'a batch fits its segment'],
])('a log write with %o is caught breaking the invariant that %s', ([wrong, invariant]) => {
  invariants().onWrite(batch);
  expect(() => invariants().onWrite({ ...batch, ...wrong })).toThrow(violation(invariant));
});

test('creating the log segment file that is already in use violates an invariant', () => {
  invariants().onCreate(3);
  expect(() => invariants().onCreate(2)).toThrow(violation('a segment with records is never zeroed'));
});
