/** What stopping, restarting and killing a node have in common. */
import { upperFirst } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { ChangeOutcome } from '../runner/change.ts';
import type { PlannedNodeStop } from '../runner/stop-obstacles.ts';
import type { ActionDeps } from './action-kind.ts';
import type { ConsequenceDraft } from './draft.ts';
import { type NodeActionContext, nodeActionContext } from './node-service.ts';
import {
  connectivityWithout,
  estimatedWriteDowntimeMs,
  leaderStopWarnings,
  memberNameOf,
  nodesNotDown,
  draftNodeConsequence,
  hostCommandPreview,
  unreachableRefusals,
} from './on-node.ts';

interface Stop {
  readonly verb: PlannedNodeStop['verb'];
  /** `usual`: the default consequence of losing this node. */
  readonly consequence: (status: ClusterStatus, member: MemberStatus, usual: ConsequenceDraft) => ConsequenceDraft;
  /** The action's line in the preview. */
  readonly says: (member: MemberStatus) => string;
  readonly run: (nodes: NodeAccess, run: OperationRun, began: NodeActionContext) => Promise<ChangeOutcome>;
}

type OfNode = { readonly clusterId: string; readonly nodeId: string };

/** The `ActionKind` members that are the same for stop, restart and kill. */
export function nodeStopBehaviour<Kind extends 'nodeStop' | 'nodeRestart' | 'nodeKill'>(kind: Kind, stop: Stop) {
  const verb = upperFirst(stop.verb);
  return {
    recordedAs: kind,
    title: (status: ClusterStatus, { nodeId }: OfNode) => `${verb} ${memberNameOf(status, nodeId)}`,
    offers: (status: ClusterStatus) =>
      nodesNotDown(status).map(({ nodeId }) => ({ kind, clusterId: status.cluster.clusterId, nodeId })),
    consequence: (status: ClusterStatus, { nodeId }: OfNode) =>
      draftNodeConsequence(status, nodeId, (member) => ({
        ...stop.consequence(status, member, lossOf(status, member)),
        runs: [hostCommandPreview(status, member, stop.says(member))],
      })),
    ...(stop.verb !== 'restart' && { disrupts: true as const }),
    stops: ({ nodeId }: OfNode) => ({ nodeId, verb: stop.verb }),
    run: ({ nodes }: ActionDeps, run: OperationRun, action: OfNode) =>
      stop.run(nodes, run, nodeActionContext(nodes, action)),
  };
}

function lossOf(status: ClusterStatus, member: MemberStatus): ConsequenceDraft {
  const after = connectivityWithout(connectivityNow(status), member.memberSlot);
  const [refusals, warnings] = [unreachableRefusals(status, member), leaderStopWarnings(status, member, after)];
  return { refusals, warnings, after, stopsVoter: true, interruptionMs: estimatedWriteDowntimeMs(status, member) };
}
