/** Decides whether a cause that the records show belongs to an incident, or to another trouble of that time. */
import type { CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import { canExplainTrouble, isLocalTrouble } from '../../../../cluster-node/shared/judgement/causes/explains.ts';
import { beginsInTime, CAUSE_DATING_MS } from '../../../../cluster-node/shared/judgement/causes/ranking.ts';
import type { Period } from '../../../contract/basics/period.ts';
import type { Incident } from '../../../contract/incidents/incidents.ts';
import type { ClientEffect, NamedCause } from './cause.ts';
import { mayCauseEffect } from './notability.ts';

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

/** Tests for what an incident's explanation may be about. Without an incident, everything passes. */
export function ownershipIn(found: readonly NamedCause[], incident: Incident | undefined) {
  if (incident === undefined) return { isOwnCause: () => true, isOwnEffect: () => true };
  const own = new Set(
    [...Map.groupBy(found, ({ name }) => name)].flatMap(([name, occurrences]) => {
      const hostIds = occurrences.flatMap(({ nodes }) => nodes.map(({ hostId }) => hostId));
      return belongsToIncident({ name, hostIds, occurrences }, incident) ? name : [];
    }),
  );
  const isOwnCause = ({ name }: NamedCause) => own.has(name);
  const trouble = { kind: incident.kind, condition: incident.lead?.condition };
  const isOwnEffect = (effect: ClientEffect) => {
    if (effect.cause) return canExplainTrouble(effect.cause, trouble);
    const near = found.filter((one) => mayCauseEffect(one, effect));
    // Refusals also count among the requests without a result.
    if (effect.reach === 'unattributed' && near.some(({ name, harm }) => harm && !canExplainTrouble(name, trouble)))
      return false;
    const isLate = effect.fromUnixMs - (incident.lead?.sinceUnixMs ?? incident.beganAtUnixMs) >= CAUSE_DATING_MS;
    return !isLate || near.some(isOwnCause) || near.every(({ cause }) => cause.isRoutine || cause.explainsNothing);
  };
  return { isOwnCause, isOwnEffect };
}
