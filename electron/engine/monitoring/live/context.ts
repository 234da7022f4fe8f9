/** The context of code that watches running clusters. Its access to hosts is read-only. */

import type { HostReader } from '../../hosts/port/host-port.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import type { FaultLedger } from '../faults/ledger.ts';
import type { MetricHistory } from '../telemetry/history.ts';
import type { LeaderChanges } from '../telemetry/leader-changes.ts';
import type { ChartMarkStore } from '../telemetry/marks.ts';
import type { ObservationStore } from '../telemetry/observations.ts';
import type { TimelineRecorder } from '../telemetry/timeline.ts';
import type { NodeAccess } from './node-port.ts';

export interface LiveFleetContext extends HostContext {
  readonly port: HostReader;
  readonly history: MetricHistory;
  readonly observations: ObservationStore;
  readonly leaders: LeaderChanges;
  readonly timeline: TimelineRecorder;
  readonly marks: ChartMarkStore;
  readonly ledger: FaultLedger;
  readonly nodes: NodeAccess;
}
