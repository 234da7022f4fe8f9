/** Decides whether a cause that the records show belongs to an incident, or to another trouble of that time. */
import type { CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import { canExplainTrouble, isLocalTrouble } from '../../../../cluster-node/shared/judgement/causes/explains.ts';
import { beginsInTime, CAUSE_DATING_MS, rankCauses } from '../../../../cluster-node/shared/judgement/causes/ranking.ts';
import type { Period } from '../../../contract/basics/period.ts';
import type { Incident } from '../../../contract/incidents/incidents.ts';
import { overlapMs, periodMs } from '../../../shared/periods.ts';
import type { ClientEffect, NamedCause } from './cause.ts';
import { mayCauseEffect } from './notability.ts';
import { isOfDuty } from './sightings.ts';

interface FoundCause {
  readonly name: CauseName;
  /** Empty: the cause has no place. */
  readonly hostIds: readonly string[];
  readonly occurrences: readonly Period[];
}

export function belongsToIncident({ name, hostIds, occurrences }: FoundCause, incident: Incident): boolean {
  const { kind, hostId, lead, beganAtUnixMs: fromUnixMs, endedAtUnixMs } = incident;
  const trouble = { kind, condition: lead?.condition };
  const isElsewhere = isLocalTrouble(trouble) && hostId !== null && hostIds.length > 0 && !hostIds.includes(hostId);
  const isInTime = (one: Period) =>
    beginsInTime(name, one.fromUnixMs - (lead?.sinceUnixMs ?? fromUnixMs)) &&
    mayCauseEffect(one, { fromUnixMs, toUnixMs: endedAtUnixMs ?? Infinity });
  return canExplainTrouble(name, trouble) && !isElsewhere && occurrences.some(isInTime);
}

/**
 * Tests for what an incident's explanation may be about, and the `ownPeriod` of its trouble. Without an incident,
 * everything passes. `untilUnixMs`: the end of the period that is explained.
 */
export function ownershipIn(found: readonly NamedCause[], incident: Incident | undefined, untilUnixMs: number) {
  if (incident === undefined) return { isOwnCause: () => true, isOwnEffect: () => true, ownPeriod: undefined };
  const ownPeriod = { fromUnixMs: incident.beganAtUnixMs, toUnixMs: incident.endedAtUnixMs ?? untilUnixMs };
  const own = new Set(
    [...Map.groupBy(found, ({ name }) => name)].flatMap(([name, occurrences]) => {
      const hostIds = occurrences.flatMap(({ nodes }) => nodes.map(({ hostId }) => hostId));
      return belongsToIncident({ name, hostIds, occurrences }, incident) ? name : [];
    }),
  );
  const isOwnCause = ({ name }: NamedCause) => own.has(name);
  const trouble = { kind: incident.kind, condition: incident.lead?.condition };
  const isOwnEffect = (effect: ClientEffect) => {
    if (isOfDuty(incident) || incident.kind === 'growth') return false;
    if (effect.cause) return canExplainTrouble(effect.cause, trouble);
    // Any long trouble has a few slow requests in it.
    const isPassing =
      effect.isSlowness && !effect.areMostWritesSlow && 2 * overlapMs(effect, ownPeriod) < periodMs(ownPeriod);
    if (isPassing && incident.kind !== 'slowCommits') return false;
    const near = found.filter((one) => mayCauseEffect(one, effect));
    // Refusals also count among the requests without a result.
    if (effect.reach === 'unattributed' && near.some(({ name, harm }) => harm && !canExplainTrouble(name, trouble)))
      return false;
    const isLate = effect.fromUnixMs - (incident.lead?.sinceUnixMs ?? incident.beganAtUnixMs) >= CAUSE_DATING_MS;
    const possible = near.filter(({ cause }) => !cause.isRoutine && !cause.explainsNothing);
    if (!isLate || possible.length === 0) return true;
    const [likeliest] = rankCauses(effect, possible);
    return likeliest ? isOwnCause(likeliest) : near.some(isOwnCause);
  };
  return { isOwnCause, isOwnEffect, ownPeriod };
}
