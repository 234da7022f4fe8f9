/** Routes the calls about health, history, logs, slots and clients. */
import { implement } from '@orpc/server';
import { toJsonDiffs } from '../../contract/basics/json-diff.ts';
import { clientUsageCalls } from '../../contract/monitoring/clients.ts';
import { type FaultPeriod, type FaultPeriodsQuery, historyCalls } from '../../contract/monitoring/history.ts';
import { hostHealthCalls } from '../../contract/monitoring/host-health.ts';
import { type JournalScope, journalCalls, nodeLogCalls } from '../../contract/monitoring/journal.ts';
import { slotCalls } from '../../contract/monitoring/slots.ts';
import type { HostContext } from '../hosts/registry/context.ts';
import type { HostRegistry } from '../hosts/registry/hosts.ts';
import { FailureError } from '../state/failures/failure.ts';
import { type AcceptorsDeps, fetchSlotDetail, fetchSlotRows } from './acceptors/acceptors.ts';
import { clientListsDependenciesOf, fetchClientTraffic, fetchPrefixSizes } from './clients/client-lists.ts';
import type { HostHealthMonitor } from './health/host-health.ts';
import { journalPage, watchJournal } from './journal/journal.ts';
import type { LiveFleetContext } from './live/context.ts';
import {
  answerHistoryQuery,
  exportHistory,
  type BackfillDeps,
  queryWithBackfill,
  historyCatalogue,
  historyStatus,
  setPrometheusUrl,
} from './telemetry/history-answers.ts';
import type { ChartMarkStore } from './telemetry/marks.ts';
import { membershipsOf } from './telemetry/memberships.ts';
import { liveSeries } from './telemetry/series.ts';

export function healthHandlers({
  health,
  hosts,
}: {
  readonly health: HostHealthMonitor;
  readonly hosts: HostRegistry;
}) {
  const os = implement(hostHealthCalls);
  return os.router({
    list: os.list.handler(() => health.list()),
    changes: os.changes.handler(({ signal }) => toJsonDiffs(health.watch(signal))),
    get: os.get.handler(({ input }) => health.get(hosts.get(input.hostId).hostId)),
    busiest: os.busiest.handler(({ input }) => health.busiest(hosts.get(input.hostId).hostId)),
    acceptDrives: os.acceptDrives.handler(({ input }) => health.acceptDrives(hosts.get(input.hostId).hostId)),
  });
}

export interface HistoryCallDeps extends BackfillDeps {
  readonly marks: ChartMarkStore;
  readonly historyPath: string;
  readonly recordedFaults: (question: FaultPeriodsQuery) => FaultPeriod[];
}

export function historyHandlers(deps: HistoryCallDeps) {
  const os = implement(historyCalls);
  const { history, historyPath, recordedFaults } = deps;
  return os.router({
    catalogue: os.catalogue.handler(() => historyCatalogue(deps)),
    coverage: os.coverage.handler(() =>
      deps.store.listClusters().map(({ clusterId }) => ({
        clusterId,
        members: membershipsOf(deps, clusterId),
        loading: deps.gaps.loading(clusterId),
      })),
    ),
    query: os.query.handler(({ input }) =>
      input.fillsGaps && input.source === 'own' ? queryWithBackfill(deps, input) : answerHistoryQuery(deps, input),
    ),
    faults: os.faults.handler(({ input }) => recordedFaults(input)),
    marks: os.marks.handler(({ input }) => deps.marks.list(input.clusterId)),
    live: os.live.handler(({ input, signal }) => liveSeries({ history, ...input, signal })),
    export: os.export.handler(async ({ input }) => {
      for (const { clusterId } of deps.store.listClusters()) await deps.gaps.fill(clusterId, input);
      return exportHistory(deps, input);
    }),
    status: os.status.handler(() => historyStatus(deps, historyPath)),
    setPrometheus: os.setPrometheus.handler(({ input }) => setPrometheusUrl(deps, input.url)),
  });
}

export function journalHandlers(deps: HostContext) {
  const os = implement(journalCalls);
  const { hosts, store } = deps;
  const refuseUnknown = (of: JournalScope) => (of.kind === 'host' ? hosts.get(of.hostId) : store.cluster(of.clusterId));
  return os.router({
    watch: os.watch.handler(({ input, signal }) => {
      refuseUnknown(input.of);
      return watchJournal(deps, input, signal);
    }),
    page: os.page.handler(({ input }) => {
      refuseUnknown(input.of);
      return journalPage(deps, input);
    }),
  });
}

export function nodeHandlers({ store, agents }: HostContext) {
  const os = implement(nodeLogCalls);
  return os.router({
    log: os.log.handler(({ input }) => {
      const member = store.getMember(input.nodeId);
      if (member) return agents.call(member.hostId, 'logTail', input);
      throw new FailureError({
        kind: 'notFound',
        message: `There is no node ${input.nodeId}.`,
        nextStep: 'List the nodes again; its cluster may have been destroyed.',
      });
    }),
  });
}

export function slotHandlers(deps: LiveFleetContext) {
  const os = implement(slotCalls);
  const acceptors: AcceptorsDeps = { ...deps, history: { query: (question) => answerHistoryQuery(deps, question) } };
  const refuseUnknown = (clusterId: string) => deps.store.cluster(clusterId);
  return os.router({
    window: os.window.handler(({ input }) => {
      refuseUnknown(input.clusterId);
      return fetchSlotRows(acceptors, input);
    }),
    get: os.get.handler(({ input }) => {
      refuseUnknown(input.clusterId);
      return fetchSlotDetail(acceptors, input);
    }),
  });
}

export function clientHandlers(deps: LiveFleetContext) {
  const os = implement(clientUsageCalls);
  const lists = clientListsDependenciesOf(deps);
  return os.router({
    traffic: os.traffic.handler(({ input }) => fetchClientTraffic(lists, input)),
    sizes: os.sizes.handler(({ input }) => fetchPrefixSizes(lists, input)),
  });
}
