/** Rows on the charts' time axis: the scrubber, incidents with their symptoms, and events with actions and notes. */
import { useEffect, useRef } from 'react';
import type { Happenings, Outline } from '../../../electron/contract/incidents.ts';
import { onAxis, pointedAt, useShownRecording } from '../../charts/chart-context.ts';
import { Lane } from '../../charts/lane.tsx';
import { Spans } from '../../charts/spans.tsx';
import { percentAt } from '../../charts/time-axis.ts';
import { figureAt, rowAt } from '../../live/rows.ts';
import { useLinkAtTime } from '../../route/router.ts';
import { useStore } from '../../state/store.ts';
import { cn } from '../../ui/class-names.ts';
import { EventIcon } from '../../ui/event-icon.tsx';
import { formatClock, formatCount } from '../../words/format.ts';
import { holdMoment } from './address.ts';
import { chronicleOf } from './chronicle.ts';

/** Charts and lists follow it while it moves. The address gets the moment when it is released. */
export function Scrubber({ outline, isLive }: { outline: Outline; isLive: boolean }) {
  const { rows, fromUnixMs, toUnixMs } = useShownRecording();
  const at = useStore(pointedAt) ?? toUnixMs;
  const linkTo = useLinkAtTime();
  const slot = Math.max(
    0,
    ...outline.members.map(({ nodeId }) => figureAt(rowAt(rows, at), `${nodeId}/decidedUpTo`) ?? 0),
  );
  const input = useRef<HTMLInputElement>(null);
  // Not a controlled input: the store reports a change a frame later, and React would undo the move until then.
  useEffect(() => {
    if (input.current !== null) input.current.valueAsNumber = (at - fromUnixMs) / 1000;
  }, [at, fromUnixMs]);
  const release = () => {
    const moment = pointedAt.get();
    if (moment !== null) holdMoment(moment);
  };
  return (
    <div className={cn(onAxis, 'flex flex-col-reverse text-2xs')}>
      <span className="h-4 text-right">
        {isLive && slot > 0 && (
          <a
            className="text-accent underline"
            href={linkTo({ screen: 'cluster', clusterId: outline.clusterId, tab: 'log', slot })}
          >
            Open the Paxos log at this time (slot {formatCount(slot)})
          </a>
        )}
      </span>
      <input
        ref={input}
        type="range"
        aria-label="Scrubber"
        aria-valuetext={formatClock(at)}
        className="-mx-2 w-auto accent-accent"
        max={(toUnixMs - fromUnixMs) / 1000}
        onInput={(event) => pointedAt.set(fromUnixMs + event.currentTarget.valueAsNumber * 1000)}
        onPointerUp={release}
        onKeyUp={release}
      />
    </div>
  );
}

export function Lanes({ happenings }: { happenings: Happenings }) {
  const axis = useShownRecording();
  const spans = happenings.incidents
    .flatMap((incident) => [incident, ...(incident.symptoms ?? [])])
    .map(({ title, level, beganAtUnixMs, endedAtUnixMs }) => ({
      text: title,
      colour: `var(--color-${level})`,
      fromUnixMs: beganAtUnixMs,
      toUnixMs: endedAtUnixMs ?? axis.toUnixMs,
    }));
  return (
    <>
      {spans.length > 0 && (
        <Lane name="Incidents" about="Incidents and their symptoms">
          <Spans spans={spans} axis={axis} />
        </Lane>
      )}
      <Lane name="Entries" about="One mark for each event in the list">
        <div aria-hidden className="relative h-5">
          {chronicleOf(happenings, axis).map(({ key, atUnixMs, level }) => (
            <span
              key={key}
              className="absolute -translate-x-1/2 rounded-full bg-panel"
              style={{ left: `${percentAt(atUnixMs, axis)}%` }}
            >
              <EventIcon level={level} />
            </span>
          ))}
        </div>
      </Lane>
    </>
  );
}
