/** What abandoning an unfinished destruction, restore or recovery means. Pure. */

import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import {
  hasDeletedNothing,
  isSeenToServe,
  sayUnfinishedReseed,
  unfinishedReseed,
  waitingForAbandon,
} from '../../monitoring/status/unfinished-order.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { Draft } from './draft.ts';
import { backMs } from './on-node.ts';

/** A destruction, restore or recovery is unfinished. It comes before anything else that could be abandoned. */
export function hasOrder({ cluster, leaving, members, hosts }: ClusterStatus): boolean {
  const stage = unfinishedReseed(cluster)?.stage;
  if (cluster.lifecycle === 'destroying' || stage !== 'abandoned')
    return cluster.lifecycle === 'destroying' || stage !== undefined;
  // What is left of it waits for a host, and must not keep later changes from being abandoned.
  const waiting = [...members, ...leaving].filter(({ nodeId }) => waitingForAbandon(cluster).includes(nodeId));
  return waiting.length === 0 || waiting.some(({ hostId }) => hosts.get(hostId)?.agentConnected);
}

/** Empty: it can be abandoned, as far as the status tells. */
export function whyOrderStays(status: ClusterStatus): Advice[] {
  const { cluster } = status;
  if (cluster.lifecycle === 'destroying') {
    const text = `${cluster.name} is partly deleted, which cannot be undone. Destroy it again to finish.`;
    return hasDeletedNothing(status) ? [] : [advice(text, { kind: 'destroyCluster', cluster: cluster.name })];
  }
  const found = unfinishedReseed(cluster);
  const hasServed = found?.stage === 'served' || (found?.stage === 'begun' && isSeenToServe(status));
  if (!hasServed && found?.command !== null) return [];
  if (!cluster.order)
    return [
      'An earlier release began it, so it can only be finished and then undone.',
      ...[sayUnfinishedReseed(cluster) ?? []].flat(),
    ];
  const goOn = { kind: 'continueChange', cluster: cluster.name, command: cluster.order.command } as const;
  return [advice('The new data has served, so it cannot be abandoned. Continue the change, and then undo it.', goOn)];
}

export function consequenceForOrder(status: ClusterStatus): Draft {
  const { cluster, members } = status;
  const base = {
    refusals: whyOrderStays(status),
    runs: [],
    after: connectivityNow(status),
    interruptionMs: 0,
    quorumBackMs: null,
  };
  if (cluster.lifecycle === 'destroying')
    return { ...base, warnings: [`${cluster.name} is to stay, with its data.`], undo: 'Destroy it again.' };
  const isBegun = unfinishedReseed(cluster)?.stage === 'begun';
  const hasRun = isBegun && members.some(({ sample }) => sample?.generation === cluster.generation?.number);
  const silent = isBegun ? members.filter(({ fresh }) => !fresh) : [];
  const warnings = [
    'The nodes get the data from before back, and start with it. If the new data has taken a write by then, nothing is abandoned.',
    ...(isBegun ? ['All nodes stop for that, so clients get no answers meanwhile.'] : []),
    ...(hasRun
      ? ['Clients that have read the new data saw a higher revision than the old data has: restart those that watch.']
      : []),
    ...silent.map(({ name }) => `${name} is not reporting. Unless its disk can be read, nothing is abandoned.`),
  ];
  const starts = ({ nodeId, fresh }: MemberStatus) =>
    fresh && cluster.order?.fenced.some((one) => one.nodeId === nodeId && one.didRun);
  const alive = [...new Set([...base.after.alive, ...members.filter(starts).map(({ memberSlot }) => memberSlot)])];
  return {
    ...base,
    ...(isBegun && { stopsAll: true, interruptionMs: backMs(status) }),
    after: { ...base.after, alive },
    warnings,
    undo: 'Run the restore or recovery again.',
  };
}
