/**
 * Shows the log as it is on the acceptors' disks, one lane per node, and which values are chosen. It works without a
 * quorum too: nodes that do not answer are shown as unknown.
 */
import { memo, type ReactNode, useState } from 'react';
import { formatBallot } from '../../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { AcceptorView, SlotVerdict } from '../../../../electron/contract/monitoring/slots.ts';
import { replaceRoute } from '../../../route/router.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { ReadAgo, UnknownValue } from '../../../ui/figures.tsx';
import { NodeColourSwatch } from '../../../ui/swatch.tsx';
import { formatCount } from '../../../words/format.ts';
import { PaxosLogToolbar } from './log-toolbar.tsx';
import { type SlotMarkKind, slotMarkLabels } from './mark.ts';
import { firstRetainedSlot, paxosLogLandmarksOf } from './positions.ts';
import { SlotDetailCard } from './slot-detail.tsx';
import { SlotLanes } from './slot-lanes.tsx';
import { SlotVerdictMark, slotVerdictLabels, SlotMark } from './slot-mark.tsx';
import type { SlotViewport } from './slot-view.ts';
import { usePaxosLog } from './use-log.ts';

export function PaxosLogTab({ cluster, chosen }: { cluster: ClusterView; chosen: number | null }) {
  const { clusterId } = cluster;
  const { view, rows, failure, newest, measure } = usePaxosLog(cluster, chosen);
  const [atFirst] = useState(cluster.decidedUpTo ?? 0);
  const shown = chosen ?? atFirst;
  const acceptors = rows?.acceptors ?? [];
  const begins = firstRetainedSlot(acceptors);
  const choose = (slot: number) => {
    // Needed if the slot is selected already but not visible.
    view.show(slot);
    replaceRoute({ screen: 'cluster', clusterId, tab: 'log', slot });
  };
  return (
    <>
      <Card title="Log on each node's disk" aside={<ReadAgo at={rows?.atUnixMs ?? null} />}>
        <PaxosLogToolbar
          places={paxosLogLandmarksOf(acceptors)}
          newest={newest}
          follows={view.follows}
          onFollow={() => view.follow(!view.follows)}
          onGo={choose}
        />
        {failure !== null && <FailureNote failure={failure} className="mt-2" />}
        <div className="mt-3 grid grid-cols-[auto_minmax(0,1fr)] gap-x-3">
          {rows === null ? <span /> : <LaneNames acceptors={rows.acceptors} />}
          <div ref={measure}>
            {rows !== null && (
              <SlotLanes {...{ view, rows, begins, newest, chosen }} onMove={view.move} onChoose={choose} />
            )}
            {rows === null && failure === null && <BusyIndicator>Reading the log of every node…</BusyIndicator>}
            <LogScroller view={view} newest={newest} begins={begins} onGo={view.goTo} />
          </div>
        </div>
        <Notes acceptors={acceptors} />
        <div className="mt-3 border-t border-line pt-2.5">
          <Legend />
        </div>
      </Card>
      {chosen === null && (
        <p className="px-1 text-dim">
          Select a slot (a log position) to see its value, the nodes that store it, and whether they form a quorum,
          which makes it chosen (committed).
          {shown > 0 && ' Until you select one, a recent slot is shown:'}
        </p>
      )}
      {shown > 0 && <SlotDetailCard clusterId={clusterId} slot={shown} />}
    </>
  );
}

/** Messages: the log is empty, or a node does not answer and why. */
function Notes({ acceptors }: { acceptors: readonly AcceptorView[] }) {
  const answered = acceptors.filter(({ frontiers }) => frontiers !== null);
  const isEmpty = answered.length > 0 && answered.every(({ frontiers }) => frontiers?.acceptedUpTo === 0);
  return (
    <div className="mt-2 text-xs text-dim">
      {isEmpty && <p>The log is empty: nothing has been written to this cluster yet.</p>}
      {acceptors.map(
        ({ nodeId, name, reason }) =>
          reason !== null && (
            <p key={nodeId}>
              The log of <b className="font-medium text-text">{name}</b> is unknown: {reason}
            </p>
          ),
      )}
    </div>
  );
}

