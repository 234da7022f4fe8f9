/**
 * An alert is the latest occurrence of one problem, with what each receiver was told of it. Nodes pass their alerts to
 * each other and merge them. So any node can send what is due, and none repeats what another has sent.
 */
import * as z from 'zod';
import type { AlertSilence } from '../../shared/contract/services/alert-settings.ts';
import { conditionNames, healthConditions } from '../../shared/judgement/judge.ts';
import { incidentKindOf } from '../../shared/judgement/health-problem.ts';

const deliveredSchema = z.object({
  round: z.number().int(),
  of: z.enum(['beginning', 'end']),
  /** The later one wins. It is above the one that it replaces, whatever the clocks say. */
  atUnixMs: z.number(),
});

export const alertSchema = z.object({
  /** Kind, subject and level. */
  key: z.string(),
  /** Counts the occurrences. */
  round: z.number().int(),
  /** Grows while any node sees the problem. Unlike a time, this needs no clocks that agree. */
  sightings: z.number().int(),
  condition: z.enum(conditionNames.filter((name) => healthConditions[name].incident !== undefined)),
  /** The row that was found. It differs from `condition` where earlier releases have no such row. */
  finding: z.enum(conditionNames).optional().catch(undefined),
  /** The main finding behind an outage. */
  cause: z.enum(conditionNames).optional().catch(undefined),
  /** From the catalog of causes. Missing: no cause is known, or a node of an earlier release has passed the alert on. */
  advice: z.object({ cause: z.string(), text: z.string(), runbook: z.string().optional() }).optional(),
  title: z.string(),
  pastTitle: z.string(),
  text: z.string(),
  where: z.string(),
  nodeIds: z.array(z.string()),
  /** The member that opened it, on whose clock it began. */
  openedBy: z.number().int(),
  sinceUnixMs: z.number(),
  endedAtUnixMs: z.number().nullable(),
  /** How often it came back soon after it had ended. */
  relapses: z.number().int(),
  /** When the first earlier occurrence began that some receiver has never heard of. */
  missedSinceUnixMs: z.number().nullable(),
  /** It was no outage: the other nodes served clients all the time. */
  wasCutOff: z.boolean(),
  /** When it was last seen, if it was opened because short spells added up. */
  recurredAtUnixMs: z.number().optional(),
  /** The receivers that should hear of it, because it was seen while they existed and no silence covered it. */
  audience: z.array(z.string()),
  /** Keyed by receiver. */
  told: z.record(z.string(), deliveredSchema),
});
export type Alert = z.infer<typeof alertSchema>;

export function deliveryStateFor({ told }: Alert, receiver: string): Alert['told'][string] | undefined {
  return Object.hasOwn(told, receiver) ? told[receiver] : undefined;
}

/** The result is the same in either order, apart from words. */
export function mergeAlerts(one: Alert, other: Alert): Alert {
  const told = { ...one.told };
  for (const [receiver, theirs] of Object.entries(other.told))
    if (theirs.atUnixMs > (deliveryStateFor(one, receiver)?.atUnixMs ?? -Infinity)) told[receiver] = theirs;
  if (one.round !== other.round) return { ...(one.round > other.round ? one : other), told };
  const first = (one.sinceUnixMs - other.sinceUnixMs || one.openedBy - other.openedBy) <= 0 ? one : other;
  const ends = [one, other].flatMap(({ endedAtUnixMs }) => endedAtUnixMs ?? []);
  return {
    ...(other.sightings > one.sightings ? other : one),
    openedBy: first.openedBy,
    sinceUnixMs: first.sinceUnixMs,
    endedAtUnixMs: ends.length === 0 ? null : Math.max(...ends),
    wasCutOff: one.wasCutOff || other.wasCutOff,
    audience: [...new Set([...one.audience, ...other.audience])],
    told,
  };
}

/** What the receiver has yet to be told. `missed`: it has ended, and the receiver has never heard of it. */
export function pendingNotification(alert: Alert, receiver: string): 'beginning' | 'end' | 'missed' | null {
  const delivered = deliveryStateFor(alert, receiver);
  const isKnown = delivered?.round === alert.round;
  const isMeant = alert.audience.includes(receiver);
  if (alert.endedAtUnixMs === null) return isMeant && !isKnown ? 'beginning' : null;
  if (delivered?.of === 'beginning') return 'end';
  return isMeant && !isKnown && !alert.wasCutOff ? 'missed' : null;
}

export function isSilenced({ nodeIds }: Pick<Alert, 'nodeIds'>, silences: readonly AlertSilence[]): boolean {
  const covers = (nodeId: string | undefined) => silences.some((silence) => silence.nodeId === nodeId);
  return covers(undefined) || (nodeIds.length > 0 && nodeIds.every(covers));
}

/** Those that are open first, and among them the worst. */
export function compareByUrgency(a: Alert, b: Alert): number {
  const rank = ({ condition }: Alert) => conditionNames.indexOf(condition);
  return Number(a.endedAtUnixMs !== null) - Number(b.endedAtUnixMs !== null) || rank(a) - rank(b);
}

export function alertConditionOf({ condition }: Pick<Alert, 'condition'>) {
  return incidentKindOf(condition);
}
