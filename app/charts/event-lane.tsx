/** The names of faults, changes and incidents, at their times. */
import { type ReactNode, useContext } from 'react';
import { wasMemberDuring, type ChartMark } from '../../electron/contract/history.ts';
import type { Incident } from '../../electron/contract/incidents.ts';
import { ChartSubjectContext, useShownRecording } from './chart-context.ts';
import { TimelineLane } from './lane.tsx';
import { type TimelineSpan, TimelineSpans } from './spans.tsx';

export function useEventSpans(): (TimelineSpan & { readonly incident?: Incident })[] {
  const { faults, marks, incidents, members } = useContext(ChartSubjectContext);
  const axis = useShownRecording();
  const span = ({ title, fromUnixMs, toUnixMs }: ChartMark, colour: string) => ({
    text: title,
    colour: `var(--color-${colour})`,
    fromUnixMs,
    toUnixMs: toUnixMs ?? axis.toUnixMs,
  });
  const symptoms = incidents.flatMap((incident) => [incident, ...(incident.symptoms ?? [])]);
  return [
    ...marks.map((mark) => span(mark, 'accent')),
    ...faults.map((fault) => span({ ...fault, title: `Fault: ${fault.title}` }, 'fault')),
    ...symptoms.flatMap(({ crashes = [], hostId }) =>
      crashes.map((crash) => {
        const node = members.find((member) => member.hostId === hostId && wasMemberDuring(member, crash));
        return span({ ...crash, title: `${node?.name ?? 'A node'} ${crash.isKill ? 'was killed' : 'crashed'}` }, 'bad');
      }),
    ),
    ...incidents.map((incident) => {
      const { title, level, beganAtUnixMs, endedAtUnixMs } = incident;
      const priority = level === 'bad' ? 2 : 1;
      return { ...span({ title, fromUnixMs: beganAtUnixMs, toUnixMs: endedAtUnixMs }, level), priority, incident };
    }),
  ].filter(({ fromUnixMs, toUnixMs }) => fromUnixMs <= axis.toUnixMs && toUnixMs >= axis.fromUnixMs);
}

/** Renders nothing if the period has no events. */
export function EventLane({ children }: { children?: ReactNode }) {
  const [spans, axis] = [useEventSpans(), useShownRecording()];
  if (spans.length === 0) return null;
  return (
    <TimelineLane name="Events" about="Faults, changes and incidents" testId="event-lane">
      <TimelineSpans spans={spans} axis={axis} />
      {children}
    </TimelineLane>
  );
}
