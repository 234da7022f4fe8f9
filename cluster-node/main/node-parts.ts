/** The components that startup passes to the running node. */
import type { Logger } from 'pino';
import type { CrashHistory } from '../monitoring/recorder/crash-history.ts';
import type { AdminServer } from '../server/api/admin.ts';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { HelloFrame } from '../server/peer/codec.ts';
import type { FlightRecorder } from '../monitoring/recorder/recorder.ts';
import type { DutiesMonitor } from '../server/startup/duties-monitor.ts';
import type { LoadedConfig } from '../server/startup/load-config.ts';
import type { RecoveredNode } from '../server/startup/recover.ts';
import type { RevisionAges } from '../server/clients/revision-ages.ts';
import type { Alarms } from '../server/events/alarms.ts';
import type { PeriodicWork } from '../server/process/periodic-work.ts';
import type { DiskEvents } from '../server/events/disk-events.ts';
import type { EventLog } from '../server/events/event-log.ts';
import type { DowntimePort } from '../server/admin/effects.ts';
import type { KnownDisks } from '../server/members/known-disks.ts';
import type { NodeMembership } from '../server/members/membership.ts';
import type { LargeWrites } from '../server/state/large-writes.ts';
import type { LogComparisonFiles } from '../server/state/log-notes.ts';
import type { LogTrimmer } from '../server/state/log-trimmer.ts';
import type { IdleSnapshots } from '../server/state/pause-snapshots.ts';
import type { SnapshotManager } from '../server/state/snapshots.ts';
import type { StateAudit } from '../server/state/state-audit.ts';
import type { NodeMeters } from '../server/telemetry/sample.ts';
import type { EntryDamagedError } from '../storage/errors.ts';
import type { Storage } from '../storage/storage.ts';
import type { HostMonitor } from '../monitoring/hardware/host-monitor.ts';

export interface NodeParts {
  readonly loaded: LoadedConfig;
  readonly storage: Storage;
  readonly diskEvents: DiskEvents;
  readonly recovered: RecoveredNode;
  readonly membership: NodeMembership;
  readonly snapshots: SnapshotManager;
  readonly trimmer: LogTrimmer;
  readonly pauses: IdleSnapshots;
  readonly audit: StateAudit;
  readonly disks: KnownDisks;
  readonly largeWrites: LargeWrites;
  readonly logNotes: LogComparisonFiles;
  readonly revisionAges: RevisionAges;
  readonly duties: DutiesMonitor;
  readonly hello: HelloFrame;
  readonly meters: NodeMeters;
  readonly eventLog: EventLog;
  readonly recorder: FlightRecorder;
  readonly host: HostMonitor;
  readonly periodic: PeriodicWork;
  readonly alarms: Alarms;
  /** The admin server, already listening. */
  readonly admin: AdminServer;
  readonly logger: Logger;
  /** This node's state differs from the majority's. It must restart and rebuild it; snapshots above the slot cannot be trusted. */
  readonly onStateDiverged: (reason: string, trustedUpTo: Slot) => void;
  /** A peer is in this later generation of the cluster. The node has stopped serving, and must end for good. */
  readonly onSuperseded: (generationId: string) => void;
  readonly onEntryDamaged: (error: EntryDamagedError) => void;
  readonly onTicked: () => void;
  readonly downtime: DowntimePort;
  readonly crashes: CrashHistory;
}
