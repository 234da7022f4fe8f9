/**
 * Opens a data folder in the order of the real start (start-node.ts), with the same refusals: superseded data, another
 * generation's or node's, an emptied folder, a missing seed.
 */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import {
  type Configuration,
  decodeConfiguration,
  firstConfiguration,
} from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { generationIdOf, seedReadingOf } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  type MemberAddress,
  membersInConfig,
  type NodeConfig,
  nodeConfigSchema,
} from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { SUPERSEDED_MARKER_FILE } from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { KeyValueMachine } from '../../../../cluster-node/kv/machine.ts';
import type { RecoveredPaxosState } from '../../../../cluster-node/paxos/interface.ts';
import { ConfigError } from '../../../../cluster-node/server/startup/load-config.ts';
import { assertSeedApplied } from '../../../../cluster-node/server/startup/seed.ts';
import { prepareSeedMachine, advancePastSlotZero } from '../../../../cluster-node/server/startup/seed-content.ts';
import { configurationAfter } from '../../../../cluster-node/server/members/membership.ts';
import type { ReplicatedState } from '../../../../cluster-node/server/state/snapshots.ts';
import { type FirstStartRecord, checkFirstStartRecord } from '../../../../cluster-node/storage/first-start.ts';
import { DataDamagedError } from '../../../../cluster-node/storage/errors.ts';
import { SYNC_MARK_FILE } from '../../../../cluster-node/storage/log/commands.ts';
import {
  checkSuperblockIdentity,
  STORAGE_FORMAT,
  type Superblock,
} from '../../../../cluster-node/storage/superblock.ts';
import { checkSupersededMarker } from '../../../../cluster-node/storage/superseded.ts';
import { LOG_FILE, LogContent } from './log-file.ts';
import { bytesAt, type Files, textAt } from './machine.ts';
import { encodeSnapshot, parseSnapshot, type Snapshot, snapshotFile, snapshotsIn } from './snapshot-bytes.ts';

/** A node as its configuration file describes it. */
export interface Installed {
  readonly files: Files;
  readonly config: NodeConfig;
  readonly self: MemberAddress;
  readonly generationId: string;
  readonly dataDir: string;
  readonly firstStartPath: string;
  /** Resolves a path of the configuration. */
  readonly at: (path: string) => string;
}

export interface Recovered extends ReplicatedState {
  readonly superblock: Superblock;
  readonly log: LogContent;
  readonly snapshot: Snapshot | null;
  readonly configurationFrom: number;
  readonly core: RecoveredPaxosState;
}

/** Throws ConfigError. */
export function readInstalled(files: Files, configPath: string): Installed {
  const config = nodeConfigSchema.safeParse(jsonAt(files, configPath)).data;
  if (config === undefined) throw new ConfigError(`${configPath} is not a valid node configuration`);
  const folder = posix.dirname(configPath);
  const at = (path: string) => (path.startsWith('/') ? path : `${folder}/${path}`);
  const self = membersInConfig(config).find(({ nodeId }) => nodeId === config.nodeId) as MemberAddress;
  const paths = { at, dataDir: at(config.dataDir), firstStartPath: at(config.birthFile) };
  return { files, config, self, generationId: generationIdOf(config), ...paths };
}

/** null: the file is missing or no JSON. */
export function jsonAt(files: Files, path: string): unknown {
  const text = textAt(files, path);
  try {
    return text === null ? null : JSON.parse(text);
  } catch {
    return null;
  }
}

/** Throws SupersededError, DataMismatchError or DataDamagedError. */
export async function openDataFolder(node: Installed, random: Random): Promise<Recovered> {
  const { files, config, dataDir } = node;
  checkSupersededMarker(textAt(files, `${dataDir}/${SUPERSEDED_MARKER_FILE}`), node.generationId);
  const superblock = openIdentity(node, random);
  const text = textAt(files, `${dataDir}/${LOG_FILE}`);
  if (text === null) throw new DataDamagedError(`${dataDir} has lost its log`);
  const log = new LogContent(text);
  await plantSeed(node, log);
  const snapshot = snapshotsIn(files, dataDir).at(-1) ?? null;
  const state = replay(await stateOf(snapshot, config), log);
  assertSeedApplied(config.seed ? { ...config.seed, path: config.seed.file } : null, state.machine.appliedUpTo);
  return { ...state, superblock, log, snapshot, core: log.recover(state.machine.appliedUpTo) };
}

