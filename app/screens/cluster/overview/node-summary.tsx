/** One row for each node: how it is, how far it is in the latest slots of the log, and how long its disk takes. */
import { getNiceTickValues } from 'recharts';
import type { ClusterView, NodeView } from '../../../../electron/contract/model.ts';
import { knownOfNode } from '../../../live/last-known.ts';
import { useNodeState, washOf } from '../../../live/node-state.ts';
import { useSecond } from '../../../state/clock.ts';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { Age, Figure, Unknown } from '../../../ui/figures.tsx';
import { nodeColour } from '../../../ui/node-colour.ts';
import { TableHead } from '../../../ui/table-head.tsx';
import { formatCount, formatMs, plural } from '../../../words/format.ts';
import { freshnessOf } from '../../../words/freshness.ts';
import { lagInWords } from '../../../words/lag.ts';
import { unmeasured } from '../../../words/unmeasured.ts';
import { NodeName, NodeStateCell } from '../node-cells.tsx';

/** Rows grow with the card beside them, but not out of the window. */
const TALLEST_ROW_PX = 96;

/** The bars cover at least this many slots, and at least two seconds of writes. */
const LEAST_WINDOW = 200;
const titles = ['node', 'state', 'decided in the log', 'fsync p99', 'writes'];

export function NodeSummary({ cluster }: { cluster: ClusterView }) {
  const head = cluster.decidedUpTo ?? 0;
  const least = Math.max(LEAST_WINDOW, (cluster.writesPerSecond ?? 0) * 2);
  const wanted = getNiceTickValues([0, least], 3, false).at(-1) ?? least;
  const windowSlots = Math.max(1, Math.min(wanted, head));
  return (
    <Card title="Nodes" aside={windowInWords(cluster.decidedUpTo, windowSlots)} className="flex flex-col pb-0">
      <div
        className="-mx-3.5 flex-1 overflow-hidden rounded-b-lg"
        style={{ maxHeight: cluster.nodes.length * TALLEST_ROW_PX }}
      >
        <table className="size-full border-collapse text-left whitespace-nowrap">
          <TableHead columns={titles} className="h-6 first:pl-3.5" />
          <tbody>
            {cluster.nodes.map((node) => (
              <Row key={node.nodeId} node={node} cluster={cluster} windowSlots={windowSlots} />
            ))}
          </tbody>
        </table>
      </div>
    </Card>
  );
}

/** `head` null: no node reports its progress. */
function windowInWords(head: number | null, windowSlots: number): string {
  if (head === null) return 'Unknown: no node answers.';
  if (head === 0) return 'No slot is decided yet.';
  if (head <= windowSlots) return `The bars show the whole log, ${plural(head, 'slot')}.`;
  return `The bars show the last ${formatCount(windowSlots)} slots, up to slot ${formatCount(head)}.`;
}

interface RowProps {
  readonly node: NodeView;
  readonly cluster: ClusterView;
  readonly windowSlots: number;
}

function Row(props: RowProps) {
  const { node, cluster } = props;
  const state = useNodeState(node, cluster);
  const { sample, writesPerSecond } = knownOfNode(node);
  const at = node.observedAtUnixMs;
  const isSlow = state.diagnoses.some(({ kind }) => kind === 'diskSlow');
  const syncMs = sample?.fsyncLatency.p99Ms ?? null;
  return (
    <tr className={cn('border-t border-line', washOf(state))}>
      <NodeName node={node} />
      <NodeStateCell node={node} state={state} />
      <td className="w-1/3 pr-5">
        <Progress {...props} />
      </td>
      <td className={cn('w-22 pr-3', isSlow && 'font-semibold text-warn', syncMs === null && 'text-faint')}>
        {sample === null ? (
          '–'
        ) : syncMs === null ? (
          unmeasured([sample], 'fsync')
        ) : (
          <Figure value={formatMs(syncMs)} unit="ms" at={at} />
        )}
      </td>
      <td className={cn('w-20 pr-3.5', sample === null && 'text-faint')}>
        {sample === null ? (
          '–'
        ) : (
          <Figure value={writesPerSecond === null ? null : formatCount(writesPerSecond)} unit="/s" at={at} />
        )}
      </td>
    </tr>
  );
}

function Progress({ node, cluster, windowSlots }: RowProps) {
  const { sample, observedAtUnixMs: at } = node;
  const freshness = freshnessOf(at, useSecond());
  if (sample === null || freshness === 'unknown') return <LastDecided node={node} />;
  // Uses the engine's lag, which allows for different sampling times, so that bar and text agree.
  const behind = node.behindSlots ?? (cluster.decidedUpTo ?? 0) - sample.decidedUpTo;
  const percent = Math.max(2, Math.min(1, 1 - behind / windowSlots) * 100);
  return (
    <>
      <span className="flex justify-between gap-3 text-xs text-dim">
        <span data-testid={`decided-${node.name}`} data-decided={sample.decidedUpTo}>
          {formatCount(sample.decidedUpTo)}
        </span>
        <span>
          {lagInWords(node, cluster)}
          <Age at={at} />
        </span>
      </span>
      <div aria-hidden className="mt-1 h-1 rounded-full bg-line">
        <div
          className="h-full rounded-full"
          style={{
            width: `${percent}%`,
            background: nodeColour(node.memberSlot),
            opacity: freshness === 'stale' ? 0.4 : 0.8,
          }}
        />
      </div>
    </>
  );
}

/** The last known decided slot of a node that does not answer. */
function LastDecided({ node }: { node: NodeView }) {
  const { sample, service } = knownOfNode(node);
  const at = node.observedAtUnixMs;
  if (sample === null) return service?.state === 'stopped' ? '–' : <Unknown at={at} />;
  return (
    <span className="text-faint">
      {formatCount(sample.decidedUpTo)}
      <Age at={at} />
    </span>
  );
}
