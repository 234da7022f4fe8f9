/** Incidents that the engine keeps, notes on moments, and everything that happened in a period. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { incidentKinds } from '../../cluster-node/shared/contract/common/conditions.ts';
import { auditEntrySchema } from './audit.ts';
import { awaitedClusterSchema, call } from './call.ts';
import { changeSchema } from './changes.ts';
import { membershipSchema, type Tenure } from './history.ts';
import { journalEntrySchema } from './journal.ts';
import { clusterIdSchema, hostIdSchema, nameSchema } from './model.ts';
import { timelineEventSchema } from './timeline-event.ts';

/** Milliseconds since 1970 on the engine's clock, up to the year 9999. */
export const momentSchema = z.number().min(0).max(253_402_000_000_000);

/** One thing that was wrong for a time. */
const symptomSchema = z.object({
  /** Names what is wrong. At most one symptom with a key is open. */
  key: z.string(),
  kind: z.enum(incidentKinds),
  level: z.enum(['warn', 'bad']),
  /** null: it is about a host. */
  clusterId: clusterIdSchema.nullable(),
  hostId: hostIdSchema.nullable(),
  /** Both are in the past tense once it has ended. */
  title: z.string(),
  text: z.string(),
  beganAtUnixMs: momentSchema,
  /** When it was last seen. */
  seenAtUnixMs: momentSchema,
  /** null: it is open. */
  endedAtUnixMs: momentSchema.nullable(),
  /** false: nobody saw it end, so it lasted at least until `endedAtUnixMs`. */
  isEndKnown: z.boolean(),
  /** Its times come from coarse samples. */
  isApproximate: z.boolean().optional(),
  /** Only for a series of crashes: when the node was down for each of the newest ones, oldest first. */
  crashes: z
    .array(
      z.object({
        fromUnixMs: momentSchema,
        toUnixMs: momentSchema,
        /** An operator's command, fault or drill killed the node. */
        isKill: z.boolean().optional(),
      }),
    )
    .optional(),
});
export type Symptom = z.infer<typeof symptomSchema>;

/** What precedes the duration of a symptom that has ended, including a space. */
export function durationQualifier({ isEndKnown, isApproximate }: Symptom): string {
  return `${isEndKnown ? '' : 'at least '}${isApproximate ? 'about ' : ''}`;
}

export const MOST_SYMPTOMS = 100;

/** Things that were wrong together. Its own fields are those of the worst. */
export const incidentSchema = symptomSchema.extend({
  incidentId: z.number().int(),
  /** The others, oldest first. They may begin a little before an outage, and end a little after it. */
  symptoms: z.array(symptomSchema).max(MOST_SYMPTOMS).optional(),
  /** `recordings`: found afterwards in what the nodes recorded. */
  foundIn: z.enum(['live', 'recordings']),
  isRead: z.boolean(),
  /** How much of the incident notifications have reported so far. */
  told: z.enum(['nothing', 'beginning', 'end']),
});
export type Incident = z.infer<typeof incidentSchema>;

/** A period that this console did not observe and could not search completely, so incidents may be missing. */
export const unsearchedSchema = z.object({
  clusterId: clusterIdSchema,
  fromUnixMs: momentSchema,
  toUnixMs: momentSchema,
  /** `pending` and `unreadable` periods are searched later. `summarized`: only samples of minutes or hours are left. */
  reason: z.enum(['pending', 'unreadable', 'noRecord', 'removed', 'summarized']),
  text: z.string(),
});
export type Unsearched = z.infer<typeof unsearchedSchema>;

export const thresholdsSchema = z.object({
  /** An incident opens after a problem has lasted this long, and closes after it has been gone this long. */
  lastsSeconds: z.number().int().min(2).max(600).default(5),
  /** Commits are slow when their 99th percentile is this many times the usual one, and at least `slowFloorMs`. */
  slowFactor: z.number().min(1.5).max(1000).default(5),
  slowFloorMs: z.number().min(1).max(60_000).default(25),
});
export type Thresholds = z.infer<typeof thresholdsSchema>;

export const noteSchema = z.object({
  noteId: z.string().max(40),
  clusterId: clusterIdSchema,
  atUnixMs: momentSchema,
  text: z.string(),
  who: z.string(),
});
export type Note = z.infer<typeof noteSchema>;

export const clusterPeriodSchema = z
  .object({ clusterId: clusterIdSchema, fromUnixMs: momentSchema.int(), toUnixMs: momentSchema.int() })
  .refine(({ fromUnixMs, toUnixMs }) => fromUnixMs < toUnixMs, { message: 'the period must start before it ends' });
export type ClusterPeriod = z.infer<typeof clusterPeriodSchema>;

export const MAX_OUTLINED_MEMBERS = 64;

