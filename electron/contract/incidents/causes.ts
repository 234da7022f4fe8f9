/** Why a cluster behaved as it did in a period. All times are on the engine's clock. */
import * as z from 'zod';
import {
  nodeRunEndSchema,
  recordedEventSchema,
  recordedSampleSchema,
} from '../../../cluster-node/shared/contract/calls/recording.ts';
import { resourceShortageSchema } from '../../../cluster-node/shared/contract/calls/sample.ts';
import { probedPathSchema } from '../../../cluster-node/shared/contract/clients/probes.ts';
import { clientTrafficSchema } from '../../../cluster-node/shared/contract/clients/traffic.ts';
import { capacitySettingsSchema } from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { alarmSchema } from '../../../cluster-node/shared/contract/common/alarms.ts';
import {
  changeKindSchema,
  observedChangeSchema,
} from '../../../cluster-node/shared/contract/common/observed-change.ts';
import { call, ownData } from '../model/call.ts';
import { clusterKeysViewSchema } from '../model/certificates.ts';
import { faultPeriodSchema, memberTenureSchema } from '../monitoring/history.ts';
import { incidentSchema, unixMsSchema } from './incidents.ts';
import { clusterIdSchema, hostIdSchema, nodeIdSchema } from '../model/model.ts';
import { remediesSchema } from '../model/remedies.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';
import { lastErrorsSchema } from '../../../cluster-node/shared/contract/common/last-error.ts';

/** The latest time that a `Date` can hold. */
const LATEST_UNIX_MS = 8.64e15;
const period = { fromUnixMs: z.number(), toUnixMs: z.number() };

/** What one node's flight recorder holds of a period, oldest first. */
export const nodeRecordingSchema = z.object({
  nodeId: nodeIdSchema,
  name: stringOf('name'),
  memberSlot: z.number().int(),
  hostId: hostIdSchema,
  hostName: stringOf('name'),
  samples: z.array(recordedSampleSchema),
  events: z.array(recordedEventSchema),
  /** Client traffic: one entry for each five seconds with calls. Only if requested with `withTraffic`. */
  traffic: z.array(clientTrafficSchema).optional(),
  readAtUnixMs: z.number(),
  /** How the node's newest run ended. null: its process was running at `readAtUnixMs`, or it is unknown. */
  lastRun: nodeRunEndSchema.nullable(),
  /**
   * What the console saw of the running process at `readAtUnixMs`. A node that cannot write its flight record leaves no
   * trace of these facts.
   */
  present: z
    .object({
      /** The node does not respond. */
      isSilent: z.boolean(),
      shortage: resourceShortageSchema.optional(),
      alarms: z.array(alarmSchema),
      writePendingMs: z.number().nullable(),
      /** Set only while a disk write is pending: whether the cluster still commits, according to its status. */
      isCommitting: z.boolean().optional(),
      isDiskReadOnly: z.boolean(),
      certificatesExpireAtUnixMs: z.number().nullable(),
    })
    .optional(),
  /** The node's host was reporting to the console at `readAtUnixMs`. */
  isHostReachable: z.boolean().optional(),
  /** The node was a member in the period, and has left the cluster since. */
  isRemoved: z.boolean().optional(),
  ...memberTenureSchema.shape,
  /** Why the record could not be read completely, and what to do. null: it was read. */
  problem: stringOf('text').nullable(),
  remedies: remediesSchema,
});
export type NodeRecording = z.infer<typeof nodeRecordingSchema>;

/** A time in which this console's probes of a client port failed. */
export const probeOutageSchema = probedPathSchema.extend(period);
export type ProbeOutage = z.infer<typeof probeOutageSchema>;

const datedChangeSchema = observedChangeSchema.extend({
  atUnixMs: z.number(),
  /** null: the change is to the whole cluster. */
  host: stringOf('name').nullable(),
  /** For an entry of the audit log, whose title is the `text`. */
  operation: z.object({ kind: stringOf('safe'), who: stringOf('name'), hasFailed: z.boolean() }).optional(),
});
export type DatedChange = z.infer<typeof datedChangeSchema>;

const periodChangesSchema = z.object({
  found: z.array(datedChangeSchema),
  /** The sources that could not be read, and why. */
  unread: z.array(z.object({ host: stringOf('name'), text: stringOf('text') })),
  /** These hosts did not answer in time, so another reading may find more. */
  lateHostIds: z.array(hostIdSchema).optional(),
});
export type PeriodChanges = z.infer<typeof periodChangesSchema>;

