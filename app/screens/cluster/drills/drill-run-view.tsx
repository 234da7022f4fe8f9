/** A drill while it runs, with what its clients see now, and then its verdict. */

import { skipToken, useQuery } from '@tanstack/react-query';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { OperationProgress, useWatchedOperation } from '../../../dialogs/operation-progress.tsx';
import { DrillChart } from '../../../charts/drill-picture.tsx';
import { isOperationRunning, useOperation } from '../../../live/operations.ts';
import { engineCalls } from '../../../state/calls.ts';
import { toEngineTime, useNowInSeconds } from '../../../state/clock.ts';
import { Button } from '../../../ui/button.tsx';
import { HeadlineMetric, HeadlineMetricRow } from '../../../ui/key-figure.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { formatCount } from '../../../words/format.ts';
import { ExpectationsTable, DrillVerdictBadge } from './parts.tsx';

/** Figures older than this are shown as last known, not as current. */
const CURRENT_MS = 3000;

export function DrillRunView(props: {
  operationId: string;
  onReport: (operationId: string) => void;
  onClose: () => void;
}) {
  const { operationId } = props;
  const operation = useOperation(operationId);
  const hasEnded = operation !== null && !isOperationRunning(operation);
  const { data: report = null } = useQuery(
    engineCalls.drills.report.queryOptions({ input: hasEnded ? { operationId } : skipToken }),
  );
  // Hide the operation from the tray, which would repeat the verdict.
  useWatchedOperation(report === null ? '' : operationId);
  return (
    <div className="grid gap-3">
      <div className="flex items-center gap-2">
        <h3 className="mr-auto font-semibold">{operation?.title ?? 'The drill is starting…'}</h3>
        {report !== null && (
          <Button size="sm" variant="primary" onClick={() => props.onReport(operationId)}>
            Open the report
          </Button>
        )}
        {hasEnded && (
          <Button size="sm" onClick={props.onClose}>
            Back to the library
          </Button>
        )}
      </div>
      {!hasEnded && <LiveFigures operationId={operationId} />}
      {report === null ? (
        operation !== null && <OperationProgress operation={operation} />
      ) : (
        <>
          <DrillVerdictBadge {...report} />
          <ExpectationsTable {...report} />
        </>
      )}
    </div>
  );
}

function LiveFigures({ operationId }: { operationId: string }) {
  const second = useNowInSeconds();
  const { data: live, dataUpdatedAt } = useQuery(
    engineCalls.drills.live.queryOptions({ input: { operationId }, refetchInterval: 1000 }),
  );
  if (!live) return null;
  const atUnixMs = toEngineTime(dataUpdatedAt);
  const exceeded = live.expectations.filter(({ holds }) => holds === false).map(({ name }) => name);
  return (
    <div className="grid gap-3" data-testid="drill-live">
      <HeadlineMetricRow isCurrent={second - atUnixMs < CURRENT_MS} knownAtUnixMs={atUnixMs}>
        <HeadlineMetric term="Since the last write">{formatDuration(live.gapMs)}</HeadlineMetric>
        <HeadlineMetric term="Longest write downtime">{formatDuration(live.writeGapMs)}</HeadlineMetric>
        <HeadlineMetric term="Writes">{formatCount(live.writes)}</HeadlineMetric>
        <HeadlineMetric term="Failed requests">{formatCount(live.errors)}</HeadlineMetric>
        <HeadlineMetric term="Verdict so far" note={exceeded.join(', ') || 'lost writes are counted at the end'}>
          {exceeded.length === 0 ? 'within limits' : <span className="text-bad">over the limit</span>}
        </HeadlineMetric>
      </HeadlineMetricRow>
      {/* A fixed height keeps the Stop button in place while the next picture loads. */}
      <ScrollRegion label="Charts of the drill" className="grid max-h-84 gap-3 overflow-y-auto">
        {[live.chart, ...(live.probeCharts ?? [])].map((chart) => (
          <div key={chart.title} className="h-36">
            <DrillChart {...chart} />
          </div>
        ))}
      </ScrollRegion>
    </div>
  );
}
