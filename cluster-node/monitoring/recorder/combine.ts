/** Combines consecutive measurements into one. */
import {
  type Combination,
  type Measurement,
  mapFigures,
  nodeFigures,
  peerFigures,
} from '../../shared/contract/calls/recording.ts';

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

const combinations: Record<Combination, (values: readonly number[]) => number | null> = {
  last: (values) => values.at(-1) ?? null,
  max: (values) => Math.max(...values),
  mean: (values) => sum(values) / values.length,
  sum,
};

export function combine(parts: readonly Measurement[]): Measurement {
  const byPeer = Map.groupBy(
    parts.flatMap(({ peers }) => peers),
    ({ memberSlot }) => memberSlot,
  );
  return {
    spanMs: sum(parts.map(({ spanMs }) => spanMs)),
    ...combineFigures(nodeFigures, parts),
    peers: [...byPeer].map(([memberSlot, own]) => ({ memberSlot, ...combineFigures(peerFigures, own) })),
  };
}

function combineFigures<Name extends string>(
  figures: Record<Name, Combination>,
  parts: readonly Record<NoInfer<Name>, number | null>[],
): Record<Name, number | null> {
  return mapFigures(figures, (name) => {
    const known = parts.flatMap((part): number | never[] => part[name] ?? []);
    return known.length === 0 ? null : combinations[figures[name]](known);
  });
}
