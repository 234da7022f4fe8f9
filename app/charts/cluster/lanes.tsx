/** Whether clients were served, and who led. */
import { memo } from 'react';
import { clientStates } from '../../../cluster-node/shared/contract/clients/client-service.ts';
import { formatBallot } from '../../../electron/contract/model.ts';
import { seriesKey } from '../../../electron/contract/series.ts';
import { figureAt, type Held } from '../../live/rows.ts';
import { nodeColour } from '../../ui/node-colour.ts';
import { useShownRecording } from '../chart-context.ts';
import { statesIn } from '../gaps.ts';
import { type Reign, reignsIn } from '../reigns.ts';
import { Ribbon } from '../ribbon.tsx';
import type { ChartedMember } from './cluster-specs.ts';

const serviceLooks = {
  served: { text: 'served', colour: 'var(--color-okwash)', ink: 'var(--color-ok)' },
  impaired: { text: 'partly served', colour: 'var(--color-warn)' },
  stopped: { text: 'not served', colour: 'var(--color-bad)' },
} as const;

/** Nodes are sampled at different moments, so they seem to disagree this long after each election. */
const SAMPLING_MS = 3000;

export const ClientsLane = memo(function ClientsLane({ clusterId }: { clusterId: string }) {
  const series = seriesKey(clusterId, 'clientService');
  const states = statesIn(useShownRecording().rows, (row) => clientStates[figureAt(row, series) ?? -1] ?? null);
  return <Ribbon name="Clients" about="Clients" states={states} lookOf={(state) => serviceLooks[state]} />;
});

/** `withDissent`: adds a lane for each node that did not follow the majority's leader. */
export const LeaderLanes = memo(function LeaderLanes(props: {
  clusterId: string;
  members: readonly ChartedMember[];
  withDissent: boolean;
}) {
  const { clusterId, members } = props;
  const { rows } = useShownRecording();
  const lookOf = ({ leader, ballot }: Reign) => {
    if (leader === 0) return { text: 'no leader', colour: 'var(--color-bad)' };
    const name = members.find(({ memberSlot }) => memberSlot === leader)?.name ?? `member ${leader}`;
    return { text: ballot === null ? name : `${name} · ${formatBallot(ballot)}`, colour: nodeColour(leader) };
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
      {(props.withDissent ? members : []).map(({ nodeId, name }) => {
        const own = reignsIn(rows, nodeId);
        return (
          own.some(differs) && (
            <Ribbon key={nodeId} name={name} about={`Leader as seen by ${name}`} states={own} lookOf={lookOf} />
          )
        );
      })}
    </>
  );
});
