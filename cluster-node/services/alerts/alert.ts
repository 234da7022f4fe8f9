/**
 * An alert is the latest occurrence of one problem, with its delivery state for each receiver. Nodes pass their alerts
 * to each other and merge them. So any node can send what is due, and none repeats what another has sent.
 */
import * as z from 'zod';
import { lastErrorsSchema, type WithLastErrors, withLastErrors } from '../../shared/contract/common/last-error.ts';
import type { AlertSilence } from '../../shared/contract/services/alert-settings.ts';
import { documentedKindsOf, incidentKindOf } from '../../shared/judgement/documented-kinds.ts';
import { healthConditionNames } from '../../shared/judgement/judge.ts';

const deliveredSchema = z.object({
  round: z.number().int(),
  of: z.enum(['beginning', 'end']),
  /**
   * In a merge, the record with the later time wins. A new record always gets a later time than the record that it
   * replaces, even if clocks disagree.
   */
  atUnixMs: z.number(),
  /** The alert's `news` that the receiver has got in this round. Missing: unknown, so none is sent. */
  news: z.array(z.string()).optional(),
});

export const alertSchema = z.object({
  /** Kind, subject and level. */
  key: z.string(),
  /** Counts the occurrences. */
  round: z.number().int(),
  /** Grows while any node sees the problem. Unlike a time, this needs no clocks that agree. */
  sightings: z.number().int(),
  condition: z.enum(healthConditionNames.filter((name) => documentedKindsOf(name).incident !== undefined)),
  /** The condition that was detected last. `condition` stays, because receivers identify the alert by it. */
  finding: z.enum(healthConditionNames).optional().catch(undefined),
  /** The main finding behind an outage. */
  cause: z.enum(healthConditionNames).optional().catch(undefined),
  /** From the catalog of causes. Missing: no cause is known. */
  advice: z.object({ cause: z.string(), text: z.string(), runbook: z.string().optional() }).optional(),
  /** The cause, the clients and `ERROR_NEWS`, if the text has them. A receiver gets the alert again if one is new. */
  news: z.array(z.string()).optional(),
  title: z.string(),
  pastTitle: z.string(),
  text: z.string(),
  lastErrors: lastErrorsSchema,
  where: z.string(),
  nodeIds: z.array(z.string()),
  /** The member that opened the alert, and whose clock gave the start time. */
  openedBy: z.number().int(),
  sinceUnixMs: z.number(),
  endedAtUnixMs: z.number().nullable(),
  /** How often the alert recurred soon after it had ended. */
  relapses: z.number().int(),
  /** The start of the earliest past occurrence that was never delivered to some receiver. */
  missedSinceUnixMs: z.number().nullable(),
  /** There was no outage: a node was cut off, and the other nodes served clients throughout. */
  wasCutOff: z.boolean(),
  /** When the problem was last seen, if the alert was opened for repeated short episodes. */
  recurredAtUnixMs: z.number().optional(),
  /** The receivers to notify: those that existed while the problem was seen and not silenced. */
  audience: z.array(z.string()),
  /** The delivery state, keyed by receiver. */
  told: z.record(z.string(), deliveredSchema),
});
export type Alert = z.infer<typeof alertSchema>;

/** All last errors are one piece of news, so that errors that keep changing repeat an alert only once. */
const ERROR_NEWS = 'last error';
export const errorNewsOf = ({ lastErrors }: WithLastErrors) => (lastErrors?.length ? [ERROR_NEWS] : []);

export function deliveryStateFor({ told }: Alert, receiver: string): Alert['told'][string] | undefined {
  return Object.hasOwn(told, receiver) ? told[receiver] : undefined;
}

/** Merges two nodes' copies of an alert. Swapping the arguments can change only the texts of the result. */
export function mergeAlerts(one: Alert, other: Alert): Alert {
  const told = { ...one.told };
  for (const [receiver, theirs] of Object.entries(other.told))
    if (theirs.atUnixMs > (deliveryStateFor(one, receiver)?.atUnixMs ?? -Infinity)) told[receiver] = theirs;
  if (one.round !== other.round) return { ...(one.round > other.round ? one : other), told };
  const first = (one.sinceUnixMs - other.sinceUnixMs || one.openedBy - other.openedBy) <= 0 ? one : other;
  const ends = [one, other].flatMap(({ endedAtUnixMs }) => endedAtUnixMs ?? []);
  return {
    ...(other.sightings > one.sightings ? other : one),
    ...withLastErrors(first.lastErrors, (first === one ? other : one).lastErrors),
    openedBy: first.openedBy,
    sinceUnixMs: first.sinceUnixMs,
    endedAtUnixMs: ends.length === 0 ? null : Math.max(...ends),
    wasCutOff: one.wasCutOff || other.wasCutOff,
    audience: [...new Set([...one.audience, ...other.audience])],
    told,
  };
}

/** The notification that is due for the receiver. `missed`: the alert ended before it was ever delivered. */
export function pendingNotification(alert: Alert, receiver: string): 'beginning' | 'end' | 'missed' | null {
  const delivered = deliveryStateFor(alert, receiver);
  const isKnown = delivered?.round === alert.round;
  const isMeant = alert.audience.includes(receiver);
  const hasNews = alert.news?.some((one) => delivered?.news?.includes(one) === false);
  if (alert.endedAtUnixMs === null) return isMeant && (!isKnown || hasNews) ? 'beginning' : null;
  if (delivered?.of === 'beginning') return 'end';
  return isMeant && !isKnown && !alert.wasCutOff ? 'missed' : null;
}

export function isAlertSilenced({ nodeIds }: Pick<Alert, 'nodeIds'>, silences: readonly AlertSilence[]): boolean {
  const covers = (nodeId: string | undefined) => silences.some((silence) => silence.nodeId === nodeId);
  return covers(undefined) || (nodeIds.length > 0 && nodeIds.every(covers));
}

/** Sorts open alerts first, and the most severe first among them. */
export function compareAlertsByUrgency(a: Alert, b: Alert): number {
  const rank = ({ condition }: Alert) => healthConditionNames.indexOf(condition);
  return Number(a.endedAtUnixMs !== null) - Number(b.endedAtUnixMs !== null) || rank(a) - rank(b);
}

export function alertConditionOf({ condition }: Pick<Alert, 'condition'>) {
  return incidentKindOf(condition);
}
