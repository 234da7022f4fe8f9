import { implement } from '@orpc/server';
import { type FaultPeriod, type FaultPeriodsQuestion, historyCalls } from '../../../contract/history.ts';
import { type FillingParts, filledAnswer } from './filled-answer.ts';
import { answerHistory, exportHistory, historyCatalogue, historyStatus, setPrometheus } from './history-answers.ts';
import type { Marks } from './marks.ts';
import { membershipsOf } from './memberships.ts';
import { liveSeries } from './series.ts';

const os = implement(historyCalls);

export interface HistoryCallParts extends FillingParts {
  readonly marks: Marks;
  readonly historyPath: string;
  readonly recordedFaults: (question: FaultPeriodsQuestion) => FaultPeriod[];
}

export function historyHandlers(parts: HistoryCallParts) {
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
      input.fillsGaps && input.source === 'own' ? filledAnswer(parts, input) : answerHistory(parts, input),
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
