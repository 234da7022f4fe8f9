/** Small histories of a cluster with their true values, and what a recovery's survey would say of each disk. */
import { addSlotToRanges, type SlotRange } from '../../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { RecoverySource } from './decision.ts';

/** A write's name is unique among all slots and generations. */
export type Value = `write ${string}` | 'barrier' | 'no-op';

/** `value` null: the record is damaged. */
interface Entry {
  readonly slot: number;
  readonly ballot: number;
  readonly value: Value | null;
}

export interface Contents {
  readonly name: string;
  readonly memberSlot: number;
  readonly generationId: string;
  /** The values from slot 1 on. null: there is no snapshot, or it is damaged. */
  readonly snapshot: readonly Value[] | null;
  readonly entries: readonly Entry[];
  readonly chosenUpTo: number;
  readonly isDamaged?: boolean;
}

export type TrueSource = Contents & RecoverySource;

/** The disks of the first generation that a recovery may read, and the log that was really chosen. */
interface History {
  readonly disks: readonly TrueSource[];
  readonly chosen: readonly Value[];
}

export interface HistoryBounds {
  readonly slots: number;
  /** How many of the three nodes are not lost for good. */
  readonly nodes: number;
  /** A second leader may depose the first. */
  readonly deposed?: true;
  /** One record or snapshot may be damaged. */
  readonly damage?: true;
  /** A node may have replaced its chosen records with a snapshot. */
  readonly snapshots?: true;
}

export const FIRST_GENERATION = 'c-00000000';
const SECOND_BALLOT = 2;

export const upTo = (last: number) => Array.from({ length: last + 1 }, (_, at) => at);

/** Every list that has one item of each of the given lists. */
export function combinations<Item>(lists: readonly (readonly Item[])[]): Item[][] {
  return lists.reduce<Item[][]>((all, list) => all.flatMap((some) => list.map((item) => [...some, item])), [[]]);
}

export function surveyed(contents: Contents): TrueSource {
  const { generationId, snapshot, entries, chosenUpTo } = contents;
  const chosen: SlotRange[] = [];
  const accepted: (SlotRange & { ballot: number })[] = [];
  const damaged: typeof accepted = [];
  for (const { slot, ballot, value } of entries) {
    if (value === null) addSlotToRanges(damaged, slot, { ballot });
    else if (slot > chosenUpTo) addSlotToRanges(accepted, slot, { ballot });
    else addSlotToRanges(chosen, slot, {});
  }
  const barriers = [
    ...(snapshot?.includes('barrier') && generationId === FIRST_GENERATION ? [snapshot.length] : []),
    ...entries.filter(({ value }) => value === 'barrier').map(({ slot }) => slot),
  ].map((slot) => ({ slot, ballot: SECOND_BALLOT }));
  const log = { chosenUpTo, chosen, accepted, damaged, barriers, isWhole: damaged.length === 0, configurations: [] };
  const survey = { ...log, generationId, snapshot: snapshot && { slot: snapshot.length, file: '' } };
  return { ...contents, survey };
}

export function historiesWithin(bounds: HistoryBounds): History[] {
  // The nodes are interchangeable. Of the runs that leave the same logs, the one that chose most has most to lose.
  const byLogs = new Map<string, PaxosRun>();
  for (const { logs: all, chosen } of paxosRuns(bounds)) {
    const logs = all.slice(0, bounds.nodes);
    const key = logs
      .map((log) => log.map(({ ballot, value }) => `${ballot}${value}`).join())
      .toSorted()
      .join('|');
    if (chosen.length > (byLogs.get(key)?.chosen.length ?? -1)) byLogs.set(key, { logs, chosen });
  }
  return [...byLogs.values()].flatMap(({ logs, chosen }) =>
    combinations(logs.map((log, at) => diskStates(log, { ...bounds, chosen, node: at + 1 }).map(surveyed)))
      .filter((disks) => disks.filter(({ isDamaged }) => isDamaged).length <= 1)
      .map((disks) => ({ disks, chosen })),
  );
}

interface PaxosRun {
  readonly logs: readonly Entry[][];
  readonly chosen: readonly Value[];
}

/**
 * Each of three nodes accepts a prefix of the first leader's writes, and then a prefix of the second leader's proposals:
 * the writes that two nodes have reported, a barrier, and new writes once the barrier is chosen.
 */
function* paxosRuns({ slots, deposed }: HistoryBounds): Generator<PaxosRun> {
  const prefixes = combinations([upTo(slots), upTo(slots), upTo(slots)]);
  const onMajority = (lengths: readonly number[]) => lengths.toSorted((a, b) => a - b)[1] ?? 0;
  const writes = (leader: string) => upTo(slots - 1).map((at): Value => `write ${leader}${at + 1}`);
  const entriesOf = (values: readonly Value[], ballot: number, length = 0) =>
    values.slice(0, length).map((value, at) => ({ slot: at + 1, ballot, value }));
  for (const first of prefixes) {
    const logs = first.map((length) => entriesOf(writes('a'), 1, length));
    yield { logs, chosen: writes('a').slice(0, onMajority(first)) };
    if (!deposed) continue;
    for (const recovered of new Set([onMajority(first), Math.max(...first)])) {
      const proposals: Value[] = [...writes('a').slice(0, recovered), 'barrier', ...writes('b').slice(recovered + 1)];
      for (const second of prefixes) {
        if (Math.max(...second) > recovered + 1 && onMajority(second) <= recovered) continue;
        yield {
          logs: logs.map((log, at) => [...entriesOf(proposals, SECOND_BALLOT, second[at]), ...log.slice(second[at])]),
          chosen: proposals.slice(0, Math.max(onMajority(first), onMajority(second))),
        };
      }
    }
  }
}

function diskStates(
  log: readonly Entry[],
  { chosen, node, damage, snapshots }: HistoryBounds & { chosen: readonly Value[]; node: number },
): Contents[] {
  const disk = { name: `node ${node}`, memberSlot: node, generationId: FIRST_GENERATION };
  const intact = upTo(chosen.length)
    .filter((known) => chosen.slice(0, known).every((value, at) => log[at]?.value === value))
    .flatMap((chosenUpTo): Contents[] => [
      { ...disk, chosenUpTo, snapshot: null, entries: log },
      ...(snapshots && chosenUpTo > 0
        ? [{ ...disk, chosenUpTo, snapshot: chosen.slice(0, chosenUpTo), entries: log.slice(chosenUpTo) }]
        : []),
    ]);
  return damage ? intact.flatMap((one) => [one, ...withDamage(one)]) : intact;
}

/** The disk with each of its records damaged in turn, and without its snapshot. */
export function withDamage(disk: Contents): Contents[] {
  const lostRecords = disk.entries.map((lost) => ({
    ...disk,
    isDamaged: true,
    entries: disk.entries.map((entry) => (entry === lost ? { ...entry, value: null } : entry)),
  }));
  return disk.snapshot === null ? lostRecords : [...lostRecords, { ...disk, isDamaged: true, snapshot: null }];
}
