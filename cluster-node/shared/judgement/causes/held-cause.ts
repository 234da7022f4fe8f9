/** The cause that an open incident or alert holds. The judge names a cause each second, and the beginning decides. */
import type { RecordedPeriod as Period } from '../../contract/calls/recording.ts';
import { formatList } from '../../contract/common/wording.ts';
import { causeCatalog, type CauseName } from './catalog.ts';
import { rankCauses } from './ranking.ts';

/** From the first to the last time that the judge named a cause. */
export interface CauseSighting extends Period {
  readonly name: CauseName;
  /** The names of the nodes that had it. */
  readonly nodes: readonly string[];
}

/** Later sightings cannot replace a cause. */
const BEGINNING_MS = 60_000;
/** The slowest detector needs this long. */
const DETECTION_MS = 20_000;
/** A cause that is named for less time may be a passing symptom of another. */
const LASTING_MS = 8000;

export const isLastingSighting = ({ fromUnixMs, toUnixMs }: Period) => toUnixMs - fromUnixMs >= LASTING_MS;

/** Keeps one sighting of each cause, oldest first. */
export function withSighting<One extends CauseSighting>(known: readonly One[], seen: One): One[] {
  if (!known.some(({ name }) => name === seen.name)) return [...known, seen];
  return known.map((one) =>
    one.name === seen.name
      ? { ...one, toUnixMs: seen.toUnixMs, nodes: [...new Set([...one.nodes, ...seen.nodes])].sort() }
      : one,
  );
}

export function heldCauseOf<One extends CauseSighting>(sightings: readonly One[], trouble: Period): One | undefined {
  const beginning = { ...trouble, toUnixMs: Math.min(trouble.toUnixMs, trouble.fromUnixMs + BEGINNING_MS) };
  const lasting = sightings.filter(isLastingSighting);
  const candidates = sightings.flatMap((one) => {
    // A cause is there before it is detected, and may stay after its evidence is gone, as when its host stops reporting.
    const isDetectedLate =
      !causeCatalog[one.name].isAct &&
      (one === lasting[0] || (lasting.includes(one) && one.fromUnixMs - trouble.fromUnixMs <= DETECTION_MS));
    const fromUnixMs = isDetectedLate ? trouble.fromUnixMs : one.fromUnixMs;
    const toUnixMs = one === lasting.at(-1) ? trouble.toUnixMs : one.toUnixMs;
    return fromUnixMs <= beginning.toUnixMs ? { name: one.name, fromUnixMs, toUnixMs, sighting: one } : [];
  });
  return rankCauses(beginning, candidates)[0]?.sighting;
}

/** Such as "node-1 and node-2 frozen". */
export const describeHeldCause = ({ name, nodes }: Pick<CauseSighting, 'name' | 'nodes'>) =>
  causeCatalog[name].brief(nodes.length > 2 ? `${nodes.length} nodes` : formatList(nodes) || 'the nodes');
