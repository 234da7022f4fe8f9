/** Lists the causes that an explanation rules out, and those that it cannot. */
import { isCoarseSample } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { isOutage } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { IncidentExplanation } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { periodsOverlap } from '../../../shared/periods.ts';
import type { ClientEffect, NamedCause } from './cause.ts';
import { eventsOf, type IndexedIncidentFacts, wasNodeDown } from './facts.ts';
import { lockoutsOf } from './recorded-failures.ts';
import { causeRules } from './registry.ts';
import { isOfDuty, sightingsIn } from './sightings.ts';
import { isPartlyUnrecorded } from './unknowns.ts';

const REFUSALS: readonly CauseName[] = [
  'clientsUnauthorized',
  'certificatesExpired',
  'peerRefused',
  'requestRefused',
  'historyCompacted',
];
/** The rules of a group divide the same evidence among them. So if one has a finding, the others have not seen all of it. */
const GROUPS: readonly (readonly CauseName[])[] = [
  REFUSALS,
  ['linkCut', 'linkLossy', 'linkSlow', 'largePacketsLost', 'packetsCorrupted', 'clientPortBlocked'],
  ['diskFull', 'diskFailed', 'accessDenied', 'filesUnusable', 'dataLost'],
  ['clientsLoad', 'connectionStorm', 'clientHoarding'],
  ['lockHeld', 'lockContended'],
];

interface Seen {
  readonly found: readonly NamedCause[];
  readonly effect: ClientEffect | null;
}

/** The causes that were not found, but that something else in the explanation speaks for. */
function contradictedCauses(facts: IndexedIncidentFacts, { found, effect }: Seen): Set<CauseName> {
  const sightings = sightingsIn(facts);
  const when = (holds: boolean, causes: readonly CauseName[]) => (holds ? causes : []);
  const hasFailingClient = facts.nodes.flatMap(lockoutsOf).some((one) => periodsOverlap(one, facts));
  return new Set([
    ...GROUPS.filter((group) => found.some(({ name }) => group.includes(name))).flat(),
    ...when(hasFailingClient, REFUSALS),
    ...when(
      facts.nodes.some((node) => wasNodeDown(node, facts)),
      ['killed', 'crashed', 'stopped', 'clientPortBlocked'],
    ),
    ...when(effect?.reach === 'everyone' || sightings.some(isOutage), ['majorityGone']),
    // No rule looks at the connections to a backup store or to a standby's source.
    ...when(sightings.some(isOfDuty), ['certificatesExpired', 'nameUnresolved', 'catchUp']),
  ]);
}

/**
 * Sorts the causes that were not found into those that a measurement rules out, and those that remain possible.
 * `period`: the time that matters.
 */
export function classifyUndetectedCauses(facts: IndexedIncidentFacts, seen: Seen, period: Period) {
  const hasLostLines = facts.nodes.some((node) =>
    eventsOf(node, 'recordLost').some((one) => one.atUnixMs >= period.fromUnixMs),
  );
  const ruledOut: IncidentExplanation['ruledOut'] = [];
  if (hasLostLines || isPartlyUnrecorded(facts, period))
    return { ruledOut, doubts: ['Causes are ruled out only if every node has a flight record for the period.'] };
  const hasCoarseSamples = facts.samples.some((sample) => isCoarseSample(sample) && periodsOverlap(sample, period));
  const open: { title: string; sign: string | null }[] = [];
  const contradicted = contradictedCauses(facts, seen);
  for (const [cause, rule] of causeRules) {
    if (seen.found.some(({ name }) => name === cause) || rule.isFoundAsAnother?.(facts)) continue;
    const sign = rule.sign?.(facts, cause) ?? null;
    const text = sign !== null || (rule.needsFineSamples && hasCoarseSamples) ? null : rule.against(facts);
    if (text === null) open.push({ title: `"${rule.title}"`, sign });
    else if (!contradicted.has(cause)) ruledOut.push({ cause, title: rule.title, text });
  }
  const doubts = [...Map.groupBy(open, ({ sign }) => sign)]
    .sort(([a], [b]) => Number(a === null) - Number(b === null))
    .map(([sign, same]) => {
      const titles = formatList(same.map(({ title }) => title));
      return sign === null
        ? `Not measured, and so not ruled out: ${titles}.`
        : `${titles} cannot be excluded: ${sign}.`;
    });
  return { ruledOut, doubts };
}
