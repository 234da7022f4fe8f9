/** Whether clients were served, and who led. */
import { memo, useContext } from 'react';
import { formatBallot } from '../../../electron/contract/model/model.ts';
import type { ValuePeriod } from '../../live/rows.ts';
import { nodeColour } from '../../ui/node-colour.ts';
import { ChartSubjectContext, useShownRecording } from '../chart-context.ts';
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

/** An outage links to its incident. */
export const AvailabilityLane = memo(function AvailabilityLane({ clusterId }: { clusterId: string }) {
  const [axis, events] = [useShownRecording(), useEventSpans()];
  return (
    <StateRibbon
      name="Availability"
      about="Clients"
      states={availabilityPeriodsIn(axis.rows, clusterId)}
      styleFor={(state) => serviceStyles[state]}
    >
      {events
        .filter(({ isOutage, href }) => isOutage && href)
        .map(({ text, href, ...period }) => (
          <a
            key={`${period.fromUnixMs} ${text}`}
            href={href}
            title={text}
            className="absolute inset-y-0 min-w-1"
            style={positionOnAxis(period, axis)}
          >
            <span className="sr-only">{text}</span>
          </a>
        ))}
    </StateRibbon>
  );
});

/** The majority's leader. `withDissent`: also a lane for each node that did not follow it. */
export const LeaderLanes = memo(function LeaderLanes(props: { clusterId: string; withDissent: boolean }) {
  const [{ rows }, { members }] = [useShownRecording(), useContext(ChartSubjectContext)];
  const styleOf = ({ leader, ballot }: LeaderTerm) => {
    if (leader === 0) return { text: 'no leader', colour: 'var(--color-bad)', severity: 2 };
    const name = members.find(({ memberSlot }) => memberSlot === leader)?.name ?? `member ${leader}`;
    return {
      text: name,
      detail: ballot === null ? '' : `, ballot ${formatBallot(ballot)}`,
      ...tinted(nodeColour(leader)),
    };
  };
  const agreed = leaderTermsIn(rows, props.clusterId);
  const differs = (own: ValuePeriod<LeaderTerm>) =>
    agreed.some(
      ({ value, fromUnixMs, toUnixMs }) =>
        value.leader !== 0 &&
        value.leader !== own.value.leader &&
        Math.min(toUnixMs, own.toUnixMs) - Math.max(fromUnixMs, own.fromUnixMs) > SAMPLING_MS,
    );
  return (
    <>
      <StateRibbon name="Leader" about="Leader" states={agreed} styleFor={styleOf} />
      {(props.withDissent ? members : []).map(({ nodeId, name, ...tenure }) => {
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
