/** Builds the action for a fault that nodes inject into themselves: into their disk, processor time or process. */
import {
  endsProcess,
  type Fault,
  type FaultOf,
  faultName,
  faultSchema,
} from '../../../../cluster-node/contract/fault.ts';
import { listed } from '../../../../cluster-node/contract/wording.ts';
import type { FaultView } from '../../../contract/model.ts';
import type { FaultNature } from '../../faults/pure/fault-state.ts';
import type { OperationRun } from '../../operations/operations.ts';
import { type Advice } from '../../status/advice.ts';
import type { ClusterStatus, MemberStatus } from '../../status/cluster-status.ts';
import { availabilityAt, connectivityNow } from '../../status/connectivity.ts';
import type { ActionKind, ActionOf, ActionPort, FaultKind } from '../action-kind.ts';
import type { Draft } from '../draft.ts';
import { whyIdle } from '../holders.ts';
import { injectFault } from '../inject.ts';
import { beginning, isServiceWork, markEnd } from '../node-service.ts';
import * as connectivity from '../on-node.ts';
import { PROVE } from '../prove-cut.ts';
import { seconds, undoOf } from './lease-words.ts';
import { type Proof, proveBite } from './prove-bite.ts';

type Kind = Exclude<Fault, { links: unknown } | { kind: 'pause' }>['kind'];
type Order = ActionOf<Kind>;

/** An idle cluster writes nothing, so waiting for long would not help. */
export const WRITE_MET: Proof = {
  withinMs: 300,
  seen: 'writes to the log are affected',
  unseen: 'nothing was written yet',
};
export const PROCESS_ENDED: Proof = {
  withinMs: 10_000,
  seen: 'each process has ended',
  unseen: 'the process was not seen to end',
};

interface NodeFaultSpec<F> {
  /** The names of the nodes follow: "Slow down the disk of". */
  readonly verb: string;
  /** Its settings, for its title: "200 ms a write". */
  figures?(fault: F): string;
  /** What a node does after it has set the deadline: "delays each write of its log". */
  readonly does: string;
  /** The nodes run, but cannot write their votes. */
  readonly stopsVotes?: true;
  /** The nodes vote, but perhaps too late for clients. */
  votesTooLate?(fault: F): boolean;
  /** How long writes stop if the leader is disabled. Default: one election. */
  readonly leaderGapMs?: (status: ClusterStatus) => number;
  /** `isInEveryQuorum`: the other nodes cannot decide without these. */
  warnings(fault: F, at: { hitsLeader: boolean; isInEveryQuorum: boolean }): string[];
  readonly proof: Proof;
}

type Spec = NodeFaultSpec<Fault>;

export function faultOnNodes<K extends Kind>(spec: NodeFaultSpec<FaultOf<K>>): ActionKind<ActionOf<K>> & FaultKind<K> {
  const title = (status: ClusterStatus, order: Order) => `${spec.verb} ${namesOf(targetsOf(status, order))}`;
  return {
    recordedAs: 'faultInject',
    title,
    words: (status, order: Order) => ({
      title: `${title(status, order)} for ${seconds(order.ttlMs)}`,
      targetId: 'nodeIds' in order ? order.nodeIds.join(' ') : order.clusterId,
      tone: 'fault',
    }),
    // Nodes and settings are chosen in a form.
    offers: () => [],
    alias: '',
    consequence: (status, order) => consequence(spec, status, order),
    clashesWith: (order: Order, running) =>
      isServiceWork(running, 'nodeIds' in order ? order.nodeIds : [running.nodeId ?? '']),
    nature: (fault, { nodeId, alsoOn = [], members }) =>
      natureOf(
        spec,
        fault,
        members.filter((one) => one.nodeId === nodeId || alsoOn.includes(one.nodeId)),
      ),
    run: (port, run, order) => inject(port, run, { spec, order }),
  };
}

/** An order without nodes means all that may have a process. */
function targetsOf({ members }: ClusterStatus, order: Order): MemberStatus[] {
  return members.filter(({ nodeId, service }) =>
    'nodeIds' in order ? order.nodeIds.includes(nodeId) : service?.pid !== null || service.state === 'unknown',
  );
}

function namesOf(nodes: readonly { readonly name: string }[]): string {
  return listed(nodes.map(({ name }) => name)) || 'no node';
}

