/**
 * The current sample of a host or node, or the last known one if it no longer answers. The engine has judged
 * which it is.
 */
import type { HostView, NodeView } from '../../electron/contract/model/model.ts';
import type { ObservationTime } from '../ui/figures.tsx';

interface KnownHost extends ObservationTime {
  readonly sample: HostView['sample'];
}

export function lastKnownHostState({ sample, sampledAtUnixMs, lastKnown }: HostView): KnownHost {
  return { sample, atUnixMs: sampledAtUnixMs, ...lastKnown, isCurrent: sample !== null };
}

export function lastKnownNodeState(node: NodeView): Pick<NodeView, 'service' | 'sample'> & ObservationTime {
  const { service, sample } = node.lastKnown ?? node;
  return { service, sample, atUnixMs: node.observedAtUnixMs, isCurrent: node.service !== null };
}

/** Only hosts with a node have an agent. The others send no samples, and nothing is wrong with that. */
export function isUnsampledHost({ nodeIds, sample }: Pick<HostView, 'nodeIds' | 'sample'>): boolean {
  return nodeIds.length === 0 && sample === null;
}
