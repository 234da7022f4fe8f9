/** Routes the calls about health, history, logs, slots and clients. */
import { implement } from '@orpc/server';
import { toJsonDiffs } from '../../contract/json-diff.ts';
import { clientCalls } from '../../contract/clients.ts';
import { type FaultPeriod, type FaultPeriodsQuery, historyCalls } from '../../contract/history.ts';
import { healthCalls } from '../../contract/host-health.ts';
import { type JournalScope, journalCalls, nodeCalls } from '../../contract/journal.ts';
import { slotCalls } from '../../contract/slots.ts';
import type { HostContext } from '../hosts/registry/context.ts';
import type { HostRegistry } from '../hosts/registry/hosts.ts';
import { FailureError } from '../state/failures/failure.ts';
import { type AcceptorsParts, fetchSlotDetail, fetchSlotRows } from './acceptors/acceptors.ts';
import { clientParts, clientTraffic, prefixSizes } from './clients/client-lists.ts';
import type { HostHealthMonitor } from './health/host-health.ts';
import { journalPage, watchJournal } from './journal/journal.ts';
import type { LiveContext } from './live/context.ts';
import {
  answerHistoryQuery,
  exportHistory,
  type BackfillParts,
  queryWithBackfill,
  historyCatalogue,
  historyStatus,
  setPrometheus,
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
  const os = implement(healthCalls);
  return os.router({
    list: os.list.handler(() => health.list()),
    changes: os.changes.handler(({ signal }) => toJsonDiffs(health.watch(signal))),
    get: os.get.handler(({ input }) => health.get(hosts.get(input.hostId).hostId)),
    busiest: os.busiest.handler(({ input }) => health.busiest(hosts.get(input.hostId).hostId)),
    acceptDrives: os.acceptDrives.handler(({ input }) => health.acceptDrives(hosts.get(input.hostId).hostId)),
  });
}

export interface HistoryCallParts extends BackfillParts {
  readonly marks: ChartMarkStore;
  readonly historyPath: string;
  readonly recordedFaults: (question: FaultPeriodsQuery) => FaultPeriod[];
}

export function historyHandlers(parts: HistoryCallParts) {
  const os = implement(historyCalls);
  const { history, historyPath, recordedFaults } = parts;
  return os.router({
    catalogue: os.catalogue.handler(() => historyCatalogue(parts)),
    coverage: os.coverage.handler(() =>
      parts.store.listClusters().map(({ clusterId }) => ({
        clusterId,
        members: membershipsOf(parts, clusterId),
        loading: parts.gaps.loading(clusterId),
      })),
    ),
    query: os.query.handler(({ input }) =>
      input.fillsGaps && input.source === 'own' ? queryWithBackfill(parts, input) : answerHistoryQuery(parts, input),
    ),
    faults: os.faults.handler(({ input }) => recordedFaults(input)),
    marks: os.marks.handler(({ input }) => parts.marks.list(input.clusterId)),
    live: os.live.handler(({ input, signal }) => liveSeries({ history, ...input, signal })),
    export: os.export.handler(async ({ input }) => {
      for (const { clusterId } of parts.store.listClusters()) await parts.gaps.fill(clusterId, input);
      return exportHistory(parts, input);
    }),
    status: os.status.handler(() => historyStatus(parts, historyPath)),
    setPrometheus: os.setPrometheus.handler(({ input }) => setPrometheus(parts, input.url)),
  });
}

export function journalHandlers(parts: HostContext) {
  const os = implement(journalCalls);
  const { hosts, store } = parts;
  const refuseUnknown = (of: JournalScope) => (of.kind === 'host' ? hosts.get(of.hostId) : store.cluster(of.clusterId));
  return os.router({
    watch: os.watch.handler(({ input, signal }) => {
      refuseUnknown(input.of);
      return watchJournal(parts, input, signal);
    }),
    page: os.page.handler(({ input }) => {
      refuseUnknown(input.of);
      return journalPage(parts, input);
    }),
  });
}

export function nodeHandlers({ store, agents }: HostContext) {
  const os = implement(nodeCalls);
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

export function slotHandlers(parts: LiveContext) {
  const os = implement(slotCalls);
  const acceptors: AcceptorsParts = { ...parts, history: { query: (question) => answerHistoryQuery(parts, question) } };
  const refuseUnknown = (clusterId: string) => parts.store.cluster(clusterId);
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

export function clientHandlers(parts: LiveContext) {
  const os = implement(clientCalls);
  const lists = clientParts(parts);
  return os.router({
    traffic: os.traffic.handler(({ input }) => clientTraffic(lists, input)),
    sizes: os.sizes.handler(({ input }) => prefixSizes(lists, input)),
  });
}
