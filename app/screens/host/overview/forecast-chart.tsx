/** A chart of how full a disk was and will be. A default export, because it is loaded lazily. */
import { Area, CartesianGrid, ComposedChart, Line, ReferenceLine, ResponsiveContainer, XAxis, YAxis } from 'recharts';
import { formatPercent } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DiskForecast } from '../../../../electron/contract/monitoring/host-health.ts';
import { diskMetricSubject } from '../../../../electron/contract/monitoring/metrics.ts';
import { DAY_MS } from '../../../../electron/contract/basics/period.ts';
import { useChartRecording } from '../../../live/recording.ts';
import { seriesValueAt, type SampleRow } from '../../../live/rows.ts';
import { formatClock, formatDay } from '../../../words/format.ts';

const tick = { fill: 'var(--color-faint)', fontSize: 12 };
const curveStyle = { strokeWidth: 1.5, dot: false, isAnimationActive: false };

interface Disk {
  readonly hostId: string;
  readonly mountPoint: string;
  readonly filling: DiskFillForecast;
}

export default function ForecastChart({ hostId, mountPoint, filling }: Disk) {
  const series = `${diskMetricSubject(hostId, mountPoint)}/usedRatio`;
  // In whole hours, so that a slightly different forecast needs no new request.
  const lengthMs = Math.ceil(filling.observedMs / 3_600_000) * 3_600_000;
  const recording = useChartRecording([series], { kind: 'latest', lengthMs });
  if (recording === null) return <p className="text-dim">Loading the disk's history…</p>;
  const curve = diskForecastCurve(recording.rows, series, filling);
  const [first, last] = [curve[0], curve.at(-1)];
  if (first === undefined || last === undefined)
    return <p className="text-dim">This console has no history of this disk.</p>;
  const time = (t: number) => (last.t - first.t > 2 * DAY_MS ? formatDay(t) : formatClock(t).slice(0, 5));
  return (
    <figure aria-label={`${mountPoint}: full about ${formatDay(filling.fullAtUnixMs)}`} className="h-40">
      <ResponsiveContainer>
        <ComposedChart data={[...curve]} accessibilityLayer={false} margin={{ top: 8, right: 12, bottom: 0, left: 0 }}>
          <CartesianGrid vertical={false} stroke="var(--color-line)" />
          <XAxis dataKey="t" type="number" domain={[first.t, last.t]} tickFormatter={time} tick={tick} />
          <YAxis domain={[0, 1]} ticks={[0, 0.5, 1]} tickFormatter={formatPercent} tick={tick} width={48} />
          <ReferenceLine x={filling.fullAtUnixMs} stroke="var(--color-warn)" strokeDasharray="3 3" />
          <Area
            dataKey="possible"
            stroke="none"
            fill="var(--color-warn)"
            fillOpacity={0.15}
            isAnimationActive={false}
          />
          <Line {...curveStyle} dataKey="used" stroke="var(--color-accent)" />
          <Line {...curveStyle} dataKey="expected" stroke="var(--color-warn)" strokeDasharray="5 4" />
        </ComposedChart>
      </ResponsiveContainer>
    </figure>
  );
}

export type DiskFillForecast = Extract<DiskForecast, { kind: 'fills' }>;

/** Values are in [0, 1]. null: unknown, or not in this part of the curve. */
interface CurvePoint {
  readonly t: number;
  readonly used: number | null;
  readonly expected: number | null;
  /** The range between the slowest and the fastest growth that the history allows. */
  readonly possible: readonly [number, number] | null;
}

/**
 * Computes the curve of how full a disk was and will be.
 * The measured values, then the forecast up to the latest time at which the disk is full. Empty if nothing was
 * measured.
 */
export function diskForecastCurve(
  rows: readonly SampleRow[],
  series: string,
  filling: DiskFillForecast,
): readonly CurvePoint[] {
  const measured = rows.map((row) => ({ t: row.t, used: seriesValueAt(row, series), expected: null, possible: null }));
  const last = measured.findLast(({ used }) => used !== null);
  if (last === undefined || last.used === null) return [];
  const { t: from, used } = last;
  const { earliestUnixMs, fullAtUnixMs, latestUnixMs } = filling;
  const shareAt = (t: number, fullAt: number) =>
    Math.min(1, used + ((1 - used) * (t - from)) / Math.max(1, fullAt - from));
  const ahead = [...new Set([from, earliestUnixMs, fullAtUnixMs, latestUnixMs])]
    .filter((t) => t >= from)
    .sort((a, b) => a - b)
    .map((t) => ({
      t,
      used: t === from ? used : null,
      expected: shareAt(t, fullAtUnixMs),
      possible: [shareAt(t, latestUnixMs), shareAt(t, earliestUnixMs)] as const,
    }));
  return [...measured.filter(({ t }) => t < from), ...ahead];
}
