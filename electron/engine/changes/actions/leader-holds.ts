/**
 * Keeps the nodes from moving leadership to their preferred site while an operation works on their cluster. A hold is a
 * lease, so it ends by itself if the console does.
 */
import type { Operation } from '../../../contract/model/model.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import type { OperationManager } from '../../state/operations/operations.ts';
import type { BackgroundWork } from '../../state/operations/background.ts';

const HOLD_MS = 10_000;
const RENEW_MS = 2000;
/** These operations either do not depend on which node leads, or move leadership themselves. */
const UNHELD = new Set<Operation['kind']>([
  'clusterBackup',
  'failover',
  'faultHeal',
  'alarmsDisarm',
  'clientLimit',
  'setAsideDelete',
]);

export interface LeaderPlacementHoldDeps {
  readonly operations: Pick<OperationManager, 'running' | 'onChange'>;
  readonly nodes: Pick<NodeAccess, 'agents' | 'status'>;
  readonly background: BackgroundWork;
}

export function suspendLeaderPlacement({ operations, nodes, background }: LeaderPlacementHoldDeps): void {
  const held = new Set<string>();
  const hold = async ({ kind, clusterId }: Operation) => {
    if (clusterId === null || UNHELD.has(kind) || held.has(clusterId)) return;
    held.add(clusterId);
    const asked = nodes.status(clusterId).members.filter(({ sample }) => sample?.leaderSite !== undefined);
    await Promise.all(
      asked.map(({ hostId, nodeId }) => nodes.agents.call(hostId, 'holdLeader', { nodeId, ms: HOLD_MS })),
    );
  };
  // Errors are ignored: the operation reports unreachable nodes and a deleted cluster. A hold on one node is enough.
  const holdFor = (running: readonly Operation[]) => Promise.allSettled(running.map(hold));
  background.every(RENEW_MS, 'hold the leaders', () => {
    held.clear();
    return holdFor(operations.running());
  });
  operations.onChange((operation) => {
    if (operation.endedAtUnixMs === null) background.start('hold the leader', () => holdFor([operation]));
  });
}
