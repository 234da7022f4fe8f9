import { expect, test } from 'vitest';
import { LogEntryIndex } from './entry-index.ts';

const at = (offset: number) => ({ segment: offset + 1, offset });

test("the log index points to a slot's record with the highest ballot, the later one on a tie, and ignores new records once the slot is decided", () => {
  const index = new LogEntryIndex();
  index.accepted(1, 20, at(8));
  index.accepted(1, 20, at(16));
  index.accepted(1, 10, at(24));
  index.decided(1);
  index.accepted(1, 30, at(32));
  expect(index.find(1)).toEqual(at(16));
  index.forget(1);
  index.accepted(1, 0, at(40));
  expect(index.find(1)).toEqual(at(40));
});

test.for([2, 1e12])("deciding up to slot %i drops those slots' ballots from the log index", (upTo) => {
  const index = new LogEntryIndex();
  const slots = [1, upTo, upTo + 1];
  for (const slot of slots) index.accepted(slot, 10, at(8));
  index.decided(upTo);
  index.decided(1);
  expect([index.decidedUpTo, ...slots.map((slot) => index.undecidedBallot(slot))]).toEqual([upTo, 0, 0, 10]);
});

test('removing or trimming slots from the log index affects no other slot, even at the boundaries of its 4096-slot chunks', () => {
  const index = new LogEntryIndex();
  const slots = [1, 4095, 4096, 4097, 4098, 8191, 8192];
  for (const slot of slots) index.accepted(slot, 10, at(slot));
  expect(slots.map((slot) => index.find(slot))).toEqual(slots.map(at));
  index.forget(4098);
  index.forget(100_000);
  index.trimBelow(4097);
  index.trimBelow(2);
  expect([...slots, 100_000].filter((slot) => index.find(slot) !== null)).toEqual([4097, 8191, 8192]);
  expect(index.undecidedBallot(4098)).toBe(0);
});
