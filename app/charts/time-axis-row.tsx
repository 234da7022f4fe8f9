import { useStore } from '../state/store.ts';
import { cn } from '../ui/class-names.ts';
import { timeAxis } from './axes.ts';
import { pointedAt, useShownRecording } from './chart-context.ts';
import { momentText, percentAt } from './time-axis.ts';

/** The labels of a time axis, and the selected time. `className` must position it. */
export function TimeAxis({ className }: { className: string }) {
  const recording = useShownRecording();
  const { ticks, tickFormatter } = timeAxis(recording);
  return (
    <div className={cn('@container h-4 text-2xs whitespace-nowrap text-faint', className)}>
      {recording.rows.length > 0 &&
        ticks.map((t) => (
          <span
            key={t}
            className={cn('absolute -translate-x-1/2', ticks.length > 4 && '@max-md:even:hidden')}
            style={{ left: `${percentAt(t, recording)}%` }}
          >
            {tickFormatter(t)}
          </span>
        ))}
      <PointedTime />
    </div>
  );
}

function PointedTime() {
  const [axis, at] = [useShownRecording(), useStore(pointedAt)];
  if (at === null) return null;
  const percent = percentAt(at, axis);
  return (
    <span
      data-testid="pointed-at"
      className="absolute rounded bg-text px-1.5 font-medium text-bg"
      style={{ left: `${percent}%`, translate: `-${percent}%` }}
    >
      {momentText(at, axis)}
    </span>
  );
}