/** A cluster's nodes and hosts, as far as charts and journal need them. */
export const outlineSchema = z.object({
  clusterId: clusterIdSchema,
  name: nameSchema,
  members: z
    .array(
      membershipSchema.extend({
        /** Disks with node data come first. */
        mountPoints: z.array(z.string()).max(8),
      }),
    )
    .max(MAX_OUTLINED_MEMBERS),
});
export type Outline = z.infer<typeof outlineSchema>;

/** Maximum length of each list in `Happenings`. */
export const MOST_HAPPENINGS = 1000;

export const happeningsSchema = z.object({
  outline: outlineSchema,
  incidents: z.array(incidentSchema).max(MOST_HAPPENINGS),
  notes: z.array(noteSchema).max(MOST_HAPPENINGS),
  /** Oldest first. */
  events: z.array(timelineEventSchema.extend({ atUnixMs: momentSchema })).max(MOST_HAPPENINGS),
  /** Newest first. */
  actions: z.array(auditEntrySchema.extend({ startedAtUnixMs: momentSchema })).max(MOST_HAPPENINGS),
  /** What is left out and why, one sentence each. */
  missing: z.array(z.string()).max(MOST_HAPPENINGS),
});
export type Happenings = z.infer<typeof happeningsSchema>;

export const periodJournalSchema = z.object({
  entries: z.array(journalEntrySchema.extend({ atUnixMs: momentSchema })),
  missing: happeningsSchema.shape.missing,
});
export type PeriodJournal = z.infer<typeof periodJournalSchema>;

export const MARGIN_MS = 30_000;

/**
 * The period in which an incident is shown and explained: itself, and half a minute on either side. A margin ends halfway
 * to the cluster's next incident, because an explanation is about the worst thing in its period.
 */
export function periodAround(incident: Incident, nowUnixMs: number, known: readonly Incident[]) {
  const { beganAtUnixMs, clusterId } = incident;
  const endOf = ({ endedAtUnixMs }: Incident) => endedAtUnixMs ?? nowUnixMs;
  const others = known.filter((one) => one.clusterId === clusterId && hasCause(one));
  const marginMs = (gapMs: (other: Incident) => number) =>
    Math.min(MARGIN_MS, ...others.map(gapMs).flatMap((ms) => (ms > 0 ? ms / 2 : [])));
  const beforeMs = marginMs((other) => beganAtUnixMs - endOf(other));
  const afterMs = marginMs((other) => other.beganAtUnixMs - endOf(incident));
  const toUnixMs = Math.max(beganAtUnixMs, Math.min(nowUnixMs, endOf(incident) + afterMs));
  return { fromUnixMs: Math.floor(beganAtUnixMs - beforeMs), toUnixMs: Math.ceil(toUnixMs) };
}

/** The recordings have nothing to say about certificates, which run out by themselves, or about backups. */
export function hasCause({ kind }: Pick<Incident, 'kind'>): boolean {
  return kind !== 'certificates' && kind !== 'backup' && kind !== 'growth';
}

/** Whether an incident is about this cluster or one of its hosts. */
export function concerns(
  incident: Incident,
  clusterId: string,
  members: readonly (Tenure & { hostId: string })[],
): boolean {
  if (incident.clusterId !== null) return incident.clusterId === clusterId;
  return members.some(
    ({ hostId, leftAtUnixMs = Infinity }) => hostId === incident.hostId && incident.beganAtUnixMs <= leftAtUnixMs,
  );
}

export const incidentCalls = {
  /** Newest first. Before answering, searches the nodes' recordings for periods that the engine did not observe. */
  list: call.input(awaitedClusterSchema).output(z.array(incidentSchema)),
  /** Newest first for each cluster. */
  unsearched: call.output(z.array(unsearchedSchema)),
  /** The known incidents, now and after each change. Read it with `wholes`. */
  changes: call.output(eventIterator(changeSchema)),
  markRead: call.input(z.object({ upToIncidentId: z.number().int() })).output(z.void()),
  /**
   * The incidents that began or ended since any caller last asked. This way only one window shows each notification.
   */
  takeNews: call.output(z.array(incidentSchema)),
  thresholds: call.output(thresholdsSchema),
  setThresholds: call.input(thresholdsSchema).output(thresholdsSchema),
  addNote: call
    .input(noteSchema.omit({ noteId: true, who: true }).extend({ text: z.string().trim().min(1).max(2000) }))
    .output(noteSchema),
  removeNote: call.input(noteSchema.pick({ noteId: true })).output(z.void()),
  happenings: call.input(clusterPeriodSchema).output(happeningsSchema),
  /** The logs of the cluster's nodes and the journals of their hosts, merged on the engine's clock. */
  journal: call.input(clusterPeriodSchema).output(periodJournalSchema),
};
