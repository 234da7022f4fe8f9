/** Combines consecutive measurements into one. */
import {
  type MetricAggregation,
  type UntimedSample,
  mapMetrics,
  nodeMetricAggregations,
  peerMetricAggregations,
} from '../../shared/contract/calls/recording.ts';

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

const combinations: Record<Exclude<MetricAggregation, 'mean'>, (values: readonly number[]) => number | null> = {
  last: (values) => values.at(-1) ?? null,
  max: (values) => Math.max(...values),
  sum,
};

export function combineMeasurements(parts: readonly UntimedSample[]): UntimedSample {
  if (parts.length === 1 && parts[0]) return parts[0];
  const byPeer = Map.groupBy(
    parts.flatMap(({ peers }) => peers),
    ({ memberSlot }) => memberSlot,
  );
  return {
    spanMs: sum(parts.map(({ spanMs }) => spanMs)),
    ...combineFigures(nodeMetricAggregations, parts),
    peers: [...byPeer].map(([memberSlot, own]) => ({ memberSlot, ...combineFigures(peerMetricAggregations, own) })),
  };
}

function combineFigures<Name extends string>(
  figures: Record<Name, MetricAggregation>,
  parts: readonly (Record<NoInfer<Name>, number | null> & { readonly spanMs?: number })[],
): Record<Name, number | null> {
  return mapMetrics(figures, (name) => {
    const known = parts.map((part): number | null => part[name]).filter((value) => value !== null);
    const combination: MetricAggregation = figures[name];
    if (known.length === 0) return null;
    if (combination !== 'mean') return combinations[combination](known);
    // Parts from different tiers differ in length.
    const weights = parts.filter((part) => part[name] !== null).map(({ spanMs }) => spanMs || 1);
    return sum(known.map((value, at) => value * (weights[at] ?? 1))) / sum(weights);
  });
}
