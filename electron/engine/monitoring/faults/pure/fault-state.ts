/**
 * The state of one fault, as a pure record that observations update. The nodes know the truth. This record only has
 * what they last reported, and when the fault must have ended on a node that cannot be asked. A lease ends by the
 * node's own clock, at the latest `ttl` after the engine received its confirmation.
 */
import type { ActiveFault, Link } from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import type { Failure, FaultView } from '../../../../contract/model/model.ts';

export type NodeFault = FaultView['nodes'][number];

/**
 * A deadline counts as passed only after this additional share of its time, because clocks of two computers do not run
 * at exactly the same speed.
 */
const CERTAINTY_RATIO = 0.01;
const CERTAINTY_MS = 500;

export interface KnownFault {
  readonly view: FaultView;
  /** Keyed by node id: the latest time at which its lease ends, on the engine's clock. */
  readonly endsAtUnixMs: ReadonlyMap<string, number>;
  /** Keyed by node id: when the fault last changed on that node. Observations from before that time are ignored. */
  readonly changedAtUnixMs: ReadonlyMap<string, number>;
  /** The fault certainly began no later than this. Missing: no node has confirmed it yet. */
  readonly heldSinceUnixMs?: number;
  /** An operator healed the fault, so it did not expire. */
  readonly healAsked: boolean;
}

/** The kind of a fault and what it does. */
export type FaultTraits = Readonly<
  Pick<FaultView, 'kind' | 'title' | 'links' | 'pausesNodes' | 'disables' | 'impairs' | 'actsIn' | 'shutsOutClients'>
>;

export interface NewFault extends FaultTraits {
  readonly operationId?: string;
  readonly faultId: string;
  readonly clusterId: string;
  readonly nowUnixMs: number;
  readonly ttlMs: number;
  readonly state: FaultView['state'];
}

export function newFault(fault: NewFault): KnownFault {
  return {
    view: {
      faultId: fault.faultId,
      clusterId: fault.clusterId,
      kind: fault.kind,
      links: [...fault.links],
      pausesNodes: fault.pausesNodes,
      ...(fault.disables && { disables: fault.disables }),
      ...(fault.impairs && { impairs: fault.impairs }),
      ...(fault.actsIn && { actsIn: fault.actsIn }),
      ...(fault.shutsOutClients && { shutsOutClients: true }),
      title: fault.title,
      ...(fault.operationId && { operationId: fault.operationId }),
      injectedAtUnixMs: fault.nowUnixMs,
      healsAtUnixMs: fault.nowUnixMs + fault.ttlMs,
      endedAtUnixMs: null,
      state: fault.state,
      nodes: [],
    },
    endsAtUnixMs: new Map(),
    changedAtUnixMs: new Map(),
    healAsked: false,
  };
}

/** A fault from the store. Unless it has ended, the state of its nodes is unknown until they report. */
export function restoredFault(view: FaultView, nowUnixMs: number): KnownFault {
  const nodes = view.nodes.map((node) => (node.state === 'active' ? { ...node, state: 'unknown' as const } : node));
  return {
    view: isOver(view.state)
      ? { ...view, endedAtUnixMs: view.endedAtUnixMs ?? view.healsAtUnixMs }
      : { ...view, state: 'unknown', nodes },
    endsAtUnixMs: new Map(view.nodes.map((node) => [node.nodeId, view.healsAtUnixMs])),
    changedAtUnixMs: new Map(view.nodes.map((node) => [node.nodeId, nowUnixMs])),
    heldSinceUnixMs: view.injectedAtUnixMs,
    healAsked: false,
  };
}

export interface NodeFaultReport {
  readonly nodeId: string;
  readonly state: NodeFault['state'];
  readonly atUnixMs: number;
  /** The node's own report, if it holds the fault. */
  readonly active?: ActiveFault;
  /** When the node was asked for that report. */
  readonly askedAtUnixMs?: number;
  /** The latest end of a lease that the node has not confirmed. */
  readonly endsAtUnixMs?: number;
  readonly failure?: Failure;
}

/** Records a node's report, or that it could not be asked. */
export function withNodeReport(fault: KnownFault, news: NodeFaultReport): KnownFault {
  const known = fault.view.nodes.find((node) => node.nodeId === news.nodeId);
  const node: NodeFault = {
    nodeId: news.nodeId,
    state: news.state,
    droppedMessages: news.active?.droppedMessages ?? known?.droppedMessages ?? null,
    failure: news.failure ?? null,
  };
  const endsAt = news.active ? news.atUnixMs + news.active.remainingMs : news.endsAtUnixMs;
  const endsAtUnixMs = new Map(fault.endsAtUnixMs);
  const before = endsAtUnixMs.get(news.nodeId) ?? 0;
  // A late answer does not make a lease longer.
  const isSameLease = (news.askedAtUnixMs ?? Number.POSITIVE_INFINITY) + (news.active?.remainingMs ?? 0) <= before;
  if (endsAt !== undefined) endsAtUnixMs.set(news.nodeId, isSameLease ? Math.min(before, endsAt) : endsAt);
  const others = fault.view.nodes.filter((one) => one.nodeId !== news.nodeId);
  return {
    ...(news.state === 'active' && { heldSinceUnixMs: news.atUnixMs }),
    ...fault,
    view: {
      ...fault.view,
      nodes: [...others, node].sort((a, b) => a.nodeId.localeCompare(b.nodeId)),
      healsAtUnixMs: endsAtUnixMs.size > 0 ? Math.max(...endsAtUnixMs.values()) : fault.view.healsAtUnixMs,
    },
    endsAtUnixMs,
    changedAtUnixMs: new Map(fault.changedAtUnixMs).set(news.nodeId, news.atUnixMs),
  };
}

