import { heldValues } from '../live/rows.ts';
import { useShownRecording } from './chart-context.ts';
import { type ChartLine, isUnknown } from './chart-line.ts';
import { placeOf } from './time-axis.ts';

/**
 * Marks the times for which no line has data, including the time before the first row and after the last, unless it is
 * very short.
 */
export function UnknownPeriods({ lines }: { lines: readonly ChartLine[] }) {
  const recording = useShownRecording();
  const { rows, fromUnixMs, toUnixMs } = recording;
  const lengthMs = toUnixMs - fromUnixMs;
  const ends = [
    { fromUnixMs, toUnixMs: rows[0]?.t ?? toUnixMs },
    { fromUnixMs: rows.at(-1)?.t ?? toUnixMs, toUnixMs },
  ].filter((end) => end.toUnixMs - end.fromUnixMs > lengthMs / 50);
  const within = heldValues(rows, (row) => isUnknown(lines, row)).filter(({ value }) => value);
  return (
    <div className="absolute inset-y-0 right-[58px] left-0">
      {[...within, ...ends].map((period) => (
        <span
          key={period.fromUnixMs}
          className="hatched absolute inset-y-0.5 flex items-center justify-center overflow-hidden text-2xs text-faint"
          style={placeOf(period, recording)}
        >
          {period.toUnixMs - period.fromUnixMs > lengthMs / 8 && (
            <span className="rounded-sm bg-panel px-1.5">unknown</span>
          )}
        </span>
      ))}
    </div>
  );
}
