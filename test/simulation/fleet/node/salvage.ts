/** `synod-node salvage` on simulated data folders, with the results of inspect/salvage/. */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { decodeBarrier } from '../../../../cluster-node/shared/contract/cluster/barrier.ts';
import { barrierInSnapshot } from '../../../../cluster-node/shared/formats/snapshot-format.ts';
import {
  decodeConfiguration,
  isConfigurationValue,
} from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { parseGenerationId } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  addSlotToRanges,
  type SalvageBuildRequest,
  type SalvageSurvey,
  FORMER_SUPERBLOCK_FILE,
  type SalvagedSnapshot,
  type SalvageSource,
  type SlotRange,
} from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { snapshotRevisionIn } from '../../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import { encodeSalvagedEntries } from '../../../../cluster-node/programs/inspect/salvage/entries.ts';
import { KeyValueMachine } from '../../../../cluster-node/kv/machine.ts';
import { toDisplayValue } from '../../../../cluster-node/server/admin/shown-value.ts';
import { prepareSeedMachine, advancePastSlotZero } from '../../../../cluster-node/server/startup/seed-content.ts';
import { readSafeInteger } from '../../../../cluster-node/storage/safe-integer.ts';
import type { Superblock } from '../../../../cluster-node/storage/superblock.ts';
import { caughtUpTimes } from './caught-up.ts';
import { jsonAt } from './data-folder.ts';
import { knownDisksIn } from './known-disks.ts';
import { LOG_FILE, LogContent } from './log-file.ts';
import { type Files, textAt } from './machine.ts';
import { encodeSnapshot, parseSnapshot, snapshotFile, snapshotsIn } from './snapshot-bytes.ts';

const ENTRY_HEADER_BYTES = 16;

function logIn(files: Files, dataDir: string): LogContent | null {
  const text = textAt(files, `${dataDir}/${LOG_FILE}`);
  return text === null ? null : new LogContent(text);
}

export function survey(files: Files, { dataDir }: SalvageSource): SalvageSurvey {
  const superblockAt = (name: string) => jsonAt(files, `${dataDir}/${name}`) as Superblock | null;
  const identity = superblockAt('superblock') ?? superblockAt(FORMER_SUPERBLOCK_FILE);
  const log = logIn(files, dataDir);
  const snapshot = snapshotsIn(files, dataDir).at(-1);
  const chosenUpTo = Math.max(log?.knownDecidedUpTo ?? 0, snapshot?.slot ?? 0);
  const generationId = identity?.clusterId ?? snapshot?.clusterId ?? null;
  const { accepted = [], faulty = [] } = log?.recover(snapshot?.slot ?? 0) ?? {};
  const found: SalvageSurvey = {
    generationId,
    nodeId: identity?.nodeId ?? null,
    snapshot: snapshot ? { slot: snapshot.slot, file: snapshotFile(snapshot.slot) } : null,
    chosenUpTo,
    chosen: [],
    accepted: [],
    damaged: [],
    isWhole: log !== null && faulty.length === 0,
    ...(identity && log && { mark: { incarnation: identity.incarnation, syncedUpTo: log.syncedUpTo } }),
    peerMarks: knownDisksIn(files, dataDir),
    differsFrom: [],
    configurations: snapshot ? [{ configuration: decodeConfiguration(snapshot.configuration), isChosen: true }] : [],
    barriers: [],
    shown: [],
    caughtUp: caughtUpTimes(files, dataDir, parseGenerationId(generationId ?? '').number),
    nowUnixMs: Date.now(),
    troubles: identity === null ? ['its superblock is lost'] : [],
  };
  for (const { slot, ballot } of faulty) addSlotToRanges(found.damaged, slot, { ballot });
  if (faulty.length > 0)
    found.troubles.push(`its log has lost ${faulty.length === 1 ? 'a value' : `${faulty.length} values`}`);
  const inSnapshot = snapshot && barrierInSnapshot(snapshot.chunks[0] as Uint8Array, snapshot.clusterId);
  if (inSnapshot) found.barriers?.push({ slot: snapshot.slot, ballot: inSnapshot });
  for (const { slot, ballot, value } of accepted) {
    const isChosen = slot <= chosenUpTo;
    if (isChosen) addSlotToRanges(found.chosen, slot, {});
    else addSlotToRanges(found.accepted, slot, { ballot });
    if (!isChosen) found.shown.push({ slot, ballot, value: toDisplayValue(value) });
    const barrier = decodeBarrier(value);
    if (barrier !== null) found.barriers?.push({ slot, ballot: barrier.ballot });
    if (isConfigurationValue(value)) found.configurations.push({ configuration: decodeConfiguration(value), isChosen });
  }
  return found;
}

/** Throws if the log lacks one of the slots. */
export function entries(files: Files, { dataDir }: SalvageSource, slots: readonly SlotRange[]): Buffer {
  const log = logIn(files, dataDir);
  return Buffer.concat([...encodeSalvagedEntries({ entry: (slot) => log?.entry(slot) ?? null }, slots)]);
}

export function snapshotRevisions(files: Files, dataDir: string): number[] {
  return snapshotsIn(files, dataDir).flatMap(({ bytes }) => snapshotRevisionIn(bytes) ?? []);
}

/** Runs on the console's computer, so the paths are real. Throws if a slot is missing. */
export async function build({
  snapshot,
  revisionBump,
  purpose,
  empty,
  upTo,
  to,
  ...order
}: SalvageBuildRequest): Promise<SalvagedSnapshot> {
  const machine =
    snapshot === null
      ? new KeyValueMachine()
      : await KeyValueMachine.restore(parseSnapshot(readFileSync(snapshot)).chunks);
  if (snapshot !== null && revisionBump !== undefined)
    advancePastSlotZero(prepareSeedMachine(machine, { revisionBump, purpose }));
  const values = new Map(
    order.entries.flatMap(({ path, slots }) =>
      [...valuesIn(readFileSync(path))].filter(([slot]) =>
        slots.some(({ from, upTo }) => from <= slot && slot <= upTo),
      ),
    ),
  );
  for (let slot = machine.appliedUpTo + 1; slot <= upTo; slot++) {
    const isEmpty = empty.some((range) => range.from <= slot && slot <= range.upTo);
    const value = values.get(slot) ?? (isEmpty ? new Uint8Array(0) : null);
    if (value === null) throw new Error(`the value of slot ${slot} is missing`);
    machine.apply(slot, value);
  }
  advancePastSlotZero(machine);
  const bytes = encodeSnapshot(machine, null);
  writeFileSync(to, bytes, { mode: 0o600 });
  const { appliedUpTo: slot, revision, keyCount: keys } = machine;
  return { slot, revision, keys, sha256: createHash('sha256').update(bytes).digest('hex'), bytes: bytes.length };
}

function* valuesIn(bytes: Buffer): Generator<[slot: number, value: Uint8Array]> {
  for (let at = 0; at < bytes.length;) {
    const end = at + ENTRY_HEADER_BYTES + bytes.readUInt32LE(at + 8);
    yield [readSafeInteger(bytes, at), bytes.subarray(at + ENTRY_HEADER_BYTES, end)];
    at = end;
  }
}
