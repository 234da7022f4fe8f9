import { memo } from 'react';
import { figureAt, heldValues } from '../live/rows.ts';
import { cn } from '../ui/class-names.ts';
import { nodeColour } from '../ui/node-colour.ts';
import { useShownRecording } from './chart-context.ts';
import { placeOf } from './time-axis.ts';

/** A band that shows who led over time. Red: no leader. Hatched: unknown. */
export const LeaderRibbon = memo(function LeaderRibbon(props: {
  series: string;
  className?: string;
  /** Text inside a section that is wide enough. */
  label?: (memberSlot: number, atUnixMs: number) => string;
}) {
  const recording = useShownRecording();
  const wideMs = (recording.toUnixMs - recording.fromUnixMs) / 12;
  return (
    <div aria-hidden className={cn('hatched relative h-1 overflow-hidden rounded-sm bg-raise', props.className)}>
      {heldValues(recording.rows, (row) => figureAt(row, props.series))
        .filter(({ value }) => value !== null)
        .map(({ value, ...period }) => (
          <span
            key={period.fromUnixMs}
            className={cn(
              'absolute inset-y-0 flex min-w-px items-center overflow-hidden px-2 text-2xs font-semibold whitespace-nowrap text-bg',
              value === 0 && 'bg-bad',
            )}
            style={{ ...placeOf(period, recording), ...(value === 0 ? {} : { background: nodeColour(value ?? 0) }) }}
          >
            {period.toUnixMs - period.fromUnixMs > wideMs &&
              props.label !== undefined &&
              (value === 0 ? 'no leader' : props.label(value ?? 0, period.fromUnixMs))}
          </span>
        ))}
    </div>
  );
});
