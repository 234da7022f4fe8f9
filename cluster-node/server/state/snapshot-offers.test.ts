import { expect, test } from 'vitest';
import { SnapshotOfferPolicy } from './snapshot-offers.ts';

const MIB = 2 ** 20;
const snapshot = { slot: 200_000, fileBytes: 40 * MIB };

test.for([
  { about: 'many small entries', fromSlot: 100_000, logBytes: 12 * MIB, isOffered: true },
  { about: 'a few large entries', fromSlot: 199_900, logBytes: 100 * MIB, isOffered: true },
  { about: 'large entries that made most of the state', fromSlot: 197_000, logBytes: 30 * MIB, isOffered: true },
  { about: 'a short absence', fromSlot: 180_000, logBytes: 8 * MIB, isOffered: false },
  { about: 'slots after the snapshot', fromSlot: 200_001, logBytes: 100 * MIB, isOffered: false },
])('a member that lacks entries ($about) is offered a snapshot: $isOffered', ({ fromSlot, logBytes, isOffered }) => {
  expect(new SnapshotOfferPolicy().offers({ to: 2, fromSlot, snapshot, logBytes })).toBe(isOffered);
});

test("a lagging member that asks for entries again after it was offered a snapshot is sent log entries, until it is past that snapshot's slot", () => {
  const offers = new SnapshotOfferPolicy();
  const ask = (to: number, fromSlot: number, slot: number) =>
    offers.offers({ to, fromSlot, snapshot: { ...snapshot, slot }, logBytes: 0 });
  expect([ask(2, 1, 200_000), ask(2, 1, 200_000), ask(3, 1, 200_000)]).toEqual([true, false, true]);
  expect([ask(2, 9000, 400_000), ask(2, 200_001, 400_000)]).toEqual([false, true]);
});
