import { describe, expect, it } from 'vitest';
import { firstConfiguration } from '../../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatSlotRanges, parseSlotRanges } from '../../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { disksWithinPlan, planSalvage, type SalvagedDisk } from './salvage-plan.ts';

const configurationOf = (slots: readonly number[], configId = 1) => ({
  ...firstConfiguration(
    slots.map((memberSlot) => {
      const ports = { peerPort: 2380, clientPort: 2379 };
      return { memberSlot, nodeId: `n-0000000${memberSlot}`, name: `node-${memberSlot}`, address: 'db', ...ports };
    }),
  ),
  configId,
});

/** `chosen` as "1..5,7..9". */
function disk(memberSlot: number, chosen: string, more: Partial<SalvagedDisk['survey']> = {}): SalvagedDisk {
  const ranges = parseSlotRanges(chosen);
  const chosenUpTo = ranges.at(-1)?.upTo ?? more.snapshot?.slot ?? 0;
  const usual = { snapshot: null, accepted: [], damaged: [], configurations: [], isWhole: true };
  return { memberSlot, survey: { ...usual, chosenUpTo, chosen: ranges, ...more } };
}

const one = (slot: number, ballot: number) => ({ from: slot, upTo: slot, ballot });

function plan(...disks: SalvagedDisk[]) {
  const { base, takes, empty, ...figures } = planSalvage(disks, configurationOf([1, 2, 3]));
  return {
    ...figures,
    base: base?.memberSlot,
    takes: [...takes.values()].map(formatSlotRanges),
    empty: formatSlotRanges(empty),
  };
}

describe('the Paxos log that a disaster recovery merges from the disks of several nodes', () => {
  it('begins with the newest snapshot, and fills the gaps of one disk from another', () => {
    const damaged = disk(1, '11..14,16..20', { snapshot: { slot: 10, file: '' }, isWhole: false });
    expect(plan(damaged, disk(2, '1..17'))).toMatchObject({
      base: 1,
      takes: ['11..14,16..20', '15..15'],
      chosenUpTo: 20,
      upTo: 20,
      isComplete: false,
    });
  });

  it('counts as containing all values of its disks only if no gap ends it early', () => {
    const within = (...disks: SalvagedDisk[]) => disksWithinPlan(disks, planSalvage(disks, configurationOf([1, 2, 3])));
    expect(within(disk(1, '1..3,5..9'), disk(2, '1..4'))).toHaveLength(2);
    expect(within(disk(1, '1..3,5..9'), disk(2, '1..2'))).toEqual([]);
  });

  it('keeps accepted values by the highest ballot, with no-ops in the gaps', () => {
    const first = disk(1, '1..2', { accepted: [one(3, 5), one(4, 9), one(7, 9)] });
    const second = disk(2, '1..1', { accepted: [one(2, 1), one(3, 7), one(4, 7)] });
    const expected = { takes: ['1..2,4..4,7..7', '3..3'], empty: '5..6', chosenUpTo: 2, upTo: 7, isComplete: true };
    expect(plan(first, second)).toMatchObject(expected);
  });

  it("leaves out a deposed leader's accepted entries that come after a newer leader's takeover marker on any disk", () => {
    const deposed = disk(1, '1..2', { accepted: [{ from: 3, upTo: 9, ballot: 5 }] });
    const barriers = [{ slot: 4, ballot: 7 }];
    const next = disk(2, '1..2', { accepted: [one(4, 7), one(6, 7)], barriers });
    expect(plan(deposed, next)).toMatchObject({ takes: ['1..3', '4..4,6..6'], empty: '5..5', upTo: 6 });
    const caughtUp = disk(1, '1..5', { accepted: [{ from: 6, upTo: 9, ballot: 5 }], barriers });
    expect(plan(caughtUp)).toMatchObject({ takes: ['1..5'], empty: '', upTo: 5 });
  });

  it('ends before a chosen slot whose value no disk has', () => {
    const damaged = disk(1, '1..4,6..9', { accepted: [one(10, 9)], damaged: [one(5, 9)], isWhole: false });
    expect(plan(damaged)).toMatchObject({ takes: ['1..4'], chosenUpTo: 4, upTo: 4, knownUpTo: 9 });
    expect(plan(damaged, disk(2, '1..4', { accepted: [one(5, 8)] })).upTo).toBe(4);
    expect(plan(damaged, disk(2, '1..4', { accepted: [one(5, 9)] }))).toMatchObject({ chosenUpTo: 4, upTo: 10 });
  });

  it('is empty if the surviving entries do not connect to any snapshot', () => {
    expect(plan(disk(1, '50..60'))).toMatchObject({ upTo: 0, knownUpTo: 60 });
  });

  it('is complete only with the disks of a quorum of the newest configuration, and of any proposed one', () => {
    const knowing = (slots: number[], isChosen: boolean) =>
      disk(1, '1..5', { configurations: [{ configuration: configurationOf(slots, 2), isChosen }] });
    const second = disk(2, '1..3');
    expect(plan(disk(1, '1..5')).isComplete).toBe(false);
    expect(plan(knowing([1, 2, 3, 4], true), second).isComplete).toBe(false);
    expect(plan(knowing([1, 2, 3, 4], false), second).isComplete).toBe(false);
    expect(plan(knowing([1], true)).isComplete).toBe(true);
    expect(plan(knowing([1], false)).isComplete).toBe(false);
  });
});

it.each([
  ['the disk that its peer knows', 'b', 20, true],
  ['a disk that was set up again', 'c', 20, false],
  ['an older copy', 'b', 19, false],
])('a recovered log is complete only if no disk was wiped or rewound: %s', (_, incarnation, syncedUpTo, isComplete) => {
  const witness = disk(1, '1..5', { peerMarks: { 2: { incarnation: 'b', syncedUpTo: 20 } } });
  expect(plan(witness, disk(2, '1..3', { mark: { incarnation, syncedUpTo } })).isComplete).toBe(isComplete);
});

describe('a disaster recovery from nodes whose Paxos logs are known to have diverged', () => {
  const odd = disk(1, '1..9', { differsAt: 4 });
  const unusedIn = ({ unused }: Pick<ReturnType<typeof plan>, 'unused'>) =>
    unused.map((one) => `${one.disk.memberSlot} ${one.why}`);

  it('merges them without the log that differs from the majority, and never reports the result as complete', () => {
    const made = plan(odd, disk(2, '1..5'), disk(3, '1..5'));
    expect(made).toMatchObject({ takes: ['1..5', ''], upTo: 5, isComplete: false });
    expect(unusedIn(made)).toEqual(['1 odd']);
  });

  it('uses the log that differs from the majority only if no other disk has usable data', () => {
    expect(plan(odd, disk(2, '8..12'))).toMatchObject({ takes: ['1..9'], upTo: 9, isComplete: false });
    const seed = disk(0, '', { snapshot: { slot: 2, file: '' } });
    expect(planSalvage([odd, seed], configurationOf([1, 2, 3]), { seedSlot: 2 }).upTo).toBe(9);
  });

  it('does not choose between two logs if neither has a majority, until the operator excludes one of them', () => {
    const sides = [disk(1, '1..9'), disk(2, '1..5', { differsFrom: [1] })];
    const without = (...slots: number[]) => planSalvage(sides, configurationOf([1, 2, 3]), { without: slots });
    expect([unusedIn(without()), unusedIn(without(1, 2))]).toEqual([['2 undecided'], ['2 undecided']]);
    expect([unusedIn(without(1)), without(1).upTo, without(1).isComplete]).toEqual([['1 leftOut'], 5, false]);
  });
});
