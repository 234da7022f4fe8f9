/** What a standby and its source report, and how a standby freezes its source. See docs/internals/adr/0035-standby.md. */
import * as z from 'zod';
import { formerSourceSchema } from './former-source.ts';
import { servicePartSchema } from './service-summary.ts';

/**
 * A standby's calls carry this header, so that no etcd client freezes or thaws a Synod cluster by accident. The rights
 * for that come from the caller's identity.
 */
export const STANDBY_HEADER = 'synod-standby';

/** Why a standby has stopped following for good. It keeps its data. */
export const standbyStopSchema = z.enum(['compacted', 'wentBack', 'differs', 'tooLarge', 'recovered', 'replaced']);
export type StandbyStop = z.infer<typeof standbyStopSchema>;

/** `promoted`: it serves clients, and keeps its source frozen. `released`: it no longer contacts its source. */
export const standbyStageSchema = z.enum(['following', 'promoting', 'promoted', 'released']);
export type StandbyStage = z.infer<typeof standbyStageSchema>;

export const isStandbyStage = (stage: StandbyStage | undefined) => stage === 'following' || stage === 'promoting';

export const standbyReportSchema = z.object({
  /** The name of the source: a cluster, or etcd's first endpoint. */
  source: z.string(),
  stage: standbyStageSchema,
  /** The standby has every write that its source had acknowledged this long ago. null: it has never caught up. */
  lagMs: z.number().min(0).nullable(),
  /** The revisions that the source wrote and the standby copied in a recent period. Missing: not measured. */
  pace: z.object({ spanMs: z.number(), written: z.number(), copied: z.number() }).optional(),
  /** Time since all keys were found equal to the source's. null: never. */
  verifiedMsAgo: z.number().min(0).nullable(),
  stop: standbyStopSchema.nullable(),
  /** The last failure of a call to the source, until a call succeeds. */
  failure: z.string().nullable(),
  isSourceFrozen: z.boolean(),
  /** The source was given by its endpoints. Missing: it is a cluster of the console. */
  isOfEtcd: z.literal(true).optional(),
  /** What the node's copy of etcd's data shows. Missing: the node follows no etcd. */
  etcdData: z.object({ requestBytes: z.number(), txnOps: z.number(), isCompacted: z.boolean() }).optional(),
  /** Missing: the standby was not promoted, or the node knows nothing of the source's data. */
  formerSource: formerSourceSchema.optional(),
  /** Time since the promotion, if the source had clients and none has arrived. */
  clientsAwaitedMs: z.number().min(0).optional(),
  /** Only the leader talks to the source. The other nodes know what it has logged, which is a few seconds old. */
  isFirstHand: z.boolean(),
  /** How this node's service compares with the source's. Missing: the node follows no Synod cluster. */
  service: z
    .object({ isCompared: z.boolean(), outdated: z.array(servicePartSchema.catch('settings')), outdatedMs: z.number() })
    .optional(),
});
export type StandbyReport = z.infer<typeof standbyReportSchema>;

/** `frozen`: a standby is being promoted. `replaced`: a standby has been promoted. */
export const freezeSchema = z.enum(['frozen', 'replaced']);
export type Freeze = z.infer<typeof freezeSchema>;

/** A console that starts a node of a replaced cluster says so, because the log may lack the freeze. */
export const replacementSchema = z.object({ successorId: z.string().max(100), isDetached: z.boolean() });
export type Replacement = z.infer<typeof replacementSchema>;

type Report = { readonly standby?: StandbyReport | undefined; readonly freeze?: Freeze | undefined };
type Reports = readonly (Report | null | undefined)[];

/** The most recent of the nodes' reports. undefined: the cluster was never a standby, or no node reports. */
export function standbyReportIn(reports: Reports): StandbyReport | undefined {
  const all = reports.flatMap((report) => report?.standby ?? []);
  const newestFirst = all.toSorted((a, b) => (a.lagMs ?? Number.MAX_VALUE) - (b.lagMs ?? Number.MAX_VALUE));
  return newestFirst.find(({ isFirstHand }) => isFirstHand) ?? newestFirst[0];
}

/** The parts of the source's service that any node of a standby has lacked for at least `forMs`. */
export function outdatedServiceIn(reports: Reports, forMs = 0) {
  const services = reports.flatMap((report) => report?.standby?.service ?? []);
  const parts = new Set(services.flatMap(({ outdated, outdatedMs }) => (outdatedMs >= forMs ? outdated : [])));
  return servicePartSchema.options.filter((part) => parts.has(part));
}

/** The cluster refuses clients on purpose: it is a standby, or a standby has frozen it. */
export function isClosedIn(reports: Reports): boolean {
  return reports.some((report) => report?.freeze) || isStandbyStage(standbyReportIn(reports)?.stage);
}

/**
 * A freeze is a CORRUPT alarm for a member that does not exist. The member's id has three parts: "SYN", 24 bits that
 * identify the standby, and 16 bits that count its attempts at a promotion. So a late thaw cannot end a later freeze.
 */
export interface FreezeAlarm {
  readonly standby: number;
  readonly attempt: number;
}

/** The attempt with which a standby freezes its source after the promotion. */
export const AFTER_PROMOTION = 0;
/** The freeze that a console adds when it detaches the successor, which then no longer calls the source. */
export const DETACHED_FREEZE: FreezeAlarm = { standby: 0, attempt: AFTER_PROMOTION };
/** The freeze that a console adds if the successor cannot reach the source. */
export const CONSOLE_FREEZE: FreezeAlarm = { standby: 1, attempt: AFTER_PROMOTION };
const FREEZE_MARK = 0x53594en;

export function freezeMemberId({ standby, attempt }: FreezeAlarm): bigint {
  return (FREEZE_MARK << 40n) | (BigInt(standby) << 16n) | BigInt(attempt);
}

/** null: the alarm of this member is no freeze. */
export function parseFreezeAlarm(memberId: bigint): FreezeAlarm | null {
  if (memberId >> 40n !== FREEZE_MARK) return null;
  return { standby: Number((memberId >> 16n) & 0xffffffn), attempt: Number(memberId & 0xffffn) };
}
