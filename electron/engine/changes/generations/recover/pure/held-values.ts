/** Describes the values that a source holds by their slots and ballots, so that sources can be compared. Pure. */
import type { SalvageSurvey, SlotRange } from '../../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { SeedOrigin } from '../../../../state/store/records.ts';
import {
  clipRanges,
  type DiskPart,
  type SalvagedDisk,
  type SalvagePlan,
} from '../../data-folders/pure/salvage-plan.ts';

type Values = SeedOrigin['values'];

/** `generationId` null: the source names no generation. */
export type HeldValues = Values[number] & { readonly generationId: string | null };

/** Stands for the ballot of a value that is known as chosen. It is higher than every real ballot. */
const CHOSEN = Number.MAX_SAFE_INTEGER;

export function valuesOfSurvey({ snapshot, chosen, accepted }: SalvagedDisk['survey']): Values {
  const certain = snapshot === null ? chosen : [{ from: 1, upTo: snapshot.slot }, ...chosen];
  return [...certain.map((range) => ({ ...range, ballot: CHOSEN })), ...accepted];
}

export function valuesOfPlan({ chosenUpTo, takes }: SalvagePlan<SalvagedDisk>): Values {
  const later = [...takes].flatMap(([{ survey }, slots]) => clipRanges(valuesOfSurvey(survey), slots));
  const certain = chosenUpTo === 0 ? [] : [{ from: 1, upTo: chosenUpTo, ballot: CHOSEN }];
  return [...certain, ...clipRanges(later, [{ from: chosenUpTo + 1, upTo: Infinity }])];
}

/**
 * The slots in which `others` have no value of the same generation with at least the same ballot, ascending. By the
 * rules of Paxos, a value that was chosen is also the value of every higher ballot.
 */
export function valuesNotIn(values: readonly HeldValues[], others: readonly HeldValues[]): SlotRange[] {
  const ascending = others.toSorted((a, b) => a.from - b.from);
  const missing: SlotRange[] = [];
  for (const { generationId, ballot, upTo, ...range } of values) {
    let { from } = range;
    for (const other of ascending) {
      if (other.from > upTo || from > upTo) break;
      if (other.generationId !== generationId || other.ballot < ballot) continue;
      if (other.from > from) missing.push({ from, upTo: other.from - 1 });
      from = Math.max(from, other.upTo + 1);
    }
    if (from <= upTo) missing.push({ from, upTo });
  }
  return mergeRanges(missing);
}

/** What a host with the `held` disks needs of the plan's disks, so that it alone has every value of the plan. */
export function partsNotHeld<Disk extends SalvagedDisk & { readonly survey: Pick<SalvageSurvey, 'generationId'> }>(
  { base, takes }: Pick<SalvagePlan<Disk>, 'base' | 'takes'>,
  held: readonly Disk[],
): DiskPart<Disk>[] {
  const valuesOn = ({ survey }: Disk) =>
    valuesOfSurvey(survey).map((one) => ({ ...one, generationId: survey.generationId }));
  return [...takes].flatMap(([disk, taken]) => {
    const notHeld = (slots: readonly SlotRange[]) =>
      valuesNotIn(clipRanges(valuesOn(disk), slots), held.flatMap(valuesOn));
    const withSnapshot = disk === base && notHeld([{ from: 1, upTo: disk.survey.snapshot?.slot ?? 0 }]).length > 0;
    const slots = notHeld(taken);
    return withSnapshot || slots.length > 0 ? { disk, withSnapshot, slots } : [];
  });
}

function mergeRanges(ranges: readonly SlotRange[]): SlotRange[] {
  const result: SlotRange[] = [];
  for (const range of ranges.toSorted((a, b) => a.from - b.from)) {
    const last = result.at(-1);
    if (last === undefined || range.from > last.upTo + 1) result.push({ ...range });
    else last.upTo = Math.max(last.upTo, range.upTo);
  }
  return result;
}
