/** Whether clients were served, and who led. */
import { memo, useContext } from 'react';
import { formatBallot } from '../../../electron/contract/model.ts';
import { incidentUrl } from '../../live/incidents/incidents.ts';
import type { ValuePeriod } from '../../live/rows.ts';
import { nodeColour } from '../../ui/node-colour.ts';
import { ChartSubjectContext, IncidentOverlayContext, useShownRecording } from '../chart-context.ts';
import { useEventSpans } from '../event-lane.tsx';
import { availabilityPeriodsIn, type LeaderTerm, leaderTermsIn } from '../leader-terms.ts';
import { StateRibbon } from '../ribbon.tsx';
import { positionOnAxis } from '../time-axis.ts';

const tinted = (colour: string) => ({
  colour: `color-mix(in srgb, ${colour} 28%, var(--color-panel))`,
  ink: 'var(--color-text)',
});

const serviceStyles = {
  served: { text: 'served', ...tinted('var(--color-ok)') },
  impaired: { text: 'partly served', colour: 'var(--color-warn)', severity: 1 },
  stopped: { text: 'not served', colour: 'var(--color-bad)', severity: 2 },
} as const;

/**
 * Shorter disagreements about the leader are ignored. They follow each election, because nodes are sampled at different
 * times.
 */
const SAMPLING_MS = 3000;

/** Each incident underlines its period, and links to its page. */
export const AvailabilityLane = memo(function AvailabilityLane({ clusterId }: { clusterId: string }) {
  const [axis, events, overlay] = [useShownRecording(), useEventSpans(), useContext(IncidentOverlayContext)];
  return (
    <StateRibbon
      name="Availability"
      about="Clients"
      states={availabilityPeriodsIn(axis.rows, clusterId)}
      styleFor={(state) => serviceStyles[state]}
    >
      <div className="relative -mb-1 h-3">
        {events.map(
          ({ incident, text, colour, ...period }) =>
            incident && (
              <a
                key={`${period.fromUnixMs} ${text}`}
                href={overlay === null ? incidentUrl(incident) : undefined}
                title={text}
                className="absolute inset-y-0 min-w-2 bg-clip-content py-[3px] hover:py-px"
                style={{ ...positionOnAxis(period, axis), backgroundColor: colour }}
              >
                <span className="sr-only">{text}</span>
              </a>
            ),
        )}
      </div>
    </StateRibbon>
  );
});

/** The majority's leader, and a lane for each node that did not follow it. */
export const LeaderLanes = memo(function LeaderLanes({ clusterId }: { clusterId: string }) {
  const [{ rows }, { members }] = [useShownRecording(), useContext(ChartSubjectContext)];
  const styleOf = ({ leader, ballot }: LeaderTerm) => {
    if (leader === 0) return { text: 'no leader', colour: 'var(--color-bad)', severity: 2 };
    const name = members.find(({ memberSlot }) => memberSlot === leader)?.name ?? `member ${leader}`;
    return { text: ballot === null ? name : `${name} · ${formatBallot(ballot)}`, ...tinted(nodeColour(leader)) };
  };
  const agreed = leaderTermsIn(rows, clusterId);
  const differs = (own: ValuePeriod<LeaderTerm>) =>
    agreed.some(
      ({ value, fromUnixMs, toUnixMs }) =>
        value.leader !== 0 &&
        value.leader !== own.value.leader &&
        Math.min(toUnixMs, own.toUnixMs) - Math.max(fromUnixMs, own.fromUnixMs) > SAMPLING_MS,
    );
  return (
    <>
      <StateRibbon name="Leader" about="Leader and ballot" states={agreed} styleFor={styleOf} />
      {members.map(({ nodeId, name, ...tenure }) => {
        const own = leaderTermsIn(rows, nodeId);
        return (
          own.some(differs) && (
            <StateRibbon
              key={nodeId}
              name={name}
              about={`Leader as seen by ${name}`}
              states={own}
              tenure={tenure}
              styleFor={styleOf}
            />
          )
        );
      })}
    </>
  );
});