/** A node's event about a fault, on the engine's clock. */
export interface NodeFaultEvent {
  readonly nodeId: string;
  readonly kind: 'faultInjected' | 'faultEnded';
  readonly atUnixMs: number;
}

/**
 * Takes the start time from the first node and the end time from the last node, once all nodes have reported. Neither
 * may be later than the console's own observation, because a newly connected host's clock offset is imprecise.
 */
export function withFaultEventTimes(
  { view, heldSinceUnixMs = Number.POSITIVE_INFINITY }: KnownFault,
  times: readonly NodeFaultEvent[],
): FaultView {
  const { faultInjected: begins = [], faultEnded: ends = [] } = Object.groupBy(times, ({ kind }) => kind);
  if (begins.length === 0) return view;
  const injectedAtUnixMs = Math.round(Math.min(heldSinceUnixMs, ...begins.map(({ atUnixMs }) => atUnixMs)));
  if (view.endedAtUnixMs === null) return { ...view, injectedAtUnixMs };
  const isEndReported = view.nodes.every(
    ({ nodeId, state }) => state === 'failed' || ends.some((end) => end.nodeId === nodeId),
  );
  // A fault that kills the node's process stays active on the host, so ignore the node's end event.
  const endsAt =
    isEndReported && view.disables !== 'process' ? ends.map(({ atUnixMs }) => atUnixMs) : [view.endedAtUnixMs];
  return {
    ...view,
    injectedAtUnixMs,
    endedAtUnixMs: Math.round(Math.max(injectedAtUnixMs, Math.min(view.endedAtUnixMs, Math.max(...endsAt)))),
  };
}

/** Ends what has expired, and derives the state of the whole fault. `busy`: an operation is injecting or healing it. */
export function refreshFaultState(
  fault: KnownFault,
  nowUnixMs: number,
  busy: 'injecting' | 'healing' | null,
): KnownFault {
  // Only its host can say that a command is undone.
  if (fault.view.endedAtUnixMs !== null || fault.view.command) return fault;
  const nodes = fault.view.nodes.map((node) =>
    isOverForCertain(fault, node, nowUnixMs) ? { ...node, state: 'healed' as const } : node,
  );
  const state = busy ?? stateOf(fault, nodes, nowUnixMs);
  // The fault ended at its deadline, even if this is noticed only later.
  const endedAt = state === 'expired' ? Math.min(nowUnixMs, fault.view.healsAtUnixMs) : nowUnixMs;
  return { ...fault, view: { ...fault.view, nodes, state, endedAtUnixMs: isOver(state) ? endedAt : null } };
}

function isOver(state: FaultView['state']): boolean {
  return state === 'healed' || state === 'expired' || state === 'notInjected';
}

function isOverForCertain(fault: KnownFault, node: NodeFault, nowUnixMs: number): boolean {
  if (node.state !== 'unknown' && node.state !== 'active') return false;
  const endsAt = fault.endsAtUnixMs.get(node.nodeId) ?? fault.view.healsAtUnixMs;
  const ttlMs = Math.max(0, endsAt - fault.view.injectedAtUnixMs);
  return nowUnixMs > endsAt + CERTAINTY_MS + ttlMs * CERTAINTY_RATIO;
}

function stateOf(fault: KnownFault, nodes: readonly NodeFault[], nowUnixMs: number): FaultView['state'] {
  if (nodes.some((node) => node.state === 'active')) return 'active';
  if (nodes.some((node) => node.state === 'unknown')) return 'unknown';
  if (nodes.length > 0 && nodes.every((node) => node.state === 'failed')) return 'notInjected';
  if (fault.healAsked) return 'healed';
  return nowUnixMs >= fault.view.healsAtUnixMs - CERTAINTY_MS ? 'expired' : 'healed';
}

/** The fault was never active, or was removed before it was reported as injected. */
export function markNotInjected(fault: KnownFault, nowUnixMs: number): KnownFault {
  const held = fault.view.nodes.some((node) => node.state === 'unknown' || node.state === 'active');
  if (held) return { ...fault, healAsked: true };
  return { ...fault, view: { ...fault.view, state: 'notInjected', endedAtUnixMs: nowUnixMs } };
}

/**
 * Nodes that must drop messages if the fault is active. The sender drops messages before sending. So a receiver only
 * drops them if the sender does not hold the fault.
 */
export function nodesExpectedToDropMessages(
  links: readonly Link[],
  at: { holders: readonly number[]; alive: readonly number[] },
): number[] {
  const slots = links
    .filter(({ from, to }) => at.alive.includes(from) && at.alive.includes(to))
    .map(({ from, to }) => (at.holders.includes(from) ? from : to));
  return [...new Set(slots)].sort((a, b) => a - b);
}
