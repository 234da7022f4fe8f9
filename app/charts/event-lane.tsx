/** The names of faults, changes and incidents, at their times. */
import { type ReactNode, useContext } from 'react';
import { isOutage } from '../../cluster-node/shared/contract/common/conditions.ts';
import { wasMemberDuring, type ChartMark } from '../../electron/contract/monitoring/history.ts';
import { type Incident, effectEndOf } from '../../electron/contract/incidents/incidents.ts';
import { incidentUrl } from '../live/incidents/incidents.ts';
import { ChartSubjectContext, IncidentOverlayContext, useShownRecording } from './chart-context.ts';
import { TimelineLane } from './lane.tsx';
import { outagesIn } from './leader-terms.ts';
import { type TimelineSpan, TimelineSpans } from './spans.tsx';

interface EventSpan extends TimelineSpan {
  readonly incident?: Incident;
  /** The span is a period in which clients were not served, and has the same edges as in the availability lane. */
  readonly isOutage?: true;
}

export function useEventSpans(): EventSpan[] {
  const { clusterId, faults, marks, incidents, members } = useContext(ChartSubjectContext);
  const hasLinks = useContext(IncidentOverlayContext) === null;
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
        const title = `${node?.name ?? 'A node'} ${crash.isKill ? 'was killed' : 'crashed'}`;
        // Only its moment is marked, because its duration would draw the outage a second time.
        return span({ title, fromUnixMs: crash.fromUnixMs, toUnixMs: crash.fromUnixMs }, 'bad');
      }),
    ),
    ...incidents.flatMap((incident): EventSpan[] => {
      const { title, level, beganAtUnixMs } = incident;
      const whole = {
        ...span({ title, fromUnixMs: beganAtUnixMs, toUnixMs: effectEndOf(incident) }, level),
        priority: level === 'bad' ? 2 : 1,
        incident,
      };
      if (whole.toUnixMs < axis.fromUnixMs) return [];
      const linked = { ...whole, href: hasLinks ? incidentUrl(incident) : undefined };
      const outages = (isOutage(incident) ? outagesIn(axis.rows, clusterId) : []).filter(
        ({ fromUnixMs, toUnixMs }) => fromUnixMs <= whole.toUnixMs && toUnixMs >= whole.fromUnixMs,
      );
      if (outages.length === 0) return [linked];
      return outages.map(({ fromUnixMs, toUnixMs }) => ({ ...linked, fromUnixMs, toUnixMs, isOutage: true }));
    }),
  ].filter(({ fromUnixMs, toUnixMs }) => fromUnixMs <= axis.toUnixMs && toUnixMs >= axis.fromUnixMs);
}

/** Renders nothing if the period has no events. `omitsOutages`: another lane shows them. */
export function EventLane({ omitsOutages, children }: { omitsOutages: boolean; children?: ReactNode }) {
  const spans = useEventSpans().filter((span) => !(omitsOutages && span.isOutage));
  const axis = useShownRecording();
  if (spans.length === 0) return null;
  return (
    <TimelineLane name="Events" about="Faults, changes and incidents" testId="event-lane">
      <TimelineSpans spans={spans} axis={axis} />
      {children}
    </TimelineLane>
  );
}
