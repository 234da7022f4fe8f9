import { implement } from '@orpc/server';
import { type FaultPeriod, type FaultPeriodsQuestion, historyCalls } from '../../contract/history.ts';
import type { History } from './history.ts';
import type { HistoryAnswers } from './history-answers.ts';
import { liveSeries } from './series.ts';

const os = implement(historyCalls);

export interface HistoryCallParts {
  readonly history: History;
  readonly answers: HistoryAnswers;
  readonly recordedFaults: (question: FaultPeriodsQuestion) => FaultPeriod[];
}

export function historyHandlers({ history, answers, recordedFaults }: HistoryCallParts) {
  return os.router({
    catalogue: os.catalogue.handler(() => answers.catalogue()),
    query: os.query.handler(({ input }) => answers.query(input)),
    faults: os.faults.handler(({ input }) => recordedFaults(input)),
    live: os.live.handler(({ input, signal }) => liveSeries({ history, ...input, signal })),
    export: os.export.handler(({ input }) => answers.export(input)),
    status: os.status.handler(() => answers.status()),
    setPrometheus: os.setPrometheus.handler(({ input }) => answers.setPrometheus(input.url)),
  });
}