/** The names of the lanes, with each acceptor's promised ballot. Each has the height of its lane. */
const LaneNames = memo(function LaneNames({ acceptors }: { acceptors: readonly AcceptorView[] }) {
  return (
    <div className="pt-5">
      <p className="flex h-5 items-center text-2xs text-faint">chosen</p>
      {acceptors.map(({ nodeId, name, memberSlot, frontiers, heardAtUnixMs }) => (
        <div key={nodeId} className="flex h-9 flex-col justify-center leading-tight">
          <span className="flex items-center gap-2">
            <NodeColourSwatch memberSlot={memberSlot} />
            <span className="name truncate">{name}</span>
          </span>
          {frontiers === null ? (
            <UnknownValue at={heardAtUnixMs} className="self-start text-2xs" />
          ) : (
            <span className="pl-[18px] text-2xs whitespace-nowrap text-faint">
              promised <span className="font-mono">{formatBallot(frontiers.promised)}</span>
            </span>
          )}
        </div>
      ))}
    </div>
  );
});

const marks = (Object.keys(slotMarkLabels) as SlotMarkKind[]).filter((kind) => kind !== 'unwritten' && kind !== 'none');
const states = ['chosen', 'open', 'notChosen'] as const satisfies SlotVerdict['state'][];

/** Explains the marks. Shapes distinguish states; colours only identify nodes. */
const Legend = memo(function Legend() {
  const item = (label: string, mark: ReactNode) => (
    <li key={label} className="flex items-center gap-1.5">
      <span className="flex w-3.5 justify-center">{mark}</span>
      {label}
    </li>
  );
  return (
    <ul className="flex flex-wrap gap-x-4 gap-y-1 text-xs text-dim" aria-label="Legend">
      {states.map((state) => item(slotVerdictLabels[state], <SlotVerdictMark state={state} />))}
      {marks.map((kind) => item(slotMarkLabels[kind], <SlotMark kind={kind} colour="var(--color-dim)" />))}
    </ul>
  );
});

/** A scroll bar for the whole log. The hatched part has been removed from the log and is only in snapshots. */
function LogScroller(props: {
  view: SlotViewport;
  newest: number;
  /** The first slot that any node's log still has. */
  begins: number;
  onGo: (first: number) => void;
}) {
  const { view, newest, begins, onGo } = props;
  const last = Math.max(1, newest - Math.floor(view.visible) + 3);
  return (
    <div className="relative mt-2 h-5">
      <div aria-hidden className="absolute inset-x-0 top-1.5 h-2 overflow-hidden rounded-full bg-raise">
        <div className="hatched h-full bg-panel" style={{ width: `${((begins - 1) / Math.max(1, newest)) * 100}%` }} />
      </div>
      <input
        type="range"
        aria-label="Position in the log"
        aria-valuetext={`from slot ${formatCount(Math.floor(view.first))} of ${formatCount(newest)}`}
        min={1}
        max={last}
        step={1}
        value={Math.min(last, Math.floor(view.first))}
        onChange={(event) => onGo(event.target.valueAsNumber)}
        className="absolute inset-0 w-full cursor-grab appearance-none bg-transparent active:cursor-grabbing [&::-moz-range-thumb]:h-3.5 [&::-moz-range-thumb]:w-7 [&::-moz-range-thumb]:rounded-full [&::-moz-range-thumb]:border-0 [&::-moz-range-thumb]:bg-dim [&::-webkit-slider-thumb]:h-3.5 [&::-webkit-slider-thumb]:w-7 [&::-webkit-slider-thumb]:appearance-none [&::-webkit-slider-thumb]:rounded-full [&::-webkit-slider-thumb]:bg-dim"
        data-testid="log-scroller"
      />
    </div>
  );
}
