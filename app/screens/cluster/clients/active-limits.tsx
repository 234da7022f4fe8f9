/** The operator's limits on clients, each with a button that removes it. */
import { describeLimitEffect } from '../../../../cluster-node/shared/contract/clients/client-limits.ts';
import { limitsIn } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { ask } from '../../../actions/requests.ts';
import { Button } from '../../../ui/button.tsx';

export function ActiveLimits({ cluster: { clusterId, nodes } }: { cluster: ClusterView }) {
  return limitsIn(nodes.map(({ sample }) => sample?.serving)).map((limit) => (
    <div key={limit.client} className="flex items-center justify-between gap-3 rounded-md bg-warnwash px-3.5 py-1.5">
      <p className="[overflow-wrap:anywhere]">{describeLimitEffect(limit)}</p>
      <Button needsEngine size="sm" onClick={() => ask({ kind: 'clientUnlimit', clusterId, client: limit.client })}>
        Remove the limit…
      </Button>
    </div>
  ));
}
