/** The other sides of a cluster's pair, and the way back for a cluster that was replaced. */
import { Fragment } from 'react';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { PairView } from '../../../../electron/contract/model/pair-view.ts';
import { RemedyButtons } from '../../../dialogs/outage/remedy-buttons.tsx';
import { type RemedyAction, remedyActionsOf } from '../../../dialogs/remedy-actions.ts';
import { useCluster } from '../../../live/fleet.ts';
import { clusterUrl } from '../../../route/route.ts';
import { Link } from '../../../ui/link.tsx';

type Side = PairView['standbys'][number];

/** `offered`: the buttons that the header shows anyway. */
export function PairLinks({ cluster, offered }: { cluster: ClusterView; offered: readonly RemedyAction[] }) {
  if (cluster.pair === undefined) return null;
  const { successor } = cluster.pair;
  const [label, sides] = otherSidesOf(cluster.pair);
  const wayBack = remedyActionsOf(
    successor ? [{ kind: 'createStandby', cluster: cluster.name, source: successor.name }] : [],
    cluster,
  ).filter((action) => !offered.some((one) => one.label === action.label));
  if (sides.length === 0) return null;
  return (
    <>
      <span className="max-w-72 truncate text-dim" title={cluster.pair.text} data-testid="pair">
        {label}{' '}
        {sides.map((side, at) => (
          <Fragment key={side.name}>
            {at > 0 && ', '}
            <SideLink {...side} />
          </Fragment>
        ))}
      </span>
      <RemedyButtons actions={wayBack} isPlain />
    </>
  );
}

function otherSidesOf({ role, source, standbys, formerSource, successor }: PairView): [string, Side[]] {
  if (role === 'frozen') return ['Replaced by', successor ? [successor] : []];
  if (role === 'standby') return successor ? ['Source replaced by', [successor]] : ['Source:', source ? [source] : []];
  if (role === 'source') return [standbys.length === 1 ? 'Standby:' : 'Standbys:', standbys];
  return ['Successor of', formerSource ? [formerSource] : []];
}

/** etcd, and a cluster that this console does not know, have no page. */
function SideLink({ name, clusterId = '' }: Side) {
  return useCluster(clusterId) === null ? name : <Link href={clusterUrl(clusterId, 'overview')}>{name}</Link>;
}
