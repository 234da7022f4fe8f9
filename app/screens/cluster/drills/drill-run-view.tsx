/** A drill while it runs, with what its clients see now, and then its verdict. The cluster's header has its Stop button. */

import { skipToken, useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { formatDuration, pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { expectationTitle } from '../../../../electron/contract/drills/drills.ts';
import type { Operation } from '../../../../electron/contract/model/model.ts';
import { OperationProgress, StepLine, useWatchedOperation } from '../../../dialogs/operation-progress.tsx';
import { DrillChart } from '../../../charts/drill-picture.tsx';
import { isOperationRunning, useOperation } from '../../../live/operations.ts';
import { engineCalls } from '../../../state/calls.ts';
import { toEngineTime, useNow, useNowInSeconds } from '../../../state/clock.ts';
import { isAllowed } from '../../../state/person.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { HeadlineMetric, HeadlineMetricRow } from '../../../ui/key-figure.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { formatCount, formatCountdown } from '../../../words/format.ts';
import { DrillThroughputChart, ExpectationsTable, DrillVerdictBadge } from './parts.tsx';

/** Figures older than this are shown as last known, not as current. */
const CURRENT_MS = 3000;

export function DrillRunView(props: {
  operationId: string;
  onReport: (operationId: string) => void;
  onClose: () => void;
  children: ReactNode;
}) {
  const { operationId } = props;
  const operation = useOperation(operationId);
  const hasEnded = operation !== null && !isOperationRunning(operation);
  const { data: report = null, isError } = useQuery(
    engineCalls.drills.report.queryOptions({ input: hasEnded ? { operationId } : skipToken }),
  );
  useWatchedOperation(operationId);
  const buttons = hasEnded && (
    <span className="flex gap-2">
      {report !== null && (
        <Button size="sm" variant="primary" onClick={() => props.onReport(operationId)}>
          Open the report
        </Button>
      )}
      <Button size="sm" onClick={props.onClose}>
        Back to the {isAllowed('drills.list') ? 'library' : 'reports'}
      </Button>
    </span>
  );
  return (
    <Card title={operation?.title ?? 'The drill is starting…'} aside={buttons}>
      <div className="grid gap-3">
        {props.children}
        {operation &&
          !report &&
          (isError ? <OperationProgress operation={operation} /> : <Live operation={operation} />)}
        {report && (
          <>
            <DrillVerdictBadge {...report} className="text-lg" />
            <DrillThroughputChart {...report} {...report.figures} />
            <ExpectationsTable {...report} />
          </>
        )}
      </div>
    </Card>
  );
}

function Live({ operation }: { operation: Operation }) {
  const { operationId } = operation;
  const second = useNowInSeconds();
  const { data: live, dataUpdatedAt } = useQuery(
    engineCalls.drills.live.queryOptions({ input: { operationId }, refetchInterval: 1000 }),
  );
  if (!live) return <BusyIndicator>Waiting for the drill's figures…</BusyIndicator>;
  const { seconds, faults, waitsLeftMs, probeCharts } = live;
  const atUnixMs = toEngineTime(dataUpdatedAt);
  const exceeded = live.expectations.filter(({ holds }) => holds === false).map(({ name }) => expectationTitle(name));
  const stepsLeft = countStepsLeft(operation.steps);
  return (
    <div className="grid gap-3" data-testid="drill-live">
      <HeadlineMetricRow isCurrent={second - atUnixMs < CURRENT_MS} knownAtUnixMs={atUnixMs} hasNotesBelow>
        <HeadlineMetric
          term="Time left"
          note={`${pluralizeWithCommas(stepsLeft, 'step')} ${waitsLeftMs > 0 ? 'to go' : 'of no fixed length to go'}`}
        >
          {waitsLeftMs > 0 ? `at least ${formatCountdown(waitsLeftMs)}` : 'unknown'}
        </HeadlineMetric>
        <HeadlineMetric term="Longest write downtime" note={`last write ${formatDuration(live.gapMs)} ago`}>
          {formatDuration(live.writeGapMs)}
        </HeadlineMetric>
        <HeadlineMetric term="Acknowledged writes">{formatCount(live.writes)}</HeadlineMetric>
        <HeadlineMetric term="Failed requests">{formatCount(live.errors)}</HeadlineMetric>
        <HeadlineMetric
          term="Verdict so far"
          tone={exceeded.length > 0 ? 'bad' : undefined}
          note={exceeded.join(', ') || 'lost writes are counted at the end'}
        >
          {exceeded.length === 0 ? 'within limits' : 'over the limit'}
        </HeadlineMetric>
      </HeadlineMetricRow>
      <div className="grid grid-cols-[minmax(0,1fr)_minmax(17rem,28%)] items-start gap-4">
        <div className="grid gap-3">
          <DrillThroughputChart
            seconds={seconds}
            faults={faults}
            writeGaps={[]}
            startedAtUnixMs={operation.steps[0]?.startedAtUnixMs ?? operation.startedAtUnixMs}
          />
          {probeCharts.map((chart) => (
            <DrillChart key={chart.title} {...chart} />
          ))}
        </div>
        <Steps operation={operation} />
      </div>
    </div>
  );
}

/** A drill that ends early skips to its healing, so the pending steps before that will never run. */
export function countStepsLeft(steps: readonly Pick<Operation['steps'][number], 'state'>[]): number {
  const latest = steps.findLastIndex(({ state }) => state !== 'pending');
  return steps.slice(Math.max(0, latest)).filter(({ state }) => state === 'pending' || state === 'running').length;
}

function Steps({ operation: { steps } }: { operation: Operation }) {
  const now = useNow();
  const current = steps.findIndex(({ state }) => state === 'running');
  return (
    <ScrollRegion label="Steps" className="max-h-[max(16rem,100vh-26rem)] overflow-y-auto">
      {/* The key changes with the current step, which is then scrolled into view. */}
      <ol key={current} ref={showCurrentStep} className="grid *:rounded *:px-1.5 *:py-1 *:aria-[current]:bg-accentwash">
        {steps.map((step) => (
          <StepLine
            key={step.step}
            step={{ ...step, progressRatio: null, detail: step.state === 'failed' ? step.detail : null }}
            now={now}
          />
        ))}
      </ol>
    </ScrollRegion>
  );
}

function showCurrentStep(list: HTMLElement | null): void {
  const [region, step] = [list?.parentElement, list?.querySelector<HTMLElement>('[aria-current]')];
  if (region && step) region.scrollTop = step.offsetTop - region.clientHeight / 2;
}
