import { useMemo } from 'react';
import { useStore } from '../state/store.ts';
import { formatClock, formatDay } from '../words/format.ts';
import { timeAxis } from './axes.ts';
import { panelColumns, pointedAt, useShownRecording } from './chart-context.ts';
import { percentAt } from './time-axis.ts';

const DAY_MS = 24 * 3_600_000;

/** The labels of the time axis, and the time under the pointer. */
export function TimeAxis() {
  const recording = useShownRecording();
  const at = useStore(pointedAt);
  const { ticks, tickFormatter } = useMemo(() => timeAxis(recording), [recording]);
  const isLong = recording.toUnixMs - recording.fromUnixMs > DAY_MS / 2;
  return (
    <div className={`${panelColumns} h-6 text-2xs text-faint`}>
      <span className="px-3.5 pt-0.5 text-right">{at === null ? 'latest figures' : 'figures at'}</span>
      <div className="relative">
        {recording.rows.length > 0 &&
          ticks.map((t) => (
            <span
              key={t}
              className="absolute top-0.5 -translate-x-1/2 whitespace-nowrap"
              style={{ left: `${percentAt(t, recording)}%` }}
            >
              {tickFormatter(t)}
            </span>
          ))}
        {at !== null && (
          <span
            data-testid="pointed-at"
            className="absolute top-0 z-10 -translate-x-1/2 rounded bg-text px-1.5 py-px font-medium whitespace-nowrap text-bg"
            style={{ left: `${percentAt(at, recording)}%` }}
          >
            {isLong && formatDay(at)} {formatClock(at)}
          </span>
        )}
      </div>
    </div>
  );
}
