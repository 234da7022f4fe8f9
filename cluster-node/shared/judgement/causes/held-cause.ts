/** The cause that an open incident or alert holds. The judge names a cause each second, and the beginning decides. */
import type { RecordedPeriod as Period } from '../../contract/calls/recording.ts';
import { formatList } from '../../contract/common/wording.ts';
import { causeCatalog, type CauseName } from './catalog.ts';
import { canExplainTrouble, type Trouble } from './explains.ts';
import { rankCauses } from './ranking.ts';

/** A period in which the judge named a cause. */
export interface CauseSighting extends Period {
  readonly name: CauseName;
  /** The names of the nodes that had it. */
  readonly nodes: readonly string[];
}

/** Later sightings cannot replace a cause. */
const BEGINNING_MS = 60_000;
/** The slowest detector needs this long. A cause that is first named later began after its trouble. */
const DETECTION_MS = 20_000;
/** A cause that is named for less time may be a passing symptom of another. */
const LASTING_MS = 8000;
/** A detector may lose a cause for this long. After a longer gap, the cause has come back. */
const MAX_GAP_MS = 10_000;

export const isLastingSighting = ({ fromUnixMs, toUnixMs }: Period) => toUnixMs - fromUnixMs >= LASTING_MS;

const OF_LINKS = new Set<CauseName>(['linkCut', 'linkLossy', 'linkSlow', 'packetsCorrupted', 'largePacketsLost']);

/**
 * The nodes to blame after another sighting. While only one link is seen to be bad, both of its ends are named, so the
 * node that several sightings have in common is at fault.
 */
export function blamedNodesOf(name: CauseName, known: readonly string[], seen: readonly string[]): string[] {
  const common = OF_LINKS.has(name) && seen.length <= 2 ? seen.filter((node) => known.includes(node)) : [];
  return (common.length > 0 ? common : [...new Set([...known, ...seen])]).sort();
}

/** Oldest first. After the beginning, only the latest sighting of each cause is kept. */
export function withSighting<One extends CauseSighting>(known: readonly One[], seen: One): One[] {
  const last = known.findLast(({ name }) => name === seen.name);
  if (last && seen.fromUnixMs - last.toUnixMs <= MAX_GAP_MS) {
    const nodes = blamedNodesOf(seen.name, last.nodes, seen.nodes);
    return known.with(known.indexOf(last), { ...last, toUnixMs: seen.toUnixMs, nodes });
  }
  const lateUnixMs = (known[0] ?? seen).fromUnixMs + BEGINNING_MS;
  return [...known.filter((one) => one !== last || one.fromUnixMs <= lateUnixMs), seen];
}

export function heldCauseOf<One extends CauseSighting>(
  sightings: readonly One[],
  trouble: Period & Trouble,
): One | undefined {
  const endUnixMs = Math.min(trouble.toUnixMs, trouble.fromUnixMs + BEGINNING_MS);
  const early = sightings.filter(({ name, fromUnixMs }) => fromUnixMs <= endUnixMs && canExplainTrouble(name, trouble));
  const lasting = early.filter(isLastingSighting);
  const candidates = early.map((one) => {
    // A cause is there before it is detected, and may stay after its evidence is gone, as when its host stops reporting.
    const isDetectedLate =
      !causeCatalog[one.name].isAct && lasting.includes(one) && one.fromUnixMs - trouble.fromUnixMs <= DETECTION_MS;
    const fromUnixMs = isDetectedLate ? trouble.fromUnixMs : one.fromUnixMs;
    const toUnixMs = one === lasting.at(-1) ? endUnixMs : one.toUnixMs;
    return { name: one.name, fromUnixMs, toUnixMs, sighting: one };
  });
  return rankCauses({ ...trouble, toUnixMs: endUnixMs }, candidates)[0]?.sighting;
}

/** Such as "node-1 and node-2 frozen". */
export const describeHeldCause = ({ name, nodes }: Pick<CauseSighting, 'name' | 'nodes'>) =>
  causeCatalog[name].brief(nodes.length > 2 ? `${nodes.length} nodes` : formatList(nodes) || 'some nodes');
