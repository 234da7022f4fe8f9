/** Whether clients were served, and who led. */
import { memo, useContext } from 'react';
import { formatBallot } from '../../../electron/contract/model.ts';
import { addressOf } from '../../live/incidents/incidents.ts';
import type { Held } from '../../live/rows.ts';
import { nodeColour } from '../../ui/node-colour.ts';
import { AboutContext, InquiryContext, useShownRecording } from '../chart-context.ts';
import { useEventSpans } from '../event-lane.tsx';
import { type Reign, reignsIn, serviceIn } from '../reigns.ts';
import { Ribbon } from '../ribbon.tsx';
import { placeOf } from '../time-axis.ts';

const tinted = (colour: string) => ({
  colour: `color-mix(in srgb, ${colour} 28%, var(--color-panel))`,
  ink: 'var(--color-text)',
});

const serviceLooks = {
  served: { text: 'served', ...tinted('var(--color-ok)') },
  impaired: { text: 'partly served', colour: 'var(--color-warn)', severity: 1 },
  stopped: { text: 'not served', colour: 'var(--color-bad)', severity: 2 },
} as const;

/** Nodes are sampled at different moments, so they seem to disagree this long after each election. */
const SAMPLING_MS = 3000;

/** Each incident underlines its period, and links to its page. */
export const AvailabilityLane = memo(function AvailabilityLane({ clusterId }: { clusterId: string }) {
  const [axis, events, inquiry] = [useShownRecording(), useEventSpans(), useContext(InquiryContext)];
  return (
    <Ribbon
      name="Availability"
      about="Clients"
      states={serviceIn(axis.rows, clusterId)}
      lookOf={(state) => serviceLooks[state]}
    >
      <div className="relative -mb-1 h-3">
        {events.map(
          ({ incident, text, colour, ...period }) =>
            incident && (
              <a
                key={`${period.fromUnixMs} ${text}`}
                href={inquiry === null ? addressOf(incident) : undefined}
                title={text}
                className="absolute inset-y-0 min-w-2 bg-clip-content py-[3px] hover:py-px"
                style={{ ...placeOf(period, axis), backgroundColor: colour }}
              >
                <span className="sr-only">{text}</span>
              </a>
            ),
        )}
      </div>
    </Ribbon>
  );
});

/** The majority's leader, and a lane for each node that did not follow it. */
export const LeaderLanes = memo(function LeaderLanes({ clusterId }: { clusterId: string }) {
  const [{ rows }, { members }] = [useShownRecording(), useContext(AboutContext)];
  const lookOf = ({ leader, ballot }: Reign) => {
    if (leader === 0) return { text: 'no leader', colour: 'var(--color-bad)', severity: 2 };
    const name = members.find(({ memberSlot }) => memberSlot === leader)?.name ?? `member ${leader}`;
    return { text: ballot === null ? name : `${name} · ${formatBallot(ballot)}`, ...tinted(nodeColour(leader)) };
  };
  const agreed = reignsIn(rows, clusterId);
  const differs = (own: Held<Reign>) =>
    agreed.some(
      ({ value, fromUnixMs, toUnixMs }) =>
        value.leader !== 0 &&
        value.leader !== own.value.leader &&
        Math.min(toUnixMs, own.toUnixMs) - Math.max(fromUnixMs, own.fromUnixMs) > SAMPLING_MS,
    );
  return (
    <>
      <Ribbon name="Leader" about="Leader and ballot" states={agreed} lookOf={lookOf} />
      {members.map(({ nodeId, name, ...tenure }) => {
        const own = reignsIn(rows, nodeId);
        return (
          own.some(differs) && (
            <Ribbon
              key={nodeId}
              name={name}
              about={`Leader as seen by ${name}`}
              states={own}
              tenure={tenure}
              lookOf={lookOf}
            />
          )
        );
      })}
    </>
  );
});
