import { useStore } from '../state/store.ts';
import { cn } from '../ui/class-names.ts';
import { formatTimeZone } from '../words/format.ts';
import { hoveredTime, useShownRecording } from './chart-context.ts';
import { TimelineLane } from './lane.tsx';
import { formatAxisTime, axisPercentAt, timeAxisLabels } from './time-axis.ts';
import { useElementWidth } from './use-width.ts';

/** The labels of a time axis, and the selected time. `className` must position it. */
export function TimeAxis({ className }: { className: string }) {
  const recording = useShownRecording();
  const [widthPx, measure] = useElementWidth();
  return (
    <div ref={measure} className={cn('h-4 text-2xs whitespace-nowrap text-faint', className)}>
      {recording.rows.length > 0 &&
        timeAxisLabels(recording, widthPx).map(({ t, text }) => (
          <span key={t} className="absolute -translate-x-1/2" style={{ left: `${axisPercentAt(t, recording)}%` }}>
            {text}
          </span>
        ))}
      <PointedTime />
    </div>
  );
}

/** The axis of a panel's lanes. */
export function ZonedTimeAxis() {
  return (
    <TimelineLane name={formatTimeZone(useShownRecording().toUnixMs)} about="Time zone">
      <TimeAxis className="relative top-0.5" />
    </TimelineLane>
  );
}

function PointedTime() {
  const [axis, at] = [useShownRecording(), useStore(hoveredTime)];
  if (at === null) return null;
  const percent = axisPercentAt(at, axis);
  return (
    <span
      data-testid="pointed-at"
      className="absolute rounded bg-text px-1.5 font-medium text-bg"
      style={{ left: `${percent}%`, translate: `-${percent}%` }}
    >
      {formatAxisTime(at, axis)}
    </span>
  );
}
