/** Every unplanned exit is a symptom, however short it was. A node's series of crashes with one reason is one symptom. */
import { withLastErrors } from '../../../../../cluster-node/shared/contract/common/last-error.ts';
import { isCrash } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import { incidentKindOf } from '../../../../../cluster-node/shared/judgement/documented-kinds.ts';
import type { IncidentFacts, NodeRecording } from '../../../../contract/incidents/causes.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import { episodesOf, periodsOverlap, toPeriod, widenPeriod } from '../../../../shared/periods.ts';
import { type NodeAbsence, nodeAbsencesOf } from '../../causes/absences.ts';
import { operatorActionAt } from '../../causes/facts.ts';
import { occurrenceCountText } from '../../causes/words.ts';
import type { TrackedSymptom } from './tracked-symptom.ts';

const SAME_SERIES_MS = 600_000;
/** Two readings of a record may differ by this much in the time of the same crash. */
const SAME_CRASH_MS = 250;
const MAX_CRASHES = 200;
/** The length of a crash while its node is still down. The time that the node stays down is a separate symptom. */
const STILL_DOWN_MS = 1000;
const MAINTENANCE_DOUBT_MS = 10_000;

/** One symptom for each crash in the period, for `SymptomLog.merge`. */
export function crashesIn(
  { nodes, acts, ...period }: Pick<IncidentFacts, 'nodes' | 'acts' | 'fromUnixMs' | 'toUnixMs'>,
  cluster: { readonly clusterId: string; readonly name: string },
): TrackedSymptom[] {
  return nodes.flatMap((node) =>
    nodeAbsencesOf(node)
      // A freeze is a symptom of its own, and the kill that ends it is no crash.
      .filter(({ way, endsFreeze, ...how }) => way !== 'paused' && !endsFreeze && isCrash({ way, ...how }))
      .filter((absence) => periodsOverlap(absence, period) && !mayBePlannedReboot(node, absence))
      .map(({ fromUnixMs, toUnixMs, isOver, way, exitReason, text, lastError }): TrackedSymptom => {
        const endUnixMs = isOver ? toUnixMs : Math.min(toUnixMs, fromUnixMs + STILL_DOWN_MS);
        const isKill =
          way === 'killed' &&
          operatorActionAt({ acts }, { kinds: ['nodeKill'], node, atUnixMs: fromUnixMs }) !== undefined;
        const words = {
          title: `${node.name} of ${cluster.name} ${isKill ? 'was killed' : 'crashed'}`,
          text: `${node.name} ${isKill ? 'was killed by an operator' : text}.`,
        };
        return {
          incidentId: 0,
          key: `nodeDown/${node.nodeId}/crash`,
          ...incidentKindOf('nodeCrashing'),
          condition: 'nodeCrashing',
          clusterId: cluster.clusterId,
          hostId: node.hostId,
          ...words,
          past: words,
          ...(lastError && { lastErrors: [{ nodes: [node.name], text: lastError }] }),
          causes: [],
          exit: way === 'failed' ? (exitReason ?? way) : way,
          crashes: [{ fromUnixMs, toUnixMs: endUnixMs, ...(isKill && { isKill }) }],
          beganAtUnixMs: fromUnixMs,
          seenAtUnixMs: endUnixMs,
          endedAtUnixMs: endUnixMs,
          isEndKnown: isOver,
          foundIn: 'recordings',
          isRead: false,
          told: 'nothing',
        };
      }),
  );
}

/** Until the node is back, its host may still be shutting down. */
function mayBePlannedReboot({ samples, memberSlot }: NodeRecording, { fromUnixMs, way, isOver }: NodeAbsence): boolean {
  if (isOver && way !== 'hostRestarted') return false;
  return samples.some(
    ({ inMaintenance, atUnixMs }) =>
      inMaintenance === memberSlot && atUnixMs <= fromUnixMs && fromUnixMs - atUnixMs <= MAINTENANCE_DOUBT_MS,
  );
}

/** A crash that is read again stays in its series, even if its reason is better known by now. */
export function isSameCrashSeries(a: TrackedSymptom, b: TrackedSymptom): boolean {
  if (a.key !== b.key) return false;
  const apartMs = Math.max(a.beganAtUnixMs - b.seenAtUnixMs, b.beganAtUnixMs - a.seenAtUnixMs);
  const isInBoth = (crash: Period) => b.crashes?.some((one) => periodsOverlap(one, widenPeriod(crash, SAME_CRASH_MS)));
  return apartMs <= SAME_SERIES_MS && (a.exit === b.exit || (a.crashes ?? []).some(isInBoth));
}

/** A crash that `known` has already is not counted again. */
export function mergeCrashSeries(known: TrackedSymptom, found: TrackedSymptom): TrackedSymptom {
  const crashes = episodesOf([...(known.crashes ?? []), ...(found.crashes ?? [])], SAME_CRASH_MS)
    .map((same) => ({ ...toPeriod(same), ...(same.parts.some(({ isKill }) => isKill) && { isKill: true }) }))
    .slice(-MAX_CRASHES);
  const {
    seenAtUnixMs,
    endedAtUnixMs,
    isEndKnown,
    text: latest,
  } = found.seenAtUnixMs > known.seenAtUnixMs ? found : known;
  // Another console's kill may become known only after the exit. If any exit was a real crash, the series is titled as a
  // crash.
  const kills = crashes.filter(({ isKill }) => isKill).length;
  const hasOnlyKills = kills === crashes.length;
  const named = [known, found].find((one) => one.crashes?.every(({ isKill }) => isKill) === hasOnlyKills) ?? known;
  const [title, text] = [named.title, hasOnlyKills ? named.text : latest];
  const counts =
    kills === 0 || hasOnlyKills
      ? occurrenceCountText(crashes.length)
      : `${occurrenceCountText(crashes.length - kills)} and was killed ${occurrenceCountText(kills)}`;
  const count = `${crashes.length === MAX_CRASHES ? 'at least ' : ''}${counts}`;
  return {
    ...known,
    title,
    text,
    past: crashes.length === 1 ? { title, text } : { title: `${title} ${count}`, text: `Most recently, ${text}` },
    crashes,
    ...withLastErrors(known.lastErrors, found.lastErrors),
    exit: known.exit ?? found.exit,
    ...(found.isApproximate && crashes.length !== known.crashes?.length && { isApproximate: true }),
    beganAtUnixMs: Math.min(known.beganAtUnixMs, found.beganAtUnixMs),
    seenAtUnixMs,
    endedAtUnixMs,
    isEndKnown,
  };
}
