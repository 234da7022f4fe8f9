/** Says what a data folder can contribute to a recovery. Only reads, so the node may be running. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { recorderTimestampNow } from '../../../monitoring/recorder/format.ts';
import {
  type FlightRecordLine,
  FlightRecordFiles,
  parseSampleLine,
} from '../../../monitoring/recorder/record-files.ts';
import { toDisplayValue } from '../../../server/admin/shown-value.ts';
import { LogComparisonFiles } from '../../../server/state/log-notes.ts';
import { readQuarantine } from '../../../server/state/quarantine.ts';
import type { Ballot, Slot } from '../../../shared/contract/cluster/ballot.ts';
import { decodeBarrier } from '../../../shared/contract/cluster/barrier.ts';
import { decodeConfiguration, isConfigurationValue } from '../../../shared/contract/cluster/configuration.ts';
import { parseGenerationId } from '../../../shared/contract/cluster/generation.ts';
import { addSlotToRanges, type SalvageSurvey, type SalvageSource } from '../../../shared/contract/cluster/salvage.ts';
import { PEER_DISKS_FILE } from '../../../shared/contract/host/host-layout.ts';
import { barrierInSnapshot } from '../../../shared/formats/snapshot-format.ts';
import { DataDamagedError } from '../../../storage/errors.ts';
import { LATEST_PEER_DISKS_FILE, parsePeerDisks, withLatestPeerDisks } from '../../../storage/notes.ts';
import { readSnapshotFile, type SnapshotInfo, verifySnapshotFile } from '../../../storage/snapshot-file.ts';
import { snapshotSlotOf } from '../../../storage/snapshot-store.ts';
import { isDataLossError, listFileNames, openSalvagedLog, type SalvagedLog } from './salvaged-log.ts';

const MAX_SHOWN = 50;
/** Maximum number of caught-up times per track. Older times are needed to date a log that ends early. */
const MAX_TIMES = 600;

export async function surveyDisk(source: SalvageSource): Promise<SalvageSurvey> {
  const salvaged = openSalvagedLog(source);
  const { identity, log, troubles } = salvaged;
  const snapshot = await newestSnapshot(source.dataDir, { generationId: identity?.clusterId, troubles });
  const chosenUpTo = Math.max(log?.knownDecidedUpTo ?? 0, snapshot?.slot ?? 0);
  const damaged: SalvageSurvey['damaged'] = [];
  const faulty = log?.faulty.filter(({ slot }) => slot > (snapshot?.slot ?? 0)) ?? [];
  for (const { slot, ballot } of faulty) addSlotToRanges(damaged, slot, { ballot });
  if (faulty.length > 0)
    troubles.push(`its log has lost ${faulty.length === 1 ? 'a value' : `${faulty.length} values`}`);
  const generationId = identity?.clusterId ?? snapshot?.clusterId ?? null;
  return {
    generationId,
    nodeId: identity?.nodeId ?? null,
    snapshot: snapshot && { slot: snapshot.slot, file: snapshot.file, bytes: snapshot.fileBytes },
    chosenUpTo,
    ...valuesIn(salvaged, { snapshot, chosenUpTo }),
    damaged,
    isWhole: log !== null && log.amnesia === null && faulty.length === 0,
    ...(identity && log && { mark: { incarnation: identity.incarnation, syncedUpTo: log.position.nextNumber - 1 } }),
    peerMarks: await peerMarksIn(source.dataDir).catch(() => ({})),
    ...(await differencesIn(source.dataDir)),
    caughtUp: await caughtUpTimes(source.dataDir, parseGenerationId(generationId ?? '').number),
    nowUnixMs: Date.now(),
    troubles,
  };
}

async function peerMarksIn(dataDir: string): Promise<SalvageSurvey['peerMarks']> {
  const read = (name: string) => readFile(join(dataDir, name), 'utf8');
  return withLatestPeerDisks(
    parsePeerDisks(await read(PEER_DISKS_FILE)),
    await read(LATEST_PEER_DISKS_FILE).catch(() => ''),
  );
}

async function differencesIn(dataDir: string): Promise<Pick<SalvageSurvey, 'differsAt' | 'differsFrom'>> {
  const notes = new LogComparisonFiles(dataDir, { warn: () => undefined });
  const differsAt = await notes.readOddAt();
  return { ...(differsAt !== null && { differsAt }), differsFrom: [...(await notes.readDiffering()).keys()] };
}

