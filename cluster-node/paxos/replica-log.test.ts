import { describe, expect, it } from 'vitest';
import {
  entries,
  entry,
  HIGH,
  LoneCore,
  LOW,
  MID,
  range,
  slotsOf,
} from '../programs/simulator/under-test/lone-core.ts';
import { ReplicaLog } from './replica-log.ts';

const EMPTY = { promised: HIGH, decidedUpTo: 0, accepted: [], faulty: [] };
const slotsIn = (log: ReplicaLog) => slotsOf(log.page({ fromSlot: 1, upToSlot: 99, maxBytes: Infinity }));

describe("the in-memory part of a node's Paxos log", () => {
  it('starts after the decided slot', () => {
    expect(new ReplicaLog({ ...EMPTY, decidedUpTo: 2 })).toMatchObject({
      appliedUpTo: 2,
      acceptedUpTo: 2,
      startSlot: 3,
    });
    expect(slotsIn(new ReplicaLog({ ...EMPTY, decidedUpTo: 2, accepted: entries(1, 4, LOW) }))).toEqual([3, 4]);
  });

  it('counts a slot that was damaged on disk as lost, unless it is decided or has a copy from at least the same ballot', () => {
    const faulty = [{ slot: 5, ballot: null }, ...range(1, 4).map((slot) => ({ slot, ballot: MID }))];
    const log = new ReplicaLog({ ...EMPTY, decidedUpTo: 1, accepted: [entry(2, LOW), entry(3, MID)], faulty });
    expect(log.faulty()).toEqual([
      { slot: 2, ballot: MID },
      { slot: 4, ballot: MID },
      { slot: 5, ballot: HIGH },
    ]);
    expect(range(1, 6).filter((slot) => log.isLost(slot))).toEqual([2, 4, 5]);
    log.decide(2);
    log.put(entry(5, HIGH));
    expect(slotsOf(log.faulty())).toEqual([4]);
  });

  it('tracks the highest slot and the total size of the undecided entries', () => {
    const log = new ReplicaLog(null);
    for (const one of [entry(3, LOW, 'abc'), entry(1, LOW, 'a'), entry(1, MID, 'abcde')]) log.put(one);
    expect(log).toMatchObject({ acceptedUpTo: 3, undecidedBytes: 8 });
    log.decide(1);
    expect(log).toMatchObject({ acceptedUpTo: 3, undecidedBytes: 3 });
  });

  it('keeps the accepted entries and the list of damaged slots above an installed snapshot', () => {
    const faulty = range(2, 4).map((slot) => ({ slot, ballot: MID }));
    const log = new ReplicaLog({ ...EMPTY, accepted: entries(1, 5, LOW), faulty });
    log.decide(1);
    log.skipTo(3, null);
    expect([slotsIn(log), slotsOf(log.faulty())]).toEqual([[4, 5], [4]]);
    expect(log).toMatchObject({ decidedUpTo: 3, appliedUpTo: 3, startSlot: 4, acceptedUpTo: 5, undecidedBytes: 4 });
    log.skipTo(9, null);
    expect(log.acceptedUpTo).toBe(9);
  });

  it.for([
    [1, [2]],
    [67, [2]],
    [68, [2, 4]],
    [110, [2, 4]],
    [999, [2, 4, 5, 6]],
  ] as const)('fills a message of %i bytes with entries, without leaving one out', ([maxBytes, slots]) => {
    const accepted = [...entries(1, 2, LOW), entry(4, LOW), entry(5, LOW, 'x'.repeat(50)), ...entries(6, 7, LOW)];
    expect(slotsOf(new ReplicaLog({ ...EMPTY, accepted }).page({ fromSlot: 2, upToSlot: 6, maxBytes }))).toEqual(slots);
  });

  it('evicts only entries that are applied and beyond the number of recent entries that it keeps', () => {
    const log = new ReplicaLog({ ...EMPTY, accepted: entries(1, 6, LOW) }, { memorySlots: 2 });
    for (const slot of range(1, 5)) log.decide(slot);
    log.applied(1);
    expect(slotsIn(log)).toEqual(range(2, 6));
    log.applied(5);
    log.applied(3);
    expect([slotsIn(log), log.startSlot, log.appliedUpTo]).toEqual([[4, 5, 6], 4, 5]);
  });

  it('keeps 16 MiB of entries, and more only while they are not applied', () => {
    const value = new Uint8Array(8 * 1024 * 1024);
    const log = new ReplicaLog({ ...EMPTY, accepted: entries(1, 6, LOW).map((one) => ({ ...one, value })) });
    log.skipTo(1, null);
    for (const slot of range(2, 6)) log.decide(slot);
    log.applied(2);
    expect(slotsIn(log)).toEqual(range(3, 6));
    log.applied(6);
    expect(slotsIn(log)).toEqual([5, 6]);
  });

  it('returns all entries above a snapshot for a new log file, or none while a damaged slot is unrepaired', () => {
    const node = new LoneCore({ accepted: entries(1, 3, LOW), faulty: [{ slot: 4, ballot: LOW }] });
    expect(node.core.acceptedAbove(1)).toBeNull();
    node.accept(LOW, [entry(4, LOW)], 2);
    expect(node.core.acceptedAbove(1)).toEqual(entries(2, 4, LOW));
  });
});
