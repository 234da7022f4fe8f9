/** Each drill's results over time: a bar for each run, as high as its figure and coloured by its verdict. */
import { formatDuration } from '../../../../cluster-node/contract/wording.ts';
import { type DrillRun, verdictWords } from '../../../../electron/contract/drills.ts';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { TableHead } from '../../../ui/table-head.tsx';
import { formatDateTime } from '../../../words/format.ts';
import { verdictTones } from './parts.tsx';
import { type Trend, trendsOf } from './trends.ts';

const MARKS = { pass: '✓', fail: '✕', aborted: '!', notInjected: '!', unknown: '?' };

export function DrillTrends({ runs, onOpen }: { runs: readonly DrillRun[]; onOpen: (operationId: string) => void }) {
  const trends = trendsOf(runs);
  if (trends.length === 0) return null;
  return (
    <Card
      title="Results over time"
      aside="a bar has the verdict of its whole run, and opens the report"
      testId="drill-trends"
    >
      <table className="w-full border-collapse text-left text-xs">
        <TableHead columns={['drill', 'passed', 'figure', 'latest', 'median', 'worst', 'runs, oldest first']} />
        <tbody>
          {trends.map((trend, at) => {
            const { drill, figure, points, latestMs, medianMs, worstMs } = trend;
            const isFirst = trends[at - 1]?.drill !== drill;
            const passed = points.filter(({ run }) => run.verdict === 'pass').length;
            return (
              <tr key={`${drill} ${figure}`} className={cn('*:py-1 *:pr-3', isFirst && 'border-t border-line')}>
                <td className="font-semibold">{isFirst && drill}</td>
                <td>{isFirst && `${passed} of ${points.length}`}</td>
                <td className="text-dim">{figure}</td>
                <td>{time(latestMs)}</td>
                <td>{time(medianMs)}</td>
                <td>{time(worstMs)}</td>
                <td className="w-1/2">
                  <Bars trend={trend} onOpen={onOpen} />
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </Card>
  );
}

const time = (ms: number | null) => (ms === null ? 'unknown' : formatDuration(ms));

function Bars({ trend: { points, figure, worstMs }, onOpen }: { trend: Trend; onOpen: (operationId: string) => void }) {
  return (
    <div className="flex flex-wrap">
      {points.map(({ run, ms }) => {
        const label = `${formatDateTime(run.startedAtUnixMs)}: ${verdictWords[run.verdict]}, ${figure} ${time(ms)}`;
        return (
          <button
            key={run.operationId}
            type="button"
            title={label}
            aria-label={label}
            className={cn(
              'flex h-12 w-6 flex-col justify-end rounded-sm px-1 hover:bg-raise',
              verdictTones[run.verdict],
            )}
            onClick={() => onOpen(run.operationId)}
          >
            {ms !== null && (
              <span
                className="min-h-px w-full rounded-t-sm bg-current"
                style={{ height: `${(2 * ms) / (worstMs || 1)}rem` }}
              />
            )}
            <span aria-hidden className="leading-4">
              {MARKS[run.verdict]}
            </span>
          </button>
        );
      })}
    </div>
  );
}
