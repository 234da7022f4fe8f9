/** The leader over time, as seen by the majority and by each node, so that disagreements are visible. */
import { memo } from 'react';
import { formatBallot } from '../../../electron/contract/model.ts';
import { panelColumns, pointedAt, useShownRecording } from '../chart-context.ts';
import { LeaderRibbon } from '../leader-ribbon.tsx';
import { figureAt, type Row, rowAt } from '../../live/rows.ts';
import { useStore } from '../../state/store.ts';
import { cn } from '../../ui/class-names.ts';
import { etcdNames } from '../../words/etcd-names.ts';
import type { ChartedMember } from './chart-lines.ts';

export const LeaderLanes = memo(function LeaderLanes(props: {
  clusterId: string;
  members: readonly ChartedMember[];
  withNodes?: boolean;
}) {
  const { clusterId, members } = props;
  const { rows } = useShownRecording();
  const nameOf = (memberSlot: number) =>
    members.find((member) => member.memberSlot === memberSlot)?.name ?? `member ${memberSlot}`;
  const reignOf = (row: Row | undefined) => {
    const [leader, ballot] = [figureAt(row, `${clusterId}/leader`), figureAt(row, `${clusterId}/ballot`)];
    if (leader === null) return 'unknown';
    return leader === 0 ? 'no leader' : `${nameOf(leader)}${ballot === null ? '' : ` · ${formatBallot(ballot)}`}`;
  };
  return (
    <figure aria-label="Leader and ballot" className={cn(panelColumns, 'relative items-center gap-y-[3px] pb-2')}>
      <figcaption className="flex items-baseline justify-between gap-2 px-3.5 text-xs">
        <h3 className="font-semibold text-dim" title={`Leader and ballot. ${etcdNames.ballot}`}>
          Leader
        </h3>
        <Reign rows={rows} nameOf={reignOf} />
      </figcaption>
      <LeaderRibbon series={`${clusterId}/leader`} className="h-[18px]" label={(_, at) => reignOf(rowAt(rows, at))} />
      <span />
      {props.withNodes &&
        members.map((member) => (
          <div key={member.nodeId} className="contents">
            <span className="truncate px-3.5 text-right text-2xs leading-none text-faint">seen by {member.name}</span>
            <LeaderRibbon series={`${member.nodeId}/believedLeader`} className="h-[5px]" />
            <span />
          </div>
        ))}
    </figure>
  );
});

function Reign({ rows, nameOf }: { rows: readonly Row[]; nameOf: (row: Row | undefined) => string }) {
  const at = useStore(pointedAt);
  return <span className="truncate font-medium">{nameOf(rowAt(rows, at))}</span>;
}
