/**
 * Starts a node: everything that happens before it sends its first message, and what is undone when that fails. The
 * admin socket answers early on, with the start's progress.
 */
import { EventEmitter } from 'node:events';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { CrashHistory } from '../monitoring/recorder/crash-history.ts';
import { exitFileBeside, readExitFile } from '../monitoring/recorder/exit-log.ts';
import { createAdminServer } from '../server/admin/admin-socket.ts';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { firstConfiguration } from '../shared/contract/cluster/configuration.ts';
import { generationIdOf } from '../shared/contract/cluster/generation.ts';
import { nodeLayout } from '../shared/contract/host/host-layout.ts';
import { createStorageToolRunner } from '../monitoring/hardware/devices/storage-tools.ts';
import { KERNEL_ROOTS } from '../monitoring/metrics/kernel-files.ts';
import { SynodNode } from './node.ts';
import { findSmartDataSource } from '../monitoring/hardware/drive-source.ts';
import { HostMonitor } from '../monitoring/hardware/host-monitor.ts';
import type { NodeComponents } from './node-parts.ts';
import { createHelloFrame } from '../server/peer/codec.ts';
import { FlightRecorder } from '../monitoring/recorder/recorder.ts';
import { DutiesFileMonitor } from '../server/startup/duties-monitor.ts';
import { openRevisionAgeStore } from '../server/clients/revision-ages.ts';
import { HostAddressMonitor } from '../server/events/address-monitor.ts';
import { AlarmRegistry } from '../server/events/alarms.ts';
import { PeriodicTasks } from '../server/process/periodic-work.ts';
import type { DiskEvents } from '../server/events/disk-events.ts';
import { NodeEventLog } from '../server/events/event-log.ts';
import { KnownPeerDisks } from '../server/members/known-disks.ts';
import type { LoadedNodeConfig } from '../server/startup/load-config.ts';
import { NodeMembership } from '../server/members/membership.ts';
import { LeaseGrantorFile } from '../server/state/grantor-file.ts';
import { runDeferredLogCheck } from '../server/state/late-check.ts';
import { LogComparisonFiles } from '../server/state/log-notes.ts';
import { LogTrimmer } from '../server/state/log-trimmer.ts';
import { IdleSnapshotTrigger } from '../server/state/pause-snapshots.ts';
import { enterQuarantine } from '../server/state/quarantine.ts';
import { recoverNode, WholeLogNeededError } from '../server/startup/recover.ts';
import { StateAudit } from '../server/state/state-audit.ts';
import { createDecidedSlotWaiter } from '../server/state/wait-for-log.ts';
import { NodeMeters } from '../server/telemetry/sample.ts';
import { installSeedSnapshot, assertSeedApplied } from '../server/startup/seed.ts';
import { type ReplicatedState, SnapshotManager } from '../server/state/snapshots.ts';
import { type EntryDamagedError, isNoSpaceError, LogClosedError } from '../storage/errors.ts';
import { deletePartialSnapshots, newestSnapshotSlot, openSnapshotStore } from '../storage/snapshot-store.ts';
import { openNodeStorage, type NodeStorageOptions } from '../storage/storage.ts';
import { markDataSuperseded, checkDataNotSuperseded, SupersededError } from '../storage/superseded.ts';
import type { NodeErrorDetails } from '../shared/contract/common/error-kinds.ts';

const FETCH_AGAIN_MS = 1000;
/** The check is delayed so that the election, waiting clients and a snapshot fetch go first. */
const CHECK_AFTER_MS = 3000;
/** Until the node has its ticker, a timer runs the periodic work. */
const STARTING_TICK_MS = 250;

export interface NodeProcessHooks {
  readonly logger: Logger;
  /** The process must end now: the disk failed. */
  readonly onDiskFailed: (error: unknown) => void;
  /** The process must end now and be started again: its state differs from the majority's. */
  readonly onStateDiverged: (reason: string) => void;
  /** The process must end now and be started again: a decided entry that a peer needs was damaged since the start. */
  readonly onEntryDamaged: (error: EntryDamagedError) => void;
  readonly onSnapshotStored: () => void;
  /** The process must end now, for good: a peer is in a later generation of the cluster. */
  readonly onSuperseded: (error: SupersededError) => void;
  /** Receives a description of what the node is doing before it answers calls. */
  readonly onProgress: (doing: string) => void;
  /** Called at every tick that the core has processed. */
  readonly onTicked: () => void;
  /** The error that the process is ending with. */
  readonly fatalExit?: () => NodeErrorDetails | undefined;
  readonly downtime: NodeComponents['downtime'] & { readonly wasInjected: boolean };
}