type Values = Pick<SalvageSurvey, 'chosen' | 'accepted' | 'configurations' | 'shown'> & {
  barriers: { slot: Slot; ballot: Ballot }[];
};
type Snapshot = SnapshotInfo & { readonly file: string; readonly barrier: Ballot | null };

function valuesIn(salvaged: SalvagedLog, known: { snapshot: Snapshot | null; chosenUpTo: number }): Values {
  const { log } = salvaged;
  const { snapshot, chosenUpTo } = known;
  const first = snapshot && { configuration: decodeConfiguration(snapshot.configuration), isChosen: true };
  const values: Values = { chosen: [], accepted: [], configurations: first ? [first] : [], barriers: [], shown: [] };
  if (snapshot?.barrier) values.barriers.push({ slot: snapshot.slot, ballot: snapshot.barrier });
  if (log === null) return values;
  for (let slot = Math.max(log.index.firstSlot, (snapshot?.slot ?? 0) + 1); slot <= log.position.acceptedUpTo; slot++) {
    const entry = salvaged.entry(slot);
    if (entry === null) continue;
    const { ballot, value } = entry;
    const isChosen = slot <= chosenUpTo;
    if (isChosen) addSlotToRanges(values.chosen, slot, {});
    else addSlotToRanges(values.accepted, slot, { ballot });
    if (!isChosen && values.shown.length < MAX_SHOWN) values.shown.push({ slot, ballot, value: toDisplayValue(value) });
    const barrier = decodeBarrier(value);
    if (barrier !== null) values.barriers.push({ slot, ballot: barrier.ballot });
    if (isConfigurationValue(value))
      values.configurations.push({ configuration: decodeConfiguration(value), isChosen });
  }
  return values;
}

async function newestSnapshot(
  dataDir: string,
  { generationId, troubles }: { generationId: string | undefined; troubles: string[] },
): Promise<Snapshot | null> {
  const quarantine = await readQuarantine(dataDir).catch((error: unknown) =>
    isDataLossError(error) ? null : Promise.reject(error),
  );
  const trustedUpTo = quarantine === null || quarantine.isOver ? Number.POSITIVE_INFINITY : quarantine.trustedUpTo;
  for (const name of listFileNames(join(dataDir, 'snapshots')).sort().reverse()) {
    const slot = snapshotSlotOf(name);
    if (slot === null) continue;
    const file = `snapshots/${name}`;
    if (slot > trustedUpTo) {
      troubles.push(`${file} differed from the other nodes' state`);
      continue;
    }
    const info = await verifySnapshotFile(join(dataDir, file)).catch((error: unknown) =>
      error instanceof DataDamagedError || isDataLossError(error) ? null : Promise.reject(error),
    );
    if (info?.slot === slot && info.clusterId === (generationId ?? info.clusterId))
      return { ...info, file, barrier: await barrierOf(join(dataDir, file), info.clusterId) };
    troubles.push(`${file} is damaged`);
  }
  return null;
}

async function barrierOf(snapshotPath: string, generationId: string): Promise<Ballot | null> {
  for await (const firstChunk of readSnapshotFile(snapshotPath)) return barrierInSnapshot(firstChunk, generationId);
  return null;
}

type Times = SalvageSurvey['caughtUp'];

/**
 * Reads from a flight record the times at which its node had every acknowledged write (server/clients/caught-up.ts).
 * Following a leader does not count.
 */
export async function caughtUpTimes(dataDir: string, generation: number, now = recorderTimestampNow()): Promise<Times> {
  const tracks = ['seconds', 'tens'] as const;
  const lines = await Promise.all(
    tracks.map((track) => new FlightRecordFiles(dataDir, { now }).linesAfter(track, 0).catch(() => [])),
  );
  return lines.flatMap((track) => newestIn(track, generation)).sort((a, b) => b.atUnixMs - a.atUnixMs);
}

function newestIn(lines: readonly FlightRecordLine[], generation: number): Times {
  const found: Times = [];
  for (const line of lines.toReversed()) {
    const sample = parseSampleLine(line);
    if (sample?.generation !== generation || sample.caughtUpAtUnixMs === null) continue;
    const { caughtUpAtUnixMs, decidedUpTo } = sample;
    if (decidedUpTo === null || decidedUpTo === found.at(-1)?.decidedUpTo) continue;
    // Either the clock or the uptime may have been wrong, so use the earlier time: reporting too early a time is safe.
    const aheadMs = Math.max(0, line.stamp.unixMs - line.atUnixMs);
    if (found.push({ atUnixMs: caughtUpAtUnixMs - aheadMs, decidedUpTo }) === MAX_TIMES) break;
  }
  return found;
}
