import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView, NodeView } from '../../../../electron/contract/model.ts';
import { knownOfNode } from '../../../live/last-known.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { AgeIfOld } from '../../../ui/figures.tsx';
import { Swatch } from '../../../ui/swatch.tsx';
import { TableHead } from '../../../ui/table-head.tsx';
import { formatAge } from '../../../words/format.ts';
import { isDown } from '../topology/links.ts';

/** Which nodes hear each other. Each row shows one node's view of the others. */
export function PeerMatrix({ cluster }: { cluster: ClusterView }) {
  const isCurrent = useEngineReached();
  return (
    <Card title="Connections" aside="round-trip times; a broken link (✕) shows its last contact">
      <div className="overflow-x-auto">
        <table className="w-full border-separate border-spacing-1">
          <TableHead
            columns={['node ↓ peer →', ...cluster.nodes.map(({ name }) => name)]}
            className="name text-left not-first:px-1 not-first:text-center not-first:text-dim"
          />
          <tbody>
            {cluster.nodes.map((from) => (
              <tr key={from.nodeId}>
                <th scope="row" className="pr-3 text-left font-medium">
                  <span className="flex items-center gap-2">
                    <Swatch memberSlot={from.memberSlot} />
                    {from.name}
                    <AgeIfOld seen={knownOfNode(from)} />
                  </span>
                </th>
                {cluster.nodes.map((to) => (
                  <PeerCell key={to.nodeId} from={from} to={to} isCurrent={isCurrent} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Card>
  );
}

function PeerCell({ from, to, isCurrent }: { from: NodeView; to: NodeView; isCurrent: boolean }) {
  const silent = !isCurrent || from.sample === null;
  const isHeard = from.hears?.includes(to.memberSlot);
  const shape = 'h-8 min-w-20 rounded-md border border-line px-2 text-center text-xs';
  if (from === to) return <td className={cn(shape, 'border-transparent text-faint')}>–</td>;
  const peer = knownOfNode(from).sample?.peers.find((each) => each.memberSlot === to.memberSlot);
  const down = [from, to].find((node) => isDown(node, isCurrent));
  if (down !== undefined)
    return (
      <td className={cn(shape, 'name bg-raise/40 text-faint')}>
        {down.name} {down.condition === 'failed' ? 'has failed' : 'is stopped'}
      </td>
    );
  if (peer === undefined) return <td className={cn(shape, 'hatched text-unknown')}>unknown</td>;
  if (silent)
    return <td className={cn(shape, 'border-dashed text-faint')}>{isHeard ? 'was connected' : '✕ had no contact'}</td>;
  if (!isHeard)
    return (
      <td className={cn(shape, 'border-dashed border-fault bg-faultwash text-fault')}>
        ✕ {peer.heardMsAgo === null ? 'no contact yet' : `${formatAge(peer.heardMsAgo)} ago`}
      </td>
    );
  return <td className={shape}>{peer.roundTripMs === null ? 'connected' : formatDuration(peer.roundTripMs)}</td>;
}
