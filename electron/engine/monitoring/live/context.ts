/** The context of code that watches running clusters. Its access to hosts is read-only. */

import type { HostReader } from '../../hosts/port/host-port.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import type { FaultLedger } from '../faults/ledger.ts';
import type { MetricHistory } from '../telemetry/history.ts';
import type { LeaderChanges } from '../telemetry/leader-changes.ts';
import type { ChartMarkStore } from '../telemetry/marks.ts';
import type { ObservationStore } from '../telemetry/observations.ts';
import type { Timeline } from '../telemetry/timeline.ts';
import type { NodePort } from './node-port.ts';

export interface LiveContext extends HostContext {
  readonly port: HostReader;
  readonly history: MetricHistory;
  readonly observations: ObservationStore;
  readonly leaders: LeaderChanges;
  readonly timeline: Timeline;
  readonly marks: ChartMarkStore;
  readonly ledger: FaultLedger;
  readonly nodes: NodePort;
}