/** Starts a node. Throws ListenError, the errors of storage/errors.ts, or a system error, and then leaves nothing open. */
export async function startNode(loaded: LoadedNodeConfig, hooks: NodeProcessHooks): Promise<SynodNode> {
  const periodic = new PeriodicTasks();
  const ticks = setInterval(() => periodic.runDue(performance.now()), STARTING_TICK_MS).unref();
  try {
    return await start(loaded, hooks, periodic);
  } catch (error) {
    if (isNoSpaceError(error)) await deletePartialSnapshots(loaded.dataDir).catch(() => undefined);
    throw error;
  } finally {
    clearInterval(ticks);
  }
}

async function start(loaded: LoadedNodeConfig, hooks: NodeProcessHooks, periodic: PeriodicTasks): Promise<SynodNode> {
  const { config, self, dataDir, firstStartPath } = loaded;
  const { logger, onDiskFailed } = hooks;
  await checkDataNotSuperseded(dataDir, generationIdOf(config));
  const meters = new NodeMeters();
  const membership = new NodeMembership(firstConfiguration(config.members), {
    named: loaded.contacts,
    contacts: config.contacts,
  });
  const eventLog = new NodeEventLog({ logger, meters, nameOf: (member) => membership.nameOf(member) });
  const alarms = new AlarmRegistry(eventLog);
  const addresses = new HostAddressMonitor([self.address, loaded.listen.peer, loaded.listen.client], alarms);
  periodic.add({
    reloadCertificates: () => reloadCertificates(loaded, { alarms, logger }),
    checkAddresses: () => addresses.check(),
  });
  const diskEvents: DiskEvents = new EventEmitter();
  const folder: NodeStorageOptions = {
    dataDir,
    firstStartPath,
    identity: { clusterId: generationIdOf(config), nodeId: config.nodeId, memberSlot: self.memberSlot },
    events: {
      onDurable: (upTo, tookMs) => void diskEvents.emit('durable', upTo, tookMs),
      onStalled: (isStalled, error) => void diskEvents.emit('stalled', isStalled, error),
      onFatal: onDiskFailed,
    },
  };
  let storage = await openNodeStorage({ ...folder, snapshotSlot: await newestSnapshotSlot(dataDir) });
  const recorder = new FlightRecorder({ dataDir, logger });
  await recorder.begin(await readExitFile(exitFileBeside(firstStartPath)));
  process.once('exit', (exitCode) => recorder.end(exitCode, hooks.fatalExit?.()));
  let doing = '';
  const progress = (text: string) => {
    doing = text;
    hooks.onProgress(text);
  };
  progress('it is reading its data directory');
  const admin = createAdminServer({
    socketPath: loaded.adminSocket,
    doing: () => ({ text: doing, work: meters.work.current }),
    onFailure: (call, error) => logger.error({ call, err: error }, 'an admin call failed'),
  });
  const first = { loaded, storage, diskEvents, meters, membership, eventLog, alarms, admin, logger, recorder };
  const crashes = new CrashHistory(loaded);
  let node: SynodNode;
  try {
    await admin.listen();
    const parts = await prepare(first, hooks, progress).catch(async (error: unknown) => {
      if (!(error instanceof WholeLogNeededError)) throw error;
      await storage.close();
      storage = await openNodeStorage(folder);
      return prepare({ ...first, storage }, hooks, progress);
    });
    const drives = { source: findSmartDataSource(), keptPath: loaded.drivesPath, nowMs: () => performance.now() };
    const devices = {
      dataDir: loaded.dataDir,
      keptPath: loaded.devicesPath,
      sources: { ...KERNEL_ROOTS, ask: createStorageToolRunner() },
    };
    const revisionAges = openRevisionAgeStore({
      path: join(dirname(firstStartPath), nodeLayout.compaction),
      generationId: generationIdOf(config),
      nowUnixMs: Date.now,
      logger,
    });
    node = new SynodNode({
      ...parts,
      revisionAges,
      crashes,
      periodic,
      host: new HostMonitor({ ...drives, devices, recorder, logger }),
    });
  } catch (error) {
    await Promise.all([storage.close(), admin.close()]);
    throw error;
  }
  try {
    await node.open();
    void crashes.noteStart(recorder.lastRun, hooks.downtime);
    return node;
  } catch (error) {
    await node.close();
    throw error;
  }
}

/** Begins before the state is read, because a node that waits for a peer's snapshot may need new certificates for that. */
function reloadCertificates(
  { certificates }: LoadedNodeConfig,
  { alarms, logger }: Pick<NodeComponents, 'alarms' | 'logger'>,
) {
  const kind = 'certificatesUnusable';
  return certificates.poll({
    onUsable: (isNew) => {
      if (isNew) logger.info(certificates.loaded, 'loaded new certificates');
      alarms.clear({ kind, text: 'its certificate files are usable again' });
    },
    onUnusable: (reason) =>
      alarms.raise({ kind, text: `it would fail to restart, so renew its certificates: ${reason}` }),
  });
}

