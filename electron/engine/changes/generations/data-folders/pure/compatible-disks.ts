/** Selects the disks that may be combined. Combining divergent logs would produce a state that never existed. Pure. */
import type { SalvageSurvey } from '../../../../../../cluster-node/shared/contract/cluster/salvage.ts';

interface Compared {
  readonly memberSlot: number;
  readonly survey: Pick<SalvageSurvey, 'chosenUpTo' | 'differsAt' | 'differsFrom'>;
}

export interface UnusedDisk<Disk> {
  readonly disk: Disk;
  /**
   * - `odd`: its log differs from the majority's.
   * - `noData`: it gives nothing by itself, so an odd one is used.
   * - `leftOut`: it differs from another one, and the operator has chosen that.
   * - `undecided`: likewise, but nobody has chosen. Such a plan must not be carried out.
   */
  readonly why: 'odd' | 'noData' | 'leftOut' | 'undecided';
}

export interface DiskCompatibilityOptions<Disk> {
  /** Whether these disks hold more data than the generation began with. */
  readonly haveData: (disks: readonly Disk[]) => boolean;
  /** Member slots whose disks are excluded if logs diverge and no version has a majority. */
  readonly without: readonly number[];
}

export function incompatibleDisks<Disk extends Compared>(
  disks: readonly Disk[],
  { haveData, without }: DiskCompatibilityOptions<Disk>,
): UnusedDisk<Disk>[] {
  const good = disks.filter((disk) => !hasDivergedLog(disk));
  const isOddNeeded = good.length < disks.length && haveData(disks.filter(hasDivergedLog)) && !haveData(good);
  // The fragments on the other disks cannot be combined with a divergent log either.
  const out = isOddNeeded ? good : disks.filter(hasDivergedLog);
  const unused = out.map((disk): UnusedDisk<Disk> => ({ disk, why: isOddNeeded ? 'noData' : 'odd' }));
  const rank = (disk: Disk) => Number(without.includes(disk.memberSlot));
  const inOrder = disks
    .filter((disk) => hasDivergedLog(disk) === isOddNeeded)
    .toSorted((a, b) => rank(a) - rank(b) || b.survey.chosenUpTo - a.survey.chosenUpTo);
  const used: Disk[] = [];
  for (const disk of inOrder) {
    const rivals = used.filter((other) => logsDiffer(disk, other));
    const yields = without.includes(disk.memberSlot) && rivals.some((one) => !without.includes(one.memberSlot));
    if (rivals.length === 0) used.push(disk);
    else unused.push({ disk, why: yields ? 'leftOut' : 'undecided' });
  }
  return unused;
}

export function hasDivergedLog({ survey }: Compared): boolean {
  return survey.differsAt !== undefined;
}

/** One node's report is enough, because the other node may have exited before it detected the divergence. */
export function logsDiffer(one: Compared, other: Compared): boolean {
  const names = (a: Compared, b: Compared) => a.survey.differsFrom?.includes(b.memberSlot) === true;
  return names(one, other) || names(other, one);
}

export function describeUnusedDisk(why: UnusedDisk<unknown>['why']): string {
  if (why === 'odd') return "its log differs from the majority's";
  if (why === 'noData') return "it provides no data, and the remaining log differs from the majority's";
  return "its log differs from another node's";
}
