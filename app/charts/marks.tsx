/** Marks behind a chart's curves: ticks, faults, changes, times without a leader, and changes of leader. */
import { memo, useContext } from 'react';
import { cn } from '../ui/class-names.ts';
import { AboutContext, useShownRecording } from './chart-context.ts';
import { useEventSpans } from './event-lane.tsx';
import { reignsIn } from './reigns.ts';
import { percentAt, placeOf, timeTicks } from './time-axis.ts';

/** More changes of leader than this are not drawn, because the lines would cover the chart. The leader's lane shows all. */
const MOST_CHANGES = 12;

export const Marks = memo(function Marks() {
  const [axis, events, { clusterId }] = [useShownRecording(), useEventSpans(), useContext(AboutContext)];
  const reigns = clusterId === null ? [] : reignsIn(axis.rows, clusterId);
  const led = reigns.filter(({ value }) => value.leader !== 0);
  const changes = led.filter(({ value }, at) => at > 0 && led[at - 1]?.value.leader !== value.leader);
  const lineAt = (atUnixMs: number, className: string) => (
    <span
      key={atUnixMs}
      className={cn('absolute inset-y-0 border-l', className)}
      style={{ left: `${percentAt(atUnixMs, axis)}%` }}
    />
  );
  return (
    <>
      {timeTicks(axis).map((atUnixMs) => lineAt(atUnixMs, 'border-line/70'))}
      {events.map((event) => (
        <span
          key={`${event.fromUnixMs} ${event.text}`}
          className={cn(
            'absolute inset-y-0 border-l border-dashed',
            event.isFault ? 'border-fault/70 bg-fault/10' : 'border-accent/70 bg-accent/6',
          )}
          style={placeOf(event, axis)}
        />
      ))}
      {reigns
        .filter(({ value }) => value.leader === 0)
        .map((period) => (
          <span
            key={period.fromUnixMs}
            className="absolute inset-y-0 min-w-px bg-bad/18"
            style={placeOf(period, axis)}
          />
        ))}
      {changes.length <= MOST_CHANGES && changes.map(({ fromUnixMs }) => lineAt(fromUnixMs, 'border-edge'))}
    </>
  );
});
