/** Puts and deletes over time. Each has its own scale, so that a deletion shows beside many puts. Dragging selects a period. */
import { useMemo } from 'react';
import type { WriteActivityBucket } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import { formatDuration, pluralizeWithCommas } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Period } from '../../../../../electron/contract/basics/period.ts';
import { ChartRecordingContext } from '../../../../charts/chart-context.ts';
import { Crosshair } from '../../../../charts/crosshair.tsx';
import { positionOnAxis } from '../../../../charts/time-axis.ts';
import { TimeAxis } from '../../../../charts/time-axis-row.tsx';
import { columnsToSampleRows } from '../../../../live/rows.ts';
import { cn } from '../../../../ui/class-names.ts';
import { formatCompactCount } from '../../../../words/format.ts';

const MAX_BARS = 120;
const ROUND_SECONDS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600];

/** The round length of time that one bar stands for. */
export function activityBucketMsOf({ fromUnixMs, toUnixMs }: Period): number {
  const least = (toUnixMs - fromUnixMs) / 1000 / MAX_BARS;
  return 1000 * (ROUND_SECONDS.find((seconds) => seconds >= least) ?? Math.ceil(least / 3600) * 3600);
}

const lanes = [
  { name: 'puts', label: 'Puts', variant: 'bg-accent' },
  { name: 'deletes', label: 'Deletes', variant: 'bg-bad' },
] as const;

/** `buckets` null: not loaded yet. */
export function KeyActivityChart({
  period,
  buckets,
}: {
  period: Period;
  buckets: readonly WriteActivityBucket[] | null;
}) {
  const { fromUnixMs, toUnixMs } = period;
  const axis = useMemo(
    () => ({ fromUnixMs, toUnixMs, rows: columnsToSampleRows({ atUnixMs: [fromUnixMs], series: {} }), notice: null }),
    [fromUnixMs, toUnixMs],
  );
  const bucketMs = activityBucketMsOf(period);
  const total = (name: 'puts' | 'deletes') => (buckets ?? []).reduce((sum, one) => sum + one[name], 0);
  const said = `${pluralizeWithCommas(total('puts'), 'key')} put and ${pluralizeWithCommas(total('deletes'), 'key')} deleted`;
  const valuesAt = (at: number) => {
    const { puts = 0, deletes = 0 } = buckets?.find(({ atUnixMs }) => at >= atUnixMs && at < atUnixMs + bucketMs) ?? {};
    return `${pluralizeWithCommas(puts, 'put')} and ${pluralizeWithCommas(deletes, 'delete')} in ${formatDuration(bucketMs)}`;
  };
  return (
    <ChartRecordingContext value={axis}>
      <figure
        aria-label={`Puts and deletes over time. ${buckets === null ? 'Loading' : said}.`}
        className="shrink-0 border-b border-line pt-3 pr-4 pb-6 pl-32"
        data-testid="changes-chart"
      >
        <div aria-hidden className="relative grid gap-1.5">
          {lanes.map(({ name, label, variant }) => {
            const top = Math.max(0, ...(buckets ?? []).map((one) => one[name]));
            return (
              <div key={name} className="relative h-9 border-b border-line">
                <p className="absolute right-full bottom-0 w-28 text-2xs text-faint">
                  <b className="block text-xs font-semibold text-text">{label}</b>
                  {buckets === null
                    ? '…'
                    : top === 0
                      ? 'none'
                      : `up to ${formatCompactCount(top)} in ${formatDuration(bucketMs)}`}
                </p>
                {buckets
                  ?.filter((one) => one[name] > 0)
                  .map(({ atUnixMs, [name]: count }) => (
                    <span
                      key={atUnixMs}
                      className={cn('absolute bottom-0 min-h-0.5 min-w-1 rounded-t-xs border-r border-panel', variant)}
                      style={{
                        ...positionOnAxis({ fromUnixMs: atUnixMs, toUnixMs: atUnixMs + bucketMs }, axis),
                        height: `${(100 * count) / top}%`,
                      }}
                    />
                  ))}
              </div>
            );
          })}
          {buckets !== null && <Crosshair renderValues={valuesAt} />}
          <TimeAxis className="absolute inset-x-0 top-full mt-1" />
        </div>
      </figure>
    </ChartRecordingContext>
  );
}
