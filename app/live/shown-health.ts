/** A cluster's health for display. While the engine does not answer, it is unknown, never green. */
import { useMemo } from 'react';
import type { ClusterView, NodeView } from '../../electron/contract/model.ts';
import { useEngineReached } from '../state/connection.ts';
import { useStore } from '../state/store.ts';
import { formatClock } from '../words/format.ts';
import { freshnessOf } from '../words/freshness.ts';
import { fleet } from './fleet.ts';

/** A busy host leaves the engine's level alone, because scripts rely on that. On a screen it is not green. */
export function shownLevel({ level, overload }: ClusterView['health']): ClusterView['health']['level'] {
  return level === 'ok' && overload !== undefined ? 'warn' : level;
}

export function useHealth(cluster: ClusterView): ClusterView['health'] {
  const reached = useEngineReached();
  const knownAt = useStore(fleet, (value) => value?.atUnixMs ?? 0);
  const { health } = cluster;
  return useMemo(
    () =>
      reached
        ? { ...health, level: shownLevel(health) }
        : {
            level: 'unknown',
            headline: 'Unknown: the engine does not answer.',
            detail: `Last known at ${formatClock(knownAt)}: ${health.headline} ${health.detail}`,
          },
    [reached, health, knownAt],
  );
}

/**
 * Whether it is known which node leads, or that none does. If fewer nodes than a quorum answer, the others may have a
 * leader.
 */
export function isLeaderKnown({ leader, quorum }: Pick<ClusterView, 'leader' | 'quorum'>): boolean {
  return leader !== null || quorum.tolerates !== null;
}

/** A node's condition as the engine judged it. Unknown if that judgement is no longer fresh. */
export function conditionAt(
  node: Pick<NodeView, 'condition' | 'observedAtUnixMs'>,
  nowUnixMs: number,
): NodeView['condition'] {
  return freshnessOf(node.observedAtUnixMs, nowUnixMs) === 'fresh' ? node.condition : 'unknown';
}
