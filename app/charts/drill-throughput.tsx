/** What a drill's clients saw in each second, with its faults shaded. A default export, because it is loaded lazily. */
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { DrillMetrics, DrillOutcome } from '../../electron/contract/drills/drills.ts';
import { columnsToSampleRows } from '../live/rows.ts';
import { ChartRecordingContext, ChartSubjectContext, noSubject } from './chart-context.ts';
import { themedChartLine } from './chart-line.ts';
import { chartStyleOf } from './chart-styles.ts';
import { EventLane } from './event-lane.tsx';
import { TimeChart } from './time-chart.tsx';
import type { ChartSpec } from './use-chart.ts';

const spec: ChartSpec = {
  ...chartStyleOf('callsPerSecond'),
  title: 'Test clients',
  lines: [
    { ...themedChartLine('writes', 'acknowledged writes', 'accent'), isFilled: true },
    { ...themedChartLine('errors', 'failed requests', 'bad'), isFilled: true },
  ],
};

type Props = Pick<DrillOutcome, 'faults'> & Pick<DrillMetrics, 'seconds' | 'writeGaps'> & { startedAtUnixMs: number };

export default function DrillThroughput({ seconds, faults, writeGaps, startedAtUnixMs: start }: Props) {
  // The last second is incomplete.
  const whole = seconds.slice(0, -1);
  const rows = columnsToSampleRows({
    atUnixMs: whole.map(({ second }) => start + (second + 0.5) * 1000),
    series: { writes: whole.map(({ writes }) => writes), errors: whole.map(({ errors }) => errors) },
  });
  const toUnixMs = start + Math.max(1, whole.length) * 1000;
  const markOf = (title: string, { fromMs, toMs }: { fromMs: number; toMs: number }) => ({
    title,
    fromUnixMs: start + fromMs,
    toUnixMs: start + toMs,
  });
  const subject = {
    ...noSubject,
    subject: 'drill',
    faults: faults.map((fault) => markOf(fault.title, fault)),
    marks: writeGaps
      .slice(0, 1)
      .map((gap) => markOf(`Longest write downtime: ${formatDuration(gap.toMs - gap.fromMs)}`, gap)),
  };
  return (
    <ChartRecordingContext value={{ rows, fromUnixMs: start, toUnixMs, notice: null, isWhole: true }}>
      <ChartSubjectContext value={subject}>
        <div className="min-w-0 rounded-lg border border-line pt-2 [--plot-height:26vh]" data-testid="drill-throughput">
          <EventLane omitsOutages />
          <TimeChart spec={spec} isAligned />
        </div>
      </ChartSubjectContext>
    </ChartRecordingContext>
  );
}
