/** Compares what a recovery keeps, and what its account says, with what the lost generation really chose. */
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import type {
  SalvagedDisk,
  SalvagePlan,
} from '../../../electron/engine/changes/generations/data-folders/pure/salvage-plan.ts';
import { isSame, type SimulatedGeneration } from './generation.ts';
import type { GenerationNode } from './node.ts';

export interface ReadDisk extends SalvagedDisk {
  readonly node: GenerationNode;
}

/** Throws Violation. */
export function judgeAccount(plan: SalvagePlan<ReadDisk>, lost: SimulatedGeneration): void {
  const kept = new Map<number, Uint8Array | undefined>();
  for (const [{ node }, ranges] of plan.takes)
    for (const { from, upTo } of ranges)
      for (let slot = from; slot <= upTo; slot++) kept.set(slot, node.disk.entry(slot)?.value);
  for (let slot = 1; slot <= plan.chosenUpTo; slot++)
    if (!isSame(kept.get(slot), lost.chosen.get(slot)?.value))
      throw new Violation('what is called certain was chosen', `slot ${slot}`);
  for (const [slot, { ballot, value }] of lost.chosen) {
    const isOnADisk = [...plan.takes.keys()].some(({ node }) => (node.disk.entry(slot)?.ballot ?? 0) >= ballot);
    if (isOnADisk && !isSame(kept.get(slot), value))
      throw new Violation('a chosen value on a disk that was read is kept', `slot ${slot}`);
  }
  const missing = lost.acknowledged.find(({ slot, value }) => !isSame(kept.get(slot), value));
  if (plan.isComplete && missing) throw new Violation('a complete account loses nothing', `slot ${missing.slot}`);
}
