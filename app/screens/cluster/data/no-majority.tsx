/** Offers to read from a single node if no majority answers. While that is active, a banner says so. */
import { CircleHelp, TriangleAlert } from 'lucide-react';
import { useEffect, useEffectEvent, useRef } from 'react';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { failureOf } from '../../../state/failure.ts';
import { Button } from '../../../ui/button.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { NodeColourSwatch } from '../../../ui/swatch.tsx';
import { formatCount } from '../../../words/format.ts';

/** Where data is read from. */
export interface KeyReadSource {
  readonly cluster: ClusterView;
  /** null: the whole cluster. */
  readonly asKnownBy: string | null;
  readonly onNode: (nodeId: string | null) => void;
}

export function ReadSourceSelect({ cluster, asKnownBy, onNode, className }: KeyReadSource & { className?: string }) {
  return (
    <label className={cn('flex items-center gap-2 text-xs text-dim', className)}>
      Read from
      <select
        className="h-7 rounded-md border border-edge bg-bg px-1.5 text-text"
        value={asKnownBy ?? ''}
        onChange={({ target }) => onNode(target.value || null)}
      >
        <option value="">the whole cluster</option>
        {cluster.nodes.map(({ nodeId, name }) => (
          <option key={nodeId} value={nodeId}>
            {name} only
          </option>
        ))}
      </select>
    </label>
  );
}

/** Says that data is from one node only, or why there is none. */
export function ReadSourceNotices({
  cluster,
  asKnownBy,
  onNode,
  error,
  onAgain,
}: KeyReadSource & { error: Error | null; onAgain: () => void }) {
  const isWithoutMajority = error !== null && failureOf(error).kind === 'noAnswer' && asKnownBy === null;
  return (
    <>
      {asKnownBy !== null && <OneNodeBanner cluster={cluster} nodeId={asKnownBy} onBack={() => onNode(null)} />}
      {isWithoutMajority ? (
        <NoMajority {...{ cluster, onAgain, onNode }} />
      ) : (
        <FailureNote failure={error} className="m-3" />
      )}
    </>
  );
}

function NoMajority(props: { cluster: ClusterView; onAgain: () => void; onNode: (nodeId: string) => void }) {
  const { cluster, onAgain } = props;
  const { nodes } = cluster;
  const hasLeader = cluster.leader !== null;
  const askAgain = useEffectEvent(onAgain);
  // Retry only when a leader returns. A retry unmounts this notice, so retrying on mount would loop.
  const hadLeader = useRef(hasLeader);
  useEffect(() => {
    if (hasLeader && !hadLeader.current) askAgain();
    hadLeader.current = hasLeader;
  }, [hasLeader]);
  const alive = nodes.filter((node) => node.sample !== null);
  return (
    <div className="grid gap-3 overflow-y-auto p-4" role="alert" data-testid="keys-no-majority">
      <h2 className="flex gap-2 font-semibold">
        <CircleHelp aria-hidden className="mt-0.5 size-4 shrink-0 text-unknown" />
        Too few nodes respond to form a majority, so the current data is unknown.
      </h2>
      <p className="text-dim">
        Writes are impossible until a majority responds. You can read from a single node, but its data may be stale. Of
        the nodes below, the one with the highest log index has the newest data.
      </p>
      <ul className="grid gap-1.5">
        {alive.map((node) => (
          <li key={node.nodeId} className="flex items-center gap-2">
            <Button needsEngine onClick={() => props.onNode(node.nodeId)}>
              <NodeColourSwatch memberSlot={node.memberSlot} /> Read from {node.name}
            </Button>
            {node.sample !== null && (
              <span className="text-xs text-faint">
                has data up to log index {formatCount(node.sample.appliedUpTo)}
              </span>
            )}
          </li>
        ))}
      </ul>
      {alive.length < nodes.length && (
        <p className="text-xs text-faint">
          {pluralizeWithCommas(nodes.length - alive.length, 'node')} cannot be reached.
        </p>
      )}
      <Button needsEngine className="justify-self-start" onClick={onAgain}>
        Try the whole cluster again
      </Button>
    </div>
  );
}

function OneNodeBanner(props: { cluster: ClusterView; nodeId: string; onBack: () => void }) {
  const node = props.cluster.nodes.find(({ nodeId }) => nodeId === props.nodeId);
  return (
    <div className="flex items-center gap-2 border-b border-warn/50 bg-warnwash px-3 py-2" data-testid="keys-one-node">
      <TriangleAlert aria-hidden className="size-4 shrink-0 text-warn" />
      <p className="min-w-0 flex-1">
        Showing data from <b>{node?.name ?? props.nodeId}</b> only. The data may be stale and cannot be changed here.
      </p>
      <Button size="sm" onClick={props.onBack}>
        Whole cluster
      </Button>
    </div>
  );
}
