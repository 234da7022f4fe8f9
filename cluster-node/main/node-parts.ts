/** The components that startup passes to the running node. */
import type { Logger } from 'pino';
import type { CrashHistory } from '../monitoring/recorder/crash-history.ts';
import type { AdminServer } from '../server/admin/admin-socket.ts';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { HelloFrame } from '../server/peer/codec.ts';
import type { FlightRecorder } from '../monitoring/recorder/recorder.ts';
import type { DutiesFileMonitor } from '../server/startup/duties-monitor.ts';
import type { LoadedNodeConfig } from '../server/startup/load-config.ts';
import type { RecoveredNode } from '../server/startup/recover.ts';
import type { RevisionAgeStore } from '../server/clients/revision-ages.ts';
import type { AlarmRegistry } from '../server/events/alarms.ts';
import type { PeriodicTasks } from '../server/process/periodic-work.ts';
import type { DiskEvents } from '../server/events/disk-events.ts';
import type { NodeEventLog } from '../server/events/event-log.ts';
import type { DowntimeFaultHolder } from '../server/admin/effects.ts';
import type { KnownPeerDisks } from '../server/members/known-disks.ts';
import type { NodeMembership } from '../server/members/membership.ts';
import type { LogComparisonFiles } from '../server/state/log-notes.ts';
import type { LogTrimmer } from '../server/state/log-trimmer.ts';
import type { IdleSnapshotTrigger } from '../server/state/pause-snapshots.ts';
import type { SnapshotManager } from '../server/state/snapshots.ts';
import type { StateAudit } from '../server/state/state-audit.ts';
import type { NodeMeters } from '../server/telemetry/sample.ts';
import type { EntryDamagedError } from '../storage/errors.ts';
import type { NodeStorage } from '../storage/storage.ts';
import type { HostMonitor } from '../monitoring/hardware/host-monitor.ts';

export interface NodeComponents {
  readonly loaded: LoadedNodeConfig;
  readonly storage: NodeStorage;
  readonly diskEvents: DiskEvents;
  readonly recovered: RecoveredNode;
  readonly membership: NodeMembership;
  readonly snapshots: SnapshotManager;
  readonly trimmer: LogTrimmer;
  readonly pauses: IdleSnapshotTrigger;
  readonly audit: StateAudit;
  readonly disks: KnownPeerDisks;
  readonly logNotes: LogComparisonFiles;
  readonly revisionAges: RevisionAgeStore;
  readonly duties: DutiesFileMonitor;
  readonly hello: HelloFrame;
  readonly meters: NodeMeters;
  readonly eventLog: NodeEventLog;
  readonly recorder: FlightRecorder;
  readonly host: HostMonitor;
  readonly periodic: PeriodicTasks;
  readonly alarms: AlarmRegistry;
  /** The admin server, already listening. */
  readonly admin: AdminServer;
  readonly logger: Logger;
  /** This node's state differs from the majority's. It must restart and rebuild it; snapshots above the slot cannot be trusted. */
  readonly onStateDiverged: (reason: string, trustedUpTo: Slot) => void;
  /** A peer is in this later generation of the cluster. The node has stopped serving, and must end for good. */
  readonly onSuperseded: (generationId: string) => void;
  readonly onEntryDamaged: (error: EntryDamagedError) => void;
  /** Ends the process, so that the next one loads a fetched snapshot without the old state in memory. */
  readonly onSnapshotStored: () => void;
  readonly onTicked: () => void;
  readonly downtime: DowntimeFaultHolder;
  readonly crashes: CrashHistory;
}
