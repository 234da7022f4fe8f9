/** Finds the links that are so slow or lossy that their nodes may consider each other dead. */
import type { Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { FaultView } from '../../../contract/model/model.ts';
import type { DesiredCluster } from './observed-cluster.ts';

export type LinkImpairment = NonNullable<FaultView['impairs']>;

/** A link is reliable if it loses all heartbeats of an election timeout less often than this. */
const SILENCE_RATIO = 0.001;

export function impairmentsOf(faults: readonly FaultView[]): LinkImpairment[] {
  return faults.flatMap(({ impairs }) => impairs ?? []);
}

/** A heartbeat and its reply cross a link in both directions, so all faults on both directions add up. */
export function unreliableLinks(
  impairments: readonly LinkImpairment[],
  { heartbeatMs, electionTimeoutMs }: DesiredCluster,
): Link[] {
  const on = (from: number, to: number) =>
    impairments.filter(({ links }) => links.some((link) => link.from === from && link.to === to));
  return impairments
    .flatMap(({ links }) => links)
    .filter(({ from, to }) => {
      const crossed = [...on(from, to), ...on(to, from)];
      const roundTripMs = crossed.reduce((sum, { delayMs }) => sum + delayMs, 0);
      const lossRatio = 1 - crossed.reduce((arrives, one) => arrives * (1 - one.lossRatio), 1);
      const attempts = Math.floor((electionTimeoutMs - roundTripMs) / heartbeatMs);
      return attempts < 1 || lossRatio ** attempts > SILENCE_RATIO;
    });
}
