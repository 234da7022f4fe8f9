/** Incidents that the engine keeps, notes on points in time, and everything that happened in a period. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { incidentKinds } from '../../../cluster-node/shared/contract/common/conditions.ts';
import { auditEntrySchema } from '../state/audit.ts';
import { call, optionalClusterInputSchema, ownData } from '../model/call.ts';
import { jsonDiffSchema } from '../basics/json-diff.ts';
import { membershipPeriodSchema, type MemberTenure } from '../monitoring/history.ts';
import { journalEntrySchema } from '../monitoring/journal.ts';
import { clusterIdSchema, hostIdSchema, nameSchema } from '../model/model.ts';
import { timelineEventSchema } from '../state/timeline-event.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';
import { lastErrorsSchema } from '../../../cluster-node/shared/contract/common/last-error.ts';

/** Milliseconds since 1970 on the engine's clock, up to the year 9999. */
export const unixMsSchema = z.number().min(0).max(253_402_000_000_000);

/** One thing that was wrong for a time. */
const symptomSchema = z.object({
  /** Names what is wrong. At most one symptom with a key is open. */
  key: stringOf('text'),
  kind: z.enum(incidentKinds),
  level: z.enum(['warn', 'bad']),
  /** null: the symptom is about a host. */
  clusterId: clusterIdSchema.nullable(),
  hostId: hostIdSchema.nullable(),
  /** The texts are in the past tense once the symptom has ended. */
  title: stringOf('text'),
  text: stringOf('text'),
  /** The errors that were seen while it lasted. An incident has those of all its symptoms. */
  lastErrors: lastErrorsSchema,
  beganAtUnixMs: unixMsSchema,
  /** When the symptom was last seen. */
  seenAtUnixMs: unixMsSchema,
  /** null: the symptom is open. */
  endedAtUnixMs: unixMsSchema.nullable(),
  /** false: nobody saw it end, so it lasted at least until `endedAtUnixMs`. */
  isEndKnown: z.boolean(),
  /** The symptom's times come from coarse samples. */
  isApproximate: z.boolean().optional(),
  /** Only for a series of crashes: when the node was down for each of the newest ones, oldest first. */
  crashes: z
    .array(
      z.object({
        fromUnixMs: unixMsSchema,
        toUnixMs: unixMsSchema,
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

export const MAX_SYMPTOMS = 100;

/** One continuous trouble. The incident's own fields describe the worst symptom. */
export const incidentSchema = symptomSchema.extend({
  incidentId: z.number().int(),
  /** The condition that names the incident, and since when it holds. The cause must explain it. Missing: unknown. */
  lead: z.object({ condition: stringOf('safe'), sinceUnixMs: unixMsSchema }).optional(),
  /** The cause that every view of the incident shows. Missing: none is known. */
  cause: z
    .object({
      /** From the table of causes, such as "slowDisk". */
      name: stringOf('safe'),
      /** The names of the nodes that had it. */
      nodes: z.array(stringOf('name')).readonly(),
      /** A few words. */
      text: stringOf('text'),
      /** A post-mortem found it. Otherwise the status did. */
      isFromRecords: z.boolean().optional(),
    })
    .optional(),
  /** When an outage ended, if its incident went on because the cluster stayed impaired. */
  servedAgainAtUnixMs: unixMsSchema.optional(),
  /** The other symptoms, oldest first. They may begin a little before an outage, and end a little after it. */
  symptoms: z.array(symptomSchema).max(MAX_SYMPTOMS).optional(),
  /** `recordings`: found afterwards in what the nodes recorded. */
  foundIn: z.enum(['live', 'recordings']),
  isRead: z.boolean(),
  /** Which stage of the incident has been reported in a notification so far. */
  told: z.enum(['nothing', 'beginning', 'end']),
});
export type Incident = z.infer<typeof incidentSchema>;

/** When an outage ended, which may be long before its incident ends. Otherwise the incident's end. null: not yet. */
export const effectEndOf = (incident: Pick<Incident, 'servedAgainAtUnixMs' | 'endedAtUnixMs'>) =>
  incident.servedAgainAtUnixMs ?? incident.endedAtUnixMs;

/** A period that this console did not observe and could not search completely, so incidents may be missing. */
export const unsearchedPeriodSchema = z.object({
  clusterId: clusterIdSchema,
  fromUnixMs: unixMsSchema,
  toUnixMs: unixMsSchema,
  /** `pending` and `unreadable` periods are searched later. `summarized`: only samples of minutes or hours are left. */
  reason: z.enum(['pending', 'unreadable', 'noRecord', 'removed', 'summarized']),
  text: z.string(),
});
export type UnsearchedPeriod = z.infer<typeof unsearchedPeriodSchema>;

export const incidentThresholdsSchema = z.object({
  /** An incident opens after a problem has lasted this long, and closes after it has been gone this long. */
  lastsSeconds: z.number().int().min(2).max(600).default(5),
  /** Commits are slow when their 99th percentile is this many times the usual one, and at least `slowFloorMs`. */
  slowFactor: z.number().min(1.5).max(1000).default(5),
  slowFloorMs: z.number().min(1).max(60_000).default(25),
});
export type IncidentThresholds = z.infer<typeof incidentThresholdsSchema>;

export const incidentNoteSchema = z.object({
  noteId: stringOf('safe').max(40),
  clusterId: clusterIdSchema,
  atUnixMs: unixMsSchema,
  text: stringOf('text'),
  who: stringOf('name'),
});
export type IncidentNote = z.infer<typeof incidentNoteSchema>;

export const clusterPeriodSchema = z
  .object({ clusterId: clusterIdSchema, fromUnixMs: unixMsSchema.int(), toUnixMs: unixMsSchema.int() })
  .refine(({ fromUnixMs, toUnixMs }) => fromUnixMs < toUnixMs, { message: 'the period must start before it ends' });
export type ClusterPeriod = z.infer<typeof clusterPeriodSchema>;

export const MAX_CLUSTER_OUTLINE_MEMBERS = 64;

/** A cluster's nodes and hosts, as far as charts and journal need them. */
export const clusterOutlineSchema = z.object({
  clusterId: clusterIdSchema,
  name: nameSchema,
  members: z
    .array(
      membershipPeriodSchema.extend({
        /** Disks with node data come first. */
        mountPoints: z.array(stringOf('name')).max(8),
      }),
    )
    .max(MAX_CLUSTER_OUTLINE_MEMBERS),
});
export type ClusterOutline = z.infer<typeof clusterOutlineSchema>;

/** Maximum length of each list in `PeriodActivity`. */
export const MAX_PERIOD_ACTIVITY_ITEMS = 1000;

export const periodActivitySchema = z.object({
  outline: clusterOutlineSchema,
  incidents: z.array(incidentSchema).max(MAX_PERIOD_ACTIVITY_ITEMS),
  notes: z.array(incidentNoteSchema).max(MAX_PERIOD_ACTIVITY_ITEMS),
  /** Oldest first. */
  events: z.array(timelineEventSchema.extend({ atUnixMs: unixMsSchema })).max(MAX_PERIOD_ACTIVITY_ITEMS),
  /** Newest first. */
  actions: z.array(auditEntrySchema.extend({ startedAtUnixMs: unixMsSchema })).max(MAX_PERIOD_ACTIVITY_ITEMS),
  /** What is left out and why, one sentence each. */
  missing: z.array(stringOf('text')).max(MAX_PERIOD_ACTIVITY_ITEMS),
});
export type PeriodActivity = z.infer<typeof periodActivitySchema>;

export const periodJournalSchema = z.object({
  entries: z.array(journalEntrySchema.extend({ atUnixMs: unixMsSchema })),
  missing: periodActivitySchema.shape.missing,
});
export type PeriodJournal = z.infer<typeof periodJournalSchema>;

export const INCIDENT_MARGIN_MS = 30_000;

/**
 * The period that is shown and explained for an incident: its duration plus half a minute on either side. A margin
 * stops halfway to an adjacent incident, because an explanation covers only the worst problem in its period.
 */
export function periodAroundIncident(incident: Incident, nowUnixMs: number, known: readonly Incident[]) {
  const { beganAtUnixMs, clusterId } = incident;
  const endOf = ({ endedAtUnixMs }: Incident) => endedAtUnixMs ?? nowUnixMs;
  const others = known.filter((one) => one.clusterId === clusterId && isExplainableIncident(one));
  const marginMs = (gapMs: (other: Incident) => number) =>
    Math.min(INCIDENT_MARGIN_MS, ...others.map(gapMs).flatMap((ms) => (ms > 0 ? ms / 2 : [])));
  const beforeMs = marginMs((other) => beganAtUnixMs - endOf(other));
  const afterMs = marginMs((other) => other.beganAtUnixMs - endOf(incident));
  const toUnixMs = Math.max(beganAtUnixMs, Math.min(nowUnixMs, endOf(incident) + afterMs));
  return { fromUnixMs: Math.floor(beganAtUnixMs - beforeMs), toUnixMs: Math.ceil(toUnixMs) };
}

/** Whether flight records can explain this kind of incident. They cannot explain certificate expiry or growth. */
export function isExplainableIncident({ kind }: Pick<Incident, 'kind'>): boolean {
  return kind !== 'certificates' && kind !== 'growth';
}

/** Whether an incident is about this cluster or one of its hosts. */
export function concernsCluster(
  incident: Incident,
  clusterId: string,
  members: readonly (MemberTenure & { hostId: string })[],
): boolean {
  if (incident.clusterId !== null) return incident.clusterId === clusterId;
  return members.some(
    ({ hostId, leftAtUnixMs = Infinity }) => hostId === incident.hostId && incident.beganAtUnixMs <= leftAtUnixMs,
  );
}

export const incidentCalls = {
  /** Newest first. Before answering, searches the nodes' recordings for periods that the engine did not observe. */
  list: call({ role: 'viewer', ...ownData })
    .input(optionalClusterInputSchema)
    .output(z.array(incidentSchema)),
  /** Newest first for each cluster. */
  unsearched: call({ role: 'viewer', ...ownData }).output(z.array(unsearchedPeriodSchema)),
  /** The known incidents, now and after each change. Read it with `fromJsonDiffs`. */
  changes: call({ role: 'viewer', ...ownData }).output(eventIterator(jsonDiffSchema)),
  markRead: call({ role: 'viewer', ...ownData })
    .input(z.object({ upToIncidentId: z.number().int() }))
    .output(z.void()),
  /**
   * The incidents that began or ended since this person last asked. This way only one window shows each notification.
   */
  takeNotifications: call({ role: 'viewer', ...ownData }).output(z.array(incidentSchema)),
  thresholds: call({ role: 'viewer', ...ownData }).output(incidentThresholdsSchema),
  setThresholds: call({ role: 'admin', ...ownData })
    .input(incidentThresholdsSchema)
    .output(incidentThresholdsSchema),
  addNote: call({ role: 'operator', ...ownData })
    .input(incidentNoteSchema.omit({ noteId: true, who: true }).extend({ text: z.string().trim().min(1).max(2000) }))
    .output(incidentNoteSchema),
  removeNote: call({ role: 'operator', ...ownData })
    .input(incidentNoteSchema.pick({ noteId: true }))
    .output(z.void()),
  activity: call({ role: 'viewer', ...ownData })
    .input(clusterPeriodSchema)
    .output(periodActivitySchema),
  /** The logs of the cluster's nodes and the journals of their hosts, merged on the engine's clock. */
  journal: call({ role: 'operator', ...ownData })
    .input(clusterPeriodSchema)
    .output(periodJournalSchema),
};