/** Everything that an explanation is computed from, as plain JSON. */
export const incidentFactsSchema = z.object({
  clusterId: clusterIdSchema,
  clusterName: stringOf('name').optional(),
  /** Replaces the advice to start a node, because another cluster has replaced this one. */
  insteadOfStart: z.object({ text: stringOf('text'), remedies: remediesSchema }).optional(),
  createdAtUnixMs: z.number().optional(),
  /** When the first certificate in the files of this console expires. */
  certificatesExpireAtUnixMs: z.number().nullable().optional(),
  keys: clusterKeysViewSchema.optional(),
  /** The cluster's settings when the facts were gathered. */
  settings: capacitySettingsSchema.optional(),
  ...period,
  heartbeatMs: z.number(),
  electionTimeoutMs: z.number(),
  /** The recordings begin some minutes before the period, to provide a baseline. */
  nodes: z.array(nodeRecordingSchema),
  /** What operators did, on any console. `kind` is the operation's kind. */
  acts: z.array(
    z.object({
      kind: stringOf('safe'),
      title: stringOf('text'),
      nodeId: nodeIdSchema.nullable(),
      who: stringOf('name'),
      why: stringOf('text').nullable(),
      /** Missing for a part of an operation. */
      hasSucceeded: z.boolean().optional(),
      /** The operation made the cluster a standby, so it was not meant to serve clients. */
      isWithoutClients: z.boolean().optional(),
      ...period,
    }),
  ),
  /** What people changed, from an hour before the period. Missing: it was not gathered. */
  changes: periodChangesSchema.optional(),
  faults: z.array(faultPeriodSchema),
  brokenPaths: z.array(probeOutageSchema).optional(),
  /** Known incidents. Only those of this cluster and its hosts count. */
  incidents: z
    .array(
      incidentSchema
        .pick({ clusterId: true, beganAtUnixMs: true, endedAtUnixMs: true, cause: true, lastErrors: true })
        .extend(
          incidentSchema
            .pick({ hostId: true, kind: true, title: true, text: true, symptoms: true, servedAgainAtUnixMs: true })
            .partial().shape,
        ),
    )
    .optional(),
});
export type IncidentFacts = z.infer<typeof incidentFactsSchema>;

export const causeEvidenceSchema = z.object({
  text: z.string(),
  ...period,
  /** Where to look: series of the history, the journal of a node, or the audit log. */
  link: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('chart'), keys: z.array(z.string()) }),
    z.object({ kind: z.literal('journal'), nodeId: nodeIdSchema }),
    z.object({ kind: z.literal('audit') }),
  ]),
});
export type CauseEvidence = z.infer<typeof causeEvidenceSchema>;

/** `cause` is a name from the table of causes, such as "slowDisk"; `title` is for people. */
const consideredSchema = z.object({ cause: z.string(), title: z.string(), text: z.string() });

export const causeFindingSchema = consideredSchema.extend({
  ...period,
  /** Where the cause lay: both ends for a single link, none for a cause that is no host's fault. */
  nodeIds: z.array(nodeIdSchema),
  hostIds: z.array(hostIdSchema),
  evidence: z.array(causeEvidenceSchema),
  /** false: the finding occurred in the period, but does not account for the main effect. */
  explains: z.boolean(),
  /** An injected fault caused this finding, so it is not a separate cause. */
  isConsequence: z.boolean().optional(),
  /** The finding is routine or normal variation, so a summary omits it. */
  isOrdinary: z.boolean().optional(),
  /** What to do. */
  nextStep: z.string().optional(),
  remedies: remediesSchema,
});
export type CauseFinding = z.infer<typeof causeFindingSchema>;

const measure = z.number().nullable();

/** A recorded signal that left its baseline for a period. It is evidence, and names no cause. */
const signalChangeSchema = z.object({
  ...period,
  /** An identifier, such as "tcpRetransmits"; `label` is for people. */
  signal: z.string(),
  label: z.string(),
  /** `waiting`: the average number of waiting requests. */
  unit: z.enum(['ms', 'ratio', 'count', 'waiting', 'perSecond', 'bytes', 'bytesPerSecond']).catch('count'),
  /** The nodes on which the signal changed most, in words. The values are from the node with the largest change. */
  node: z.string(),
  /** The client that accounts for most of the change, if that is known. */
  client: z.string().nullable(),
  before: z.number(),
  during: z.number(),
  /** The median of the other nodes in the same period. */
  others: measure,
  /** Equal steps, oldest first. */
  chart: z.object({ ...period, values: z.array(measure), others: z.array(measure) }),
});
export type IncidentSignalChange = z.infer<typeof signalChangeSchema>;

/**
 * The counts are lower bounds, because nodes record only the most affected clients. null: not counted.
 */
const clientExperienceSchema = z.object({
  client: z.string(),
  failed: measure,
  rejected: measure,
  abandoned: measure,
  failedComparisons: measure,
  busyLocks: measure,
  lockWaitSeconds: measure,
});
export type IncidentClientImpact = z.infer<typeof clientExperienceSchema>;

/** A change, or several equal ones within a few seconds. */
const listedChangeSchema = z.object({
  atUnixMs: unixMsSchema,
  kind: changeKindSchema,
  /** Empty: the change is to the whole cluster. */
  hosts: z.array(z.string()),
  /** A clause that names the author, if that is known. */
  text: z.string(),
  withinMs: observedChangeSchema.shape.withinMs,
  /** The change touches an affected host or client, and came this long before the problem. Missing: it is not marked. */
  leadMs: z.number().optional(),
  /** One of the few changes that are shown first: the closest before the problem, and the last during it. */
  isProminent: z.boolean().optional(),
  repeats: z.object({ count: z.number(), firstUnixMs: unixMsSchema }).optional(),
});
export type ListedChange = z.infer<typeof listedChangeSchema>;