/** The parts that exist before the node's state is read. */
type FirstDeps = Pick<
  NodeComponents,
  | 'loaded'
  | 'storage'
  | 'diskEvents'
  | 'meters'
  | 'membership'
  | 'eventLog'
  | 'alarms'
  | 'admin'
  | 'logger'
  | 'recorder'
>;

/** Reads the node's state and builds everything that the running node consists of. */
async function prepare(
  first: FirstDeps,
  hooks: NodeProcessHooks,
  progress: (doing: string) => void,
): Promise<Omit<NodeComponents, 'host' | 'revisionAges' | 'crashes' | 'periodic'>> {
  const { loaded, storage, diskEvents, membership, alarms, logger } = first;
  const { config, self, dataDir } = loaded;
  const { onEntryDamaged, onSnapshotStored, onTicked, downtime } = hooks;
  const clusterId = generationIdOf(config);
  const onSynced = (tookMs: number) => first.meters.snapshotSyncs.record(tookMs);
  const store = await openSnapshotStore({ dataDir, clusterId, onSynced });
  diskEvents.on('stalled', (_, error) => {
    if (isNoSpaceError(error))
      store.makeRoom().catch((cause: unknown) => logger.error({ err: cause }, 'could not free disk space'));
  });
  const audit = new StateAudit(self.memberSlot);
  const { incarnation } = storage.superblock;
  const hello = createHelloFrame(self, { clusterId, incarnation, log: storage });
  const disks = await KnownPeerDisks.open(dataDir, (error) =>
    logger.error({ err: error }, 'cannot read or write the record of peer disks'),
  );
  const { work } = first.meters;
  const trimmer = new LogTrimmer(storage, config.snapshotRule);
  const snapshots = new SnapshotManager({
    grantors: new LeaseGrantorFile(dataDir, clusterId, logger),
    work,
    store,
    hello,
    tls: loaded.peerTls,
    rule: config.snapshotRule ?? undefined,
    logger,
    recorder: first.recorder,
    peers: () => membership.reachable(performance.now()),
    audit,
    alarms,
    waitForLog: createDecidedSlotWaiter(storage, config.heartbeatMs),
    trim: (slot) => trimmer.trim(slot),
  });
  await installSeedSnapshot({ loaded, storage, store, work, onProgress: progress });
  const logNotes = new LogComparisonFiles(dataDir, logger);
  const recovered = await recoverNode({
    logNotes,
    work,
    loaded,
    storage,
    store,
    snapshots,
    logger,
    fetch: (minSlot) => fetchUntilDone(snapshots, minSlot, progress),
    onProgress: progress,
  });
  work.current = null;
  assertSeedApplied(loaded.seed, recovered.machine.appliedUpTo);
  membership.change(
    { configuration: recovered.configuration, fromSlot: recovered.configurationFrom },
    performance.now(),
  );
  const onStateDiverged = (reason: string, trustedUpTo: Slot) => {
    // If the record cannot be written, the next start still rebuilds the state, but trusts more of this disk.
    const end = () => hooks.onStateDiverged(reason);
    void enterQuarantine(dataDir, { reason, trustedUpTo }).then(end, end);
  };
  const onSuperseded = (generationId: string) => {
    // If the marker cannot be written, the node can be restarted, and stops again when it next meets that peer.
    const end = () => hooks.onSuperseded(new SupersededError(generationId));
    void markDataSuperseded(dataDir, generationId).then(end, end);
  };
  const { newestSlot } = snapshots;
  const pause = () => sleep(CHECK_AFTER_MS, undefined, { ref: false }).then(() => snapshots.fetchEnded());
  if (newestSlot > 0)
    void runDeferredLogCheck(newestSlot, { ...first, store, snapshots, pause, onStateDiverged }).catch(
      (error: unknown) => error instanceof LogClosedError || hooks.onDiskFailed(error),
    );
  const duties = new DutiesFileMonitor(loaded.dutiesPath, logger);
  void duties.start();
  const endings = { onStateDiverged, onSuperseded, onEntryDamaged, onSnapshotStored };
  const pauses = new IdleSnapshotTrigger(storage);
  const notes = { disks, logNotes, trimmer };
  return { ...first, ...endings, ...notes, recovered, snapshots, pauses, audit, duties, hello, onTicked, downtime };
}

/** The log is useless without the state before it, so this asks the peers until one gives a snapshot. */
async function fetchUntilDone(
  snapshots: SnapshotManager,
  minSlot: Slot,
  onTrouble: (text: string) => void,
): Promise<ReplicatedState> {
  for (;;) {
    const state = await snapshots.fetch({ first: 0, minSlot, begunFrom: minSlot, onTrouble });
    if (state !== null) return state;
    await sleep(FETCH_AGAIN_MS);
  }
}
