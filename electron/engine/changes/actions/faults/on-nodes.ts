/** The action for a fault that nodes inject into themselves: into their disk, processor time or process. */
import {
  faultEndsProcess,
  type Fault,
  type FaultOf,
  faultName,
  faultSchema,
} from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import type { NodeFaultDescription } from '../../../../../cluster-node/shared/contract/faults/fault-description.ts';
import { faultDescriptions } from '../../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { formatDuration, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { FaultTraits } from '../../../monitoring/faults/pure/fault-state.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { availabilityAt, connectivityNow } from '../../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import { type Advice } from '../../../state/failures/pure/advice.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import { nodeResource } from '../../runner/conflicts.ts';
import type { ActionKind, ActionOf, ActionDeps, FaultKind } from '../action-kind.ts';
import type { ConsequenceDraft } from '../draft.ts';
import { whyCannotInject } from '../holders.ts';
import { injectFault, describeFaultExpiry } from '../inject.ts';
import { nodeActionContext, markLeaderStopped } from '../node-service.ts';
import {
  estimatedRestartMs,
  estimatedElectionMs,
  connectivityWithout,
  noSuchNodeMessage,
  refusedConsequence,
  hostCommandPreview,
  unreachableRefusals,
} from '../on-node.ts';
import { VERIFY_FAULT_STEP } from '../verify-partition.ts';
import { faultActionDefaults, verifyFaultEffect } from './verify-fault.ts';

type Kind = Exclude<Fault, { links: unknown } | { clients: unknown } | { kind: 'pause' }>['kind'];
type Order = ActionOf<Kind>;

function described({ kind }: FaultOf<Kind>): NodeFaultDescription {
  return faultDescriptions[kind];
}

function title(status: ClusterStatus, order: Order): string {
  return `${described(order).verb} ${namesOf(targetsOf(status, order))}`;
}

export const nodeFaultAction: ActionKind<Order> & FaultKind<Kind> = {
  ...faultActionDefaults,
  title,
  words: (status, order) => ({
    title: `${title(status, order)} for ${formatDuration(order.ttlMs)}`,
    targetId: 'nodeIds' in order ? order.nodeIds.join(' ') : order.clusterId,
    tone: 'fault',
  }),
  consequence,
  touches: (order, { members }) => ({
    needs: ('nodeIds' in order ? order.nodeIds : members.map(({ nodeId }) => nodeId)).map(nodeResource),
  }),
  nature: (fault, { nodeId, alsoOn = [], members }) =>
    natureOf(
      fault,
      members.filter((one) => one.nodeId === nodeId || alsoOn.includes(one.nodeId)),
    ),
  run: inject,
};

/** A request that names no nodes targets every node that may have a process. */
function targetsOf({ members }: ClusterStatus, order: Order): MemberStatus[] {
  return members.filter(({ nodeId, service }) =>
    'nodeIds' in order ? order.nodeIds.includes(nodeId) : service?.pid !== null || service.state === 'unknown',
  );
}

function namesOf(nodes: readonly { readonly name: string }[]): string {
  return formatList(nodes.map(({ name }) => name)) || 'no node';
}

function natureOf(fault: FaultOf<Kind>, nodes: readonly { readonly name: string }[]): FaultTraits {
  const spec = described(fault);
  const figures = spec.figures ? `, ${spec.figures(fault)}` : '';
  const title = `${namesOf(nodes)} (${faultName(fault.kind)}${figures})`;
  return { kind: fault.kind, links: [], pausesNodes: false, disables: spec.disables, title };
}

function consequence(status: ClusterStatus, order: Order): ConsequenceDraft {
  const targets = targetsOf(status, order);
  const missing = 'nodeIds' in order && order.nodeIds.find((id) => !targets.some(({ nodeId }) => nodeId === id));
  if (missing) return refusedConsequence(status, noSuchNodeMessage(status, missing));
  if (targets.length === 0) return refusedConsequence(status, 'No node is running.');
  const now = connectivityNow(status);
  const without = targets.reduce((left, { memberSlot }) => connectivityWithout(left, memberSlot), now);
  const doubtful = {
    ...without,
    unheard: [...now.unheard, ...now.alive.filter((slot) => !without.alive.includes(slot))],
  };
  const isInEveryQuorum = availabilityAt(without, status.quorumSize).candidates.length === 0;
  const leader = targets.find(({ memberSlot }) => memberSlot === now.leader);
  const spec = described(order);
  const { disables } = spec;
  const gapMs = leader && disables ? leaderGapMs(status, spec) : 0;
  const hasQuorum = availabilityAt(now, status.quorumSize).candidates.length > 0;
  return {
    refusals: targets.flatMap((member) => refusals(status, member, order)),
    warnings: [
      ...(gapMs > 0 && !isInEveryQuorum
        ? [
            `${leader?.name} is the leader. Writes may stop for about ${gapMs} ms, until another node becomes the leader.`,
          ]
        : []),
      ...(spec.warnings?.(order, { hitsLeader: leader !== undefined, isInEveryQuorum }) ?? []),
    ],
    runs: targets.map((member) =>
      hostCommandPreview(
        status,
        member,
        `${member.name} sets a deadline in ${formatDuration(order.ttlMs)}, then ${spec.does}`,
      ),
    ),
    after: disables ? without : spec.votesTooLate?.(order) ? doubtful : now,
    interruptionMs: gapMs,
    quorumBackMs: hasQuorum ? order.ttlMs + estimatedRestartMs(status) : null,
    undo: describeFaultExpiry(order.ttlMs),
  };
}

/** How long writes stop if the leader is disabled. */
function leaderGapMs(status: ClusterStatus, { handsOverAfterHeartbeats: beats }: NodeFaultDescription): number {
  const { heartbeatMs, electionTimeoutMs } = status.cluster;
  return beats === undefined ? estimatedElectionMs(status) : beats * heartbeatMs + electionTimeoutMs;
}

function refusals(status: ClusterStatus, member: MemberStatus, { kind }: Order): Advice[] {
  if (member.alive !== true)
    return [`${member.name} ${whyCannotInject(status, member)}, so the fault cannot be injected there.`];
  const other = member.disabledBy.find(({ disables }) => disables === 'process');
  if (other && faultEndsProcess(kind))
    return [`${member.name} already has the fault ${other.faultId} (${faultName(other.kind)}); heal that fault first.`];
  return unreachableRefusals(status, member);
}

function inject({ nodes, faults }: ActionDeps, run: OperationRun, order: Order) {
  const { signal, proof } = described(order);
  const { clusterId, ttlMs } = order;
  const holders = targetsOf(nodes.status(clusterId), order);
  const fault = faultSchema.parse(order);
  const nature = natureOf(order, holders);
  const ending = signal ? holders.map(({ nodeId }) => nodeActionContext(nodes, { clusterId, nodeId })) : [];
  return injectFault(faults, run, {
    clusterId,
    fault,
    nature,
    ttlMs,
    holders,
    step: `Set the deadline and inject the ${faultName(fault.kind)}`,
    proofs: [VERIFY_FAULT_STEP],
    proven: async (faultId) => {
      for (const began of ending) markLeaderStopped(nodes, began);
      const { outcome, bitten } = await verifyFaultEffect(faults, run, { faultId, holders, proof, ttlMs, nature });
      // Record these nodes as restarting now. Otherwise the next action would be checked against a sample that shows them
      // running.
      for (const { service } of nature.disables === 'process' ? bitten : [])
        if (service) nodes.observations.takeAnswer({ ...service, state: 'restarting', pid: null }, nodes.clock());
      return outcome;
    },
  });
}