const whatChangedSchema = z.object({
  /** The prominent changes come first, in time order. */
  changes: z.array(listedChangeSchema),
  /** The sources that could not be read and why, in sentences. */
  unread: z.array(z.string()),
});
export type WhatChanged = z.infer<typeof whatChangedSchema>;

/** An explanation in the shape of a post-mortem. */
const incidentReportSchema = z.object({
  /** At most twelve words. */
  title: z.string(),
  /** A few words each, for a table. */
  effect: z.string(),
  cause: z.string(),
  figures: z.array(z.object({ label: z.string(), value: z.string(), note: z.string() })),
  /** Oldest first, at most ten lines. */
  timeline: z.array(
    z.object({
      atUnixMs: unixMsSchema,
      kind: z.enum(['cause', 'effect', 'event', 'recovery']),
      text: z.string(),
      /** The event is one of `whatChanged`. */
      isChange: z.boolean().optional(),
    }),
  ),
  /** The series of the charts that support the explanation. */
  series: z.array(z.string()),
  /** The durations among `figures`, as numbers. Missing if nothing happened, or if no node has a record. */
  impact: z
    .object({
      /** How long requests failed or were delayed. 0: no such request was recorded. */
      clientsAffectedMs: z.number(),
      /** How long the cluster tolerated no further failure. */
      withoutRedundancyMs: z.number(),
      /** Records are missing, so the true durations and counts may be higher. */
      isLowerBound: z.boolean(),
    })
    .optional(),
  /** What people changed. Missing: it was not examined. */
  whatChanged: whatChangedSchema.optional(),
  /** The signals that moved, the strongest first. Missing: the signals were not examined. */
  changes: z.array(signalChangeSchema).optional(),
  /** The most affected first, over the whole period. Missing: the clients were not examined. */
  clients: z.array(clientExperienceSchema).optional(),
  /** Why `clients` is empty although there was an effect, as a sentence. */
  clientsNote: z.string().optional(),
});
export type IncidentReport = z.infer<typeof incidentReportSchema>;

export const incidentExplanationSchema = z.object({
  clusterId: clusterIdSchema,
  ...period,
  /** `quiet`: the records cover the period and show nothing wrong. `unknown`: they do not tell. */
  verdict: z.enum(['explained', 'quiet', 'unknown']),
  sentence: z.string(),
  /** Missing for an empty period. */
  report: incidentReportSchema.optional(),
  /** What clients noticed; null: nothing, as far as recorded. */
  effect: causeEvidenceSchema.nullable(),
  /** Most important first. */
  causes: z.array(causeFindingSchema),
  /** The errors of the period, as they were seen. */
  lastErrors: lastErrorsSchema,
  /** Causes that were considered, each with the figure that speaks against it. */
  ruledOut: z.array(consideredSchema),
  /** What the figures do not tell, in sentences. */
  notKnown: z.array(z.string()),
  /** The keys and prefixes that its texts mention, so that they can be withheld from viewers. Missing in bundles. */
  keyNames: z.array(z.string()).optional(),
  /** Remedies for the flight records that could not be read. */
  remedies: remediesSchema,
});
export type IncidentExplanation = z.infer<typeof incidentExplanationSchema>;

function isTimeZone(timeZone: string): boolean {
  try {
    return Boolean(new Intl.DateTimeFormat('en', { timeZone }));
  } catch {
    return false;
  }
}

const time = z.number().min(0).max(LATEST_UNIX_MS);
export const explainIncidentRequestSchema = z
  .object({
    clusterId: clusterIdSchema,
    fromUnixMs: time,
    toUnixMs: time,
    /** For the times in sentences. Default: the engine's. */
    timeZone: z.string().max(100).refine(isTimeZone, 'specify a time zone such as Europe/Paris or UTC').optional(),
  })
  .refine(({ fromUnixMs, toUnixMs }) => fromUnixMs <= toUnixMs, {
    message: 'the period must not end before it starts',
  });
export type ExplainIncidentRequest = z.infer<typeof explainIncidentRequestSchema>;

/** The record of one incident. */
export const postMortemSchema = z.object({
  explanation: incidentExplanationSchema,
  /** The series of the charts that its evidence refers to. */
  history: z.object({ atUnixMs: z.array(z.number()), series: z.record(z.string(), z.array(z.number().nullable())) }),
});
export type PostMortem = z.infer<typeof postMortemSchema>;

export const incidentCauseCalls = {
  /** A closed incident's post-mortem is stored. null: the flight records cannot explain this incident. */
  postMortem: call({ role: 'viewer', ...ownData })
    .input(z.object({ incidentId: z.number().int(), timeZone: explainIncidentRequestSchema.shape.timeZone }))
    .output(postMortemSchema.nullable()),
  /** Reads the flight recorders of the cluster's nodes, running or not. A host that does not answer is named in `notKnown`. */
  explain: call({ role: 'viewer', ...ownData })
    .input(explainIncidentRequestSchema)
    .output(incidentExplanationSchema),
};
