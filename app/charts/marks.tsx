/** Marks behind all charts of a panel: ticks, faults, times without a leader, and changes of leader. */
import { memo } from 'react';
import type { FaultPeriod } from '../../electron/contract/history.ts';
import type { Recording } from '../live/recording.ts';
import { figureAt, type Held, heldValues } from '../live/rows.ts';
import { cn } from '../ui/class-names.ts';
import { overPlots } from './chart-context.ts';
import { percentAt, placeOf, timeTicks } from './time-axis.ts';

/** More changes than this are not drawn, because the lines would cover the charts. `LeaderRibbon` shows all. */
const MOST_CHANGES = 40;

interface MarksProps {
  recording: Recording;
  faults: readonly FaultPeriod[];
  clusterId: string | null;
}

export const Marks = memo(function Marks({ recording, faults, clusterId }: MarksProps) {
  const reigns = clusterId === null ? [] : heldValues(recording.rows, (row) => figureAt(row, `${clusterId}/leader`));
  const changes = changesOf(reigns);
  return (
    <div aria-hidden className={cn(overPlots, 'overflow-hidden')}>
      {timeTicks(recording).map((atUnixMs) => (
        <span
          key={atUnixMs}
          className="absolute inset-y-0 border-l border-line/70"
          style={{ left: `${percentAt(atUnixMs, recording)}%` }}
        />
      ))}
      {faults
        .filter((period) => (period.toUnixMs ?? recording.toUnixMs) >= recording.fromUnixMs)
        .map((period) => (
          <span
            key={period.faultId}
            data-testid="fault-shade"
            className="absolute inset-y-0 border-x border-dashed border-fault/70 bg-fault/12"
            style={placeOf(
              { fromUnixMs: period.fromUnixMs, toUnixMs: period.toUnixMs ?? recording.toUnixMs },
              recording,
            )}
          />
        ))}
      {reigns
        .filter(({ value }) => value === 0)
        .map((whole) => (
          <span
            key={whole.fromUnixMs}
            className="absolute inset-y-0 min-w-px bg-bad/18"
            style={placeOf(whole, recording)}
          />
        ))}
      {changes.length <= MOST_CHANGES &&
        changes.map((atUnixMs) => (
          <span
            key={atUnixMs}
            data-testid="leader-change"
            className="absolute inset-y-0 border-l border-accent/70"
            style={{ left: `${percentAt(atUnixMs, recording)}%` }}
          />
        ))}
    </div>
  );
});

/** When a different node became leader, also after a time without one. */
function changesOf(reigns: readonly Held<number | null>[]): readonly number[] {
  const led = reigns.filter(({ value }) => value !== null && value !== 0);
  return led.flatMap((reign, at) => {
    const before = led[at - 1];
    return before === undefined || before.value === reign.value ? [] : [reign.fromUnixMs];
  });
}
