/** Marks behind a chart's curves: faults, changes, outages, and changes of leader. */
import { memo, useContext } from 'react';
import { ChartSubjectContext, IncidentOverlayContext, useShownRecording } from './chart-context.ts';
import { useEventSpans } from './event-lane.tsx';
import { leaderTermsIn, outagesIn } from './leader-terms.ts';
import { positionOnAxis } from './time-axis.ts';

/** More changes of leader than this are not drawn, because the lines would cover the chart. The leader's lane shows all. */
const MAX_CHANGES = 12;

export const ChartMarks = memo(function Marks() {
  const [axis, events, { clusterId }] = [useShownRecording(), useEventSpans(), useContext(ChartSubjectContext)];
  const shadesIncidents = useContext(IncidentOverlayContext) !== null;
  const reigns = clusterId === null ? [] : leaderTermsIn(axis.rows, clusterId);
  const led = reigns.filter(({ value }) => value.leader !== 0);
  const changes = led.filter(({ value }, at) => at > 0 && led[at - 1]?.value.leader !== value.leader);
  return (
    <>
      {events
        .filter(({ incident, isOutage }) => !incident || (shadesIncidents && !isOutage))
        .map((event) => (
          <span
            key={`${event.fromUnixMs} ${event.text}`}
            className="absolute inset-y-0 border-l border-current/30 bg-current/8"
            style={{ ...positionOnAxis(event, axis), color: event.colour }}
          />
        ))}
      {/* The shading is grey, so that red lines stay visible on it. */}
      {outagesIn(axis.rows, clusterId).map((outage) => (
        <span
          key={outage.fromUnixMs}
          className="absolute inset-y-0 min-w-0.5 bg-text/12"
          style={positionOnAxis(outage, axis)}
        />
      ))}
      {changes.length <= MAX_CHANGES &&
        changes.map((reign) => (
          <span
            key={reign.fromUnixMs}
            className="absolute inset-y-0 border-l border-dashed border-edge"
            style={positionOnAxis(reign, axis)}
          />
        ))}
    </>
  );
});
