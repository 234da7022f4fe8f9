import { formatDuration } from '../../cluster-node/contract/wording.ts';
import type { FaultPeriod } from '../../electron/contract/history.ts';
import { useStore } from '../state/store.ts';
import { formatClock } from '../words/format.ts';
import { panelColumns, pointedAt, useShownRecording } from './chart-context.ts';
import { placeOf } from './time-axis.ts';

/** The names of the faults, above the charts, at the times when they were active. */
export function FaultLane({ faults }: { faults: readonly FaultPeriod[] }) {
  const recording = useShownRecording();
  const { fromUnixMs, toUnixMs } = recording;
  const shown = faults.filter((period) => period.fromUnixMs <= toUnixMs && (period.toUnixMs ?? toUnixMs) >= fromUnixMs);
  const at = useStore(pointedAt) ?? toUnixMs;
  const holding = shown.filter((period) => period.fromUnixMs <= at && (period.toUnixMs ?? at) >= at);
  return (
    <div className={`${panelColumns} relative pb-1.5`} data-testid="fault-lane">
      <span className="flex items-baseline justify-between gap-2 px-3.5 pt-2 text-xs">
        <h3 className="font-semibold text-dim">Faults</h3>
        <span className={holding.length > 0 ? 'font-medium text-fault' : 'text-faint'}>
          {holding.length > 0 ? `${holding.length} active` : shown.length === 0 ? 'none' : `${shown.length} ended`}
        </span>
      </span>
      <span className="relative mt-2 h-4 overflow-hidden text-2xs">
        {shown.map((period) => (
          <span
            key={period.faultId}
            title={period.title}
            className="whole-or-hidden absolute inset-y-0 min-w-1 rounded-sm bg-fault font-medium text-bg"
            style={placeOf({ fromUnixMs: period.fromUnixMs, toUnixMs: period.toUnixMs ?? toUnixMs }, recording)}
          >
            <span className="sr-only">
              From {formatClock(period.fromUnixMs)} for{' '}
              {formatDuration((period.toUnixMs ?? toUnixMs) - period.fromUnixMs)}:{' '}
            </span>
            <span className="px-1.5">{period.title}</span>
          </span>
        ))}
      </span>
    </div>
  );
}