function disablesOf(spec: Spec, { kind }: Fault): FaultView['disables'] {
  if (endsProcess(kind)) return 'process';
  return spec.stopsVotes && 'votes';
}

function natureOf(spec: Spec, fault: Fault, nodes: readonly { readonly name: string }[]): FaultNature {
  const figures = spec.figures ? `, ${spec.figures(fault)}` : '';
  const title = `${namesOf(nodes)} (${faultName(fault.kind)}${figures})`;
  return { kind: fault.kind, links: [], pausesNodes: false, disables: disablesOf(spec, fault), title };
}

function consequence(spec: Spec, status: ClusterStatus, order: Order): Draft {
  const targets = targetsOf(status, order);
  const missing = 'nodeIds' in order && order.nodeIds.find((id) => !targets.some(({ nodeId }) => nodeId === id));
  if (missing) return connectivity.refused(status, connectivity.noSuchNode(status, missing));
  if (targets.length === 0) return connectivity.refused(status, 'No node runs.');
  const now = connectivityNow(status);
  const without = targets.reduce((left, { memberSlot }) => connectivity.goneFrom(left, memberSlot), now);
  const doubtful = {
    ...without,
    unheard: [...now.unheard, ...now.alive.filter((slot) => !without.alive.includes(slot))],
  };
  const isInEveryQuorum = availabilityAt(without, status.quorumSize).candidates.length === 0;
  const leader = targets.find(({ memberSlot }) => memberSlot === now.leader);
  const disables = disablesOf(spec, order);
  const gapMs = leader && disables ? (spec.leaderGapMs ?? connectivity.electionMs)(status) : 0;
  const hasQuorum = availabilityAt(now, status.quorumSize).candidates.length > 0;
  return {
    refusals: targets.flatMap((member) => refusals(status, member, order)),
    warnings: [
      ...(gapMs > 0 && !isInEveryQuorum
        ? [`${leader?.name} leads. Writes may stop for about ${gapMs} ms, until another node leads.`]
        : []),
      ...spec.warnings(order, { hitsLeader: leader !== undefined, isInEveryQuorum }),
    ],
    runs: targets.map((member) =>
      connectivity.runsOn(
        status,
        member,
        `${member.name} sets a deadline in ${seconds(order.ttlMs)}, then ${spec.does}`,
      ),
    ),
    after: disables ? without : spec.votesTooLate?.(order) ? doubtful : now,
    interruptionMs: gapMs,
    quorumBackMs: hasQuorum ? order.ttlMs + connectivity.backMs(status) : null,
    undo: undoOf(order.ttlMs),
  };
}

function refusals(status: ClusterStatus, member: MemberStatus, { kind }: Order): Advice[] {
  if (member.alive !== true) return [`${member.name} ${whyIdle(status, member)}, so it cannot take the fault.`];
  const other = member.disabledBy.find(({ disables }) => disables === 'process');
  if (other && endsProcess(kind))
    return [`${member.name} holds ${other.faultId} (${faultName(other.kind)}); heal that first.`];
  return connectivity.unaskable(status, member);
}

function inject({ nodes, faults }: ActionPort, run: OperationRun, { spec, order }: { spec: Spec; order: Order }) {
  const { clusterId, ttlMs } = order;
  const holders = targetsOf(nodes.status(clusterId), order);
  const fault = faultSchema.parse(order);
  const nature = natureOf(spec, fault, holders);
  const ending =
    spec.proof === PROCESS_ENDED ? holders.map(({ nodeId }) => beginning(nodes, { clusterId, nodeId })) : [];
  return injectFault(faults, run, {
    clusterId,
    fault,
    nature,
    ttlMs,
    holders,
    step: `Set the deadline and inject the ${faultName(fault.kind)}`,
    proofs: [PROVE],
    proven: async (faultId) => {
      for (const began of ending) markEnd(nodes, began);
      const { sentence, bitten } = await proveBite(faults, run, { faultId, holders, proof: spec.proof });
      // The last sample still shows these nodes running, and the next action would be judged by it.
      for (const { service } of nature.disables === 'process' ? bitten : [])
        if (service) nodes.observations.takeAnswer({ ...service, state: 'restarting', pid: null }, nodes.clock());
      return `Injected for ${seconds(ttlMs)}: ${nature.title}. ${sentence}`;
    },
  });
}
