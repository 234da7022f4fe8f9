/** A short version of the Nodes tab: what each node reports. Values that differ from the majority are marked. */

import { formatBytes } from '../../../../cluster-node/contract/wording.ts';
import { type ClusterView, formatBallot, type NodeSample, type NodeView } from '../../../../electron/contract/model.ts';
import { knownOfNode } from '../../../live/last-known.ts';
import { useNow } from '../../../state/clock.ts';
import { cn } from '../../../ui/class-names.ts';
import { Age, Figure } from '../../../ui/figures.tsx';
import { formatMs } from '../../../words/format.ts';
import { freshnessOf } from '../../../words/freshness.ts';
import { unmeasured } from '../../../words/unmeasured.ts';
import { nodeNameOf } from '../node-name.ts';
import { isDown } from '../topology/links.ts';

export function NodeClaims({ cluster }: { cluster: ClusterView }) {
  const titles = ['node', 'leader', 'ballot', 'commit p99', 'fsync p99', 'writes', 'data'];
  return (
    <table className="mt-2 w-full border-collapse text-left">
      <thead>
        <tr className="text-xs text-faint">
          {titles.map((title) => (
            <th key={title} scope="col" className="py-1 pr-2 font-medium whitespace-nowrap">
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {cluster.nodes.map((node) => (
          <Row key={node.nodeId} node={node} cluster={cluster} />
        ))}
      </tbody>
    </table>
  );
}

function Row({ node, cluster }: { node: NodeView; cluster: ClusterView }) {
  const { observedAtUnixMs: at } = node;
  const { sample, service, writesPerSecond } = knownOfNode(node);
  const now = useNow();
  // Old values are not compared with the current majority.
  const isHeard = freshnessOf(at, now) !== 'unknown';
  const odd = isHeard && cluster.leader !== null && sample?.believedLeader !== cluster.leader.memberSlot;
  const oddBallot = isHeard && cluster.leader !== null && sample?.leaderBallot !== cluster.leader.ballot;
  const down = isDown(node, now);
  if (sample === null)
    return (
      <tr className="border-t border-line">
        <th scope="row" className="py-1.5 pr-2 font-normal whitespace-nowrap min-[1700px]:py-2.5">
          {node.name}
          <Age at={at} />
        </th>
        <td colSpan={6}>
          <span className={cn('block rounded-sm px-1.5', down ? 'text-faint' : 'hatched text-unknown')}>
            {down
              ? node.condition
              : isHeard
                ? 'no answer from the node'
                : `unknown; last known: ${service?.state ?? 'nothing'}`}
          </span>
        </td>
      </tr>
    );
  return (
    <tr className="border-t border-line">
      <th scope="row" className="py-1.5 pr-2 font-normal whitespace-nowrap min-[1700px]:py-2.5">
        {node.name}
        <Age at={at} />
      </th>
      <td className={cn('pr-2', odd && 'font-medium text-warn')}>
        <Figure value={`${odd ? '≠ ' : ''}${nodeNameOf(cluster, sample.believedLeader)}`} at={at} />
      </td>
      <td className={cn('pr-2 font-mono text-xs', oddBallot && 'font-medium text-warn')}>
        <Figure value={formatBallot(sample.leaderBallot)} at={at} />
      </td>
      <td className="pr-2">
        <Latency of="commit" sample={sample} at={at} />
      </td>
      <td className="pr-2">
        <Latency of="fsync" sample={sample} at={at} />
      </td>
      <td className="pr-2">
        <Figure value={writesPerSecond === null ? null : Math.round(writesPerSecond)} unit="/s" at={at} />
      </td>
      <td>
        <Figure value={sample.dataBytes == null ? null : formatBytes(sample.dataBytes)} at={at} />
      </td>
    </tr>
  );
}

/** A latency, or the reason why none was measured in the last second. */
function Latency({ of, sample, at }: { of: 'commit' | 'fsync'; sample: NodeSample; at: number | null }) {
  const ms = sample[`${of}Latency`].p99Ms;
  if (ms === null) return <Figure value={<span className="text-faint">{unmeasured([sample], of)}</span>} at={at} />;
  return <Figure value={formatMs(ms)} unit="ms" at={at} />;
}
