/** Executes salvaged values on a salvaged snapshot, and writes the result as a snapshot file. */
import type { SalvageBuildRequest, SalvagedSnapshot } from '../../../shared/contract/cluster/salvage.ts';
import { KeyValueMachine } from '../../../kv/machine.ts';
import { advancePastSlotZero, loadSeedMachine } from '../../../server/startup/seed-content.ts';
import { readSnapshotFile } from '../../../storage/snapshot-file.ts';
import { writeSeedSnapshot } from '../seed-file.ts';
import { readSalvagedEntries } from './entries.ts';

const NOTHING = new Uint8Array(0);

/** Throws if an input is damaged or a slot is missing. The file is durable when this resolves. */
export async function buildSalvagedSnapshotFile(order: SalvageBuildRequest): Promise<SalvagedSnapshot> {
  const machine = await firstState(order);
  await execute(machine, order);
  advancePastSlotZero(machine);
  const { revision, keyCount: keys } = machine;
  return { revision, keys, ...(await writeSeedSnapshot(machine.snapshot(), order.to)) };
}

async function firstState({ snapshot, revisionBump, purpose }: SalvageBuildRequest): Promise<KeyValueMachine> {
  if (snapshot === null) return new KeyValueMachine();
  if (revisionBump === undefined) return KeyValueMachine.restore(readSnapshotFile(snapshot));
  const machine = await loadSeedMachine(snapshot, { revisionBump, purpose });
  advancePastSlotZero(machine);
  return machine;
}

async function execute(machine: KeyValueMachine, { entries, empty, upTo }: SalvageBuildRequest): Promise<void> {
  const streams = await Promise.all(
    entries.map(wantedEntries).map(async (stream) => ({ stream, next: (await stream.next()).value })),
  );
  for (let slot = machine.appliedUpTo + 1; slot <= upTo; slot++) {
    const source = streams.find(({ next }) => next?.slot === slot);
    if (source?.next) {
      machine.apply(slot, source.next.value);
      source.next = (await source.stream.next()).value;
    } else if (empty.some((range) => range.from <= slot && slot <= range.upTo)) machine.apply(slot, NOTHING);
    else throw new Error(`the value of slot ${slot} is missing`);
  }
}

async function* wantedEntries({ path, slots }: SalvageBuildRequest['entries'][number]) {
  for await (const entry of readSalvagedEntries(path))
    if (slots.some(({ from, upTo }) => from <= entry.slot && entry.slot <= upTo)) yield entry;
}