export async function stateOf(snapshot: Snapshot | null, config: NodeConfig): Promise<ReplicatedState> {
  const rule = config.snapshotRule ?? undefined;
  if (snapshot === null)
    return { machine: new KeyValueMachine(rule), configuration: firstConfiguration(config.members) };
  const machine = await KeyValueMachine.restore(snapshot.chunks, rule);
  return { machine, configuration: decodeConfiguration(snapshot.configuration) };
}

function openIdentity({ files, self, dataDir, firstStartPath, generationId }: Installed, random: Random): Superblock {
  const path = `${dataDir}/superblock`;
  const identity = { clusterId: generationId, nodeId: self.nodeId, memberSlot: self.memberSlot };
  let superblock = jsonAt(files, path) as Superblock | null;
  if (superblock !== null) checkSuperblockIdentity(path, superblock, identity);
  const birth = jsonAt(files, firstStartPath) as FirstStartRecord | null;
  if (birth !== null) checkFirstStartRecord(birth, dataDir, superblock);
  if (superblock === null) {
    if (textAt(files, `${dataDir}/${LOG_FILE}`))
      throw new DataDamagedError(`${dataDir} has a log with records but no superblock`);
    const incarnation = random
      .integer(0, 2 ** 32 - 1)
      .toString(16)
      .padStart(16, '0');
    superblock = { formatVersion: STORAGE_FORMAT, ...identity, incarnation, createdAtUnixMs: Date.now() };
    files.write(`${dataDir}/${LOG_FILE}`, '');
    files.write(`${dataDir}/${SYNC_MARK_FILE}`, '');
    files.write(path, JSON.stringify(superblock));
  }
  const { nodeId, incarnation, createdAtUnixMs: bornAtUnixMs } = superblock;
  if (birth === null) files.write(firstStartPath, `${JSON.stringify({ nodeId, incarnation, bornAtUnixMs })}\n`);
  return superblock;
}

async function plantSeed({ files, config, dataDir, generationId, at }: Installed, log: LogContent): Promise<void> {
  const { seed } = config;
  if (seed === undefined) return;
  const path = at(seed.file);
  if (log.acceptedUpTo === 0 && snapshotsIn(files, dataDir).length === 0) {
    const bytes = bytesAt(files, path);
    const unusable = (what: string) => new DataDamagedError(`this node must start from ${path}, but ${what}`);
    if (bytes === null) throw unusable('it cannot be read');
    if (createHash('sha256').update(bytes).digest('hex') !== seed.sha256) throw unusable('its SHA-256 differs');
    const machine = prepareSeedMachine(
      await KeyValueMachine.restore(parseSnapshot(bytes).chunks),
      seedReadingOf(seed, config.generation),
    );
    if (seed.slot === 1) advancePastSlotZero(machine);
    if (machine.appliedUpTo !== seed.slot) throw unusable(`it is at slot ${machine.appliedUpTo}, not ${seed.slot}`);
    const first = firstConfiguration(config.members);
    const nextMemberSlot = Math.max(first.nextMemberSlot, config.generation?.nextMemberSlot ?? 0);
    const of = { clusterId: generationId, configuration: { ...first, nextMemberSlot } };
    files.write(`${dataDir}/${snapshotFile(seed.slot)}`, encodeSnapshot(machine, of));
  }
  files.remove(path);
}

function replay({ machine, configuration: first }: ReplicatedState, log: LogContent) {
  let configuration: Configuration = first;
  let configurationFrom = machine.appliedUpTo + 1;
  for (const { slot, value } of log.read(machine.appliedUpTo + 1, Number.POSITIVE_INFINITY)) {
    machine.apply(slot, value);
    const next = configurationAfter(configuration, value);
    if (next !== configuration) configurationFrom = slot + 1;
    configuration = next;
  }
  return { machine, configuration, configurationFrom };
}
