/** The report that a node sends to its peers, so that each node can evaluate the whole cluster. */
import * as z from 'zod';
import {
  linkErrorsSchema,
  networkPathProblemsSchema,
  peerRefusalSchema,
  isPathProblem,
  LINK_PROBLEM_REPEAT_MS,
  type LinkProblem,
} from '../../shared/contract/cluster/link-problems.ts';
import { alarmSchema } from '../../shared/contract/common/alarms.ts';
import { storageGrowthSchema } from '../../shared/contract/common/growth.ts';
import { lastErrorSchema } from '../../shared/contract/common/last-error.ts';
import { faultKindSchema } from '../../shared/contract/faults/fault.ts';
import { backupReportSchema } from '../../shared/contract/services/backups.ts';
import type { Member } from '../../shared/contract/cluster/configuration.ts';
import {
  type BriefNodeSample,
  repeatedCrashesSchema,
  detectorVerdictsSchema,
} from '../../shared/contract/calls/sample.ts';
import { clientServiceReportSchema } from '../../shared/contract/clients/serving.ts';
import { peerSilenceLimitMs } from '../../shared/judgement/detectors/links.ts';

const vitalsSchema = z.object({
  believedLeader: z.number().int(),
  /** The members from which messages arrive. */
  hears: z.array(z.number().int()),
  /** The id of the node in maintenance. */
  inMaintenance: z.string().optional(),
  alarms: z.array(alarmSchema),
  refusals: z.array(peerRefusalSchema),
  pathFlaws: networkPathProblemsSchema,
  linkErrors: linkErrorsSchema,
  /** The members whose hosts accept connections that no process reads. */
  unread: z.array(z.number().int()),
  /** The members whose hosts respond, but have nothing listening on the peer port. */
  closed: z.array(z.number().int()),
  /** The members to which the node's host has no route. */
  unroutable: z.array(z.number().int()),
  crashes: repeatedCrashesSchema.optional(),
  /** The period in which the node was down. Reported for a few minutes after a crash. */
  lastCrash: z.object({ fromUnixMs: z.number(), toUnixMs: z.number() }).optional(),
  /** Why the node was down. Reported for a few minutes after its return. */
  lastExit: z.object({ lastError: lastErrorSchema, backAtUnixMs: z.number() }).optional(),
  writePendingMs: z.number(),
  ...detectorVerdictsSchema.shape,
  isHostBusy: z.boolean().optional(),
  /** The kinds of the injected faults that the node holds. */
  faults: z.array(z.union([faultKindSchema, z.literal('command')]).catch('command')),
  serving: clientServiceReportSchema,
  store: z.object({ bytes: z.number(), quotaBytes: z.number().nullable() }),
  certificatesExpireAtUnixMs: z.number(),
  growth: storageGrowthSchema.optional(),
  backups: backupReportSchema.optional(),
  /** The serious problems of the node's host. */
  host: z.array(z.object({ level: z.literal('bad'), subject: z.string(), text: z.string(), nextStep: z.string() })),
});
export type NodeVitals = z.infer<typeof vitalsSchema>;

export const vitalsReportSchema = vitalsSchema.extend({
  /** The revision of the node's duties. */
  revision: z.number().int(),
  /** How long the node has seen clients being served, ignoring elections. */
  ledForMs: z.number(),
  /** Receivers that the node cannot reach. */
  failing: z.array(z.string()),
  /** Receivers whose response the node is waiting for. */
  sending: z.array(z.string()),
});
export type VitalsReport = z.infer<typeof vitalsReportSchema>;

export type NamedMember = Pick<Member, 'memberSlot' | 'nodeId' | 'name' | 'address' | 'role'>;

const MAX_FINDINGS = 6;
export const MAX_VITALS_TEXT_LENGTH = 600;

export function nodeVitalsOf(glance: BriefNodeSample, electionTimeoutMs: number): NodeVitals {
  const host = glance.host.findings.flatMap(({ level, ...rest }) => (level === 'bad' ? { level, ...rest } : []));
  const silenceMs = peerSilenceLimitMs(electionTimeoutMs);
  const membersWith = (wanted: LinkProblem) =>
    (glance.pathFlaws ?? []).flatMap(({ memberSlot, flaw, agoMs }) =>
      flaw === wanted && agoMs <= 1.5 * LINK_PROBLEM_REPEAT_MS ? memberSlot : [],
    );
  return {
    believedLeader: glance.believedLeader,
    hears: glance.peers
      .filter(({ heardMsAgo }) => (heardMsAgo ?? Infinity) <= silenceMs)
      .map((peer) => peer.memberSlot),
    alarms: glance.activeAlarms.slice(0, MAX_FINDINGS).map(shortened),
    refusals: glance.refusals,
    pathFlaws: glance.pathFlaws?.filter(({ flaw }) => isPathProblem(flaw)),
    linkErrors: glance.linkErrors,
    unread: membersWith('unread'),
    closed: glance.peers.filter(({ isPortClosed }) => isPortClosed).map((peer) => peer.memberSlot),
    unroutable: membersWith('noRoute'),
    longSilent: glance.longSilent,
    lossyLinks: glance.lossyLinks,
    slowLinks: glance.slowLinks,
    wasFrozen: glance.wasFrozen,
    crashes: glance.crashes,
    writePendingMs: glance.writePendingMs,
    slowSyncMs: glance.slowSyncMs,
    slowSyncPauseMs: glance.slowSyncPauseMs,
    shortage: glance.shortage,
    isHostBusy: glance.host.isBusy,
    faults: [...new Set(glance.faults.map(({ kind }) => kind ?? 'command'))],
    inMaintenance: glance.maintenance?.nodeId,
    serving: glance.serving,
    store: glance.store,
    growth: glance.growth,
    certificatesExpireAtUnixMs: glance.certificates.expireAtUnixMs,
    backups: glance.backups,
    host: host.slice(0, MAX_FINDINGS).map(shortened),
  };
}

function shortened<T extends { text: string }>(one: T): T {
  return { ...one, text: one.text.slice(0, MAX_VITALS_TEXT_LENGTH) };
}
