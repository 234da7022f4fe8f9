/**
 * A node's report on whether clients are served. Its samples and its flight record hold the same report, so
 * judgement/client-service.ts evaluates both.
 */
import * as z from 'zod';
import { lastErrorSchema } from '../common/last-error.ts';
import { stringOf } from '../common/string-kinds.ts';
import { type ProbePathState, probePathStates, probedPathSchema } from './probes.ts';
import { type Client, clientSchema } from './client-calls.ts';
import { type ActiveClientLimit, activeClientLimitSchema } from './client-limits.ts';
import { clientResourceUseSchema } from './resource-use.ts';
import { freezeSchema, isClosedIn, standbyReportSchema } from './standby.ts';

/** Why a client keeps failing. Flight records store a reason as its index, so add new ones at the end. */
export const clientRefusalReasons = [
  /** The client's certificate is missing, expired or from another CA, or the client rejects the node's certificate. */
  'handshake',
  'connectionLimit',
  'unauthenticated',
  'denied',
  'tooLarge',
  'overloaded',
  'timedOut',
  'internal',
] as const;
export type ClientRefusalReason = (typeof clientRefusalReasons)[number];

const clientRefusalSchema = z.object({
  reason: z.enum(clientRefusalReasons).catch('internal'),
  /** Time since the client's first failure. */
  forMs: z.number().min(0),
  /** The same client was served before, so it is not just set up wrongly. */
  wasServed: z.boolean(),
});
export type ClientRefusal = z.infer<typeof clientRefusalSchema>;

/** The errors that one client can keep getting while others are served. Flight records store the index in this list. */
export const clientLockoutFailures = [
  'untrusted',
  'expired',
  'noCertificate',
  'aborted',
  'protocol',
  'unauthenticated',
  'denied',
  'tooLarge',
  'revoked',
  'rejected',
  'timedOut',
  'unavailable',
  // The remaining errors occur only in a report's `refused`.
  'turnedAway',
  'limited',
  'overloaded',
  'internal',
  'slow',
  /** The client has fallen silent along with most others, and its host does not reply. */
  'unreachable',
  /** The client's reads succeed, but no longer find the keys that another client has deleted. */
  'keysMissing',
] as const;

export const isUnanswered = (failure: string | undefined) => failure === 'timedOut' || failure === 'unavailable';
/** An operator has decided to refuse this client. */
export const isIntended = (failure: string) => failure === 'revoked' || failure === 'limited';

/** Why a request is rejected. Flight records store the index in this list. */
const rejectionReasons = [
  'invalid',
  'oversizedTransaction',
  'compacted',
  'futureRevision',
  'leaseNotFound',
  'keyNotFound',
  'duplicateKey',
] as const;
export type RejectionReason = (typeof rejectionReasons)[number];
export const rejectionReasonSchema = z.enum(rejectionReasons).optional().catch(undefined);

/** The client chooses the name in `client` itself: print it as text. */
export const clientLockoutSchema = z.object({
  client: stringOf('text'),
  failure: z.enum(clientLockoutFailures).catch('untrusted'),
  /** Only with the failure `rejected`. Missing: unknown. */
  rejection: rejectionReasonSchema,
  /** Missing: `failure` says all that is known. */
  lastError: lastErrorSchema,
  /** The names in `client`, so that a bundle can replace them. */
  names: clientSchema.optional(),
});
export type ClientLockout = z.infer<typeof clientLockoutSchema>;

/** A node reports this many clients with expiring certificates, the most urgent first. */
const MAX_EXPIRING_CLIENTS = 5;

const expiringCertificateSchema = z.object({
  /** The common name, or the address if there is none. Print it as text. */
  name: z.string(),
  /** Where the certificate was last presented from. */
  address: z.string(),
  serial: z.string(),
  expiresAtUnixMs: z.number().min(0).max(8.64e15),
  /** The expiry date belongs to a CA in the certificate's chain, which expires first. */
  isOfCa: z.boolean(),
  /** The certificate should have been renewed by now. A short-lived certificate is not due merely because it expires soon. */
  isDue: z.boolean(),
});
export type ExpiringCertificate = z.infer<typeof expiringCertificateSchema>;

/** The most urgent certificate of each client. */
export function mostUrgentCertificates(certificates: readonly ExpiringCertificate[]): ExpiringCertificate[] {
  const sorted = certificates.toSorted(
    (a, b) =>
      Number(b.isDue) - Number(a.isDue) ||
      a.expiresAtUnixMs - b.expiresAtUnixMs ||
      Number(a.name > b.name) - Number(a.name < b.name),
  );
  return [...Map.groupBy(sorted, ({ name }) => name).values()]
    .slice(0, MAX_EXPIRING_CLIENTS)
    .flatMap(([first]) => first ?? []);
}

export const clientServiceReportSchema = z.object({
  /** The paths from this node to its peers. A node without peers calls its own port. */
  probes: z.array(probedPathSchema),
  /** Time since a client was last served. Probes and consoles do not count. null: never. */
  servedMsAgo: z.number().min(0).nullable(),
  /** A refusal that has lasted for some seconds, either of one client or of all clients together. null: there is none. */
  refusal: clientRefusalSchema.nullable(),
  /** An alarm, the quota or an unfinished recovery refuses puts. */
  refusesPuts: z.boolean(),
  /** How long this node, as leader, has had proposed slots without deciding any. */
  stalledMs: z.number().min(0),
  /** Clients that were served before and keep being refused, and revoked ones that keep trying. Missing: none. */
  lockedOut: z.array(clientLockoutSchema).optional(),
  /** Clients that keep getting an error for some of their requests, or get no responses. Missing: none. */
  failing: z.array(clientLockoutSchema).optional(),
  /** Further clients that keep being refused. It may be unknown whether they were ever served. Missing: none. */
  refused: z.array(clientLockoutSchema).optional(),
  /** Some clients whose requests have just timed out, or found no leader or no space. A flight record omits them. */
  unserved: z.array(clientSchema).optional(),
  /** Certificates that clients present and that expire within 30 days. Missing: none. */
  expiringCertificates: z.array(expiringCertificateSchema).optional(),
  /** How long all writes at this node have been timing out. 0: writes do not time out. Missing: unknown. */
  writesTimeOutForMs: z.number().min(0).optional(),
  /** Time since this node last acknowledged a write. Missing: never, or unknown. */
  wroteMsAgo: z.number().min(0).optional(),
  /** Clients that hold a large part of a resource. Missing: none. */
  largeHolders: z.array(clientResourceUseSchema).optional(),
  /** The operator's limits on clients. A flight record omits them. */
  limits: z.array(activeClientLimitSchema).optional(),
  /** Connected Kubernetes API servers. A flight record omits them. */
  apiServers: z.array(clientSchema).optional(),
  /** Missing: the cluster was never a standby. A flight record omits it. */
  standby: standbyReportSchema.optional(),
  /** Missing: no standby has frozen the cluster. A flight record omits it. */
  freeze: freezeSchema.optional(),
  /** The standbys that lack this cluster's alert receivers. Missing: none. A flight record omits it. */
  standbysWithoutReceivers: z.array(stringOf('name')).optional(),
  /** Time since the successor of this replaced cluster last called this node. Missing: no call is expected. */
  successorSilentMs: z.number().min(0).optional(),
});
export type ClientServiceReport = z.infer<typeof clientServiceReportSchema>;

type Reports = readonly (ClientServiceReport | null | undefined)[];

/** Sorts the most telling first. */
export function compareLockouts(a: ClientLockout, b: ClientLockout): number {
  const rankOf = ({ failure }: ClientLockout) => (isIntended(failure) ? 2 : Number(isUnanswered(failure)));
  return rankOf(a) - rankOf(b);
}

/** Every client that keeps failing at a node, the most telling first. */
export function lastingFailuresIn(report: Reports[number]): ClientLockout[] {
  return [...(report?.lockedOut ?? []), ...(report?.failing ?? []), ...(report?.refused ?? [])].sort(compareLockouts);
}

export const standbysWithoutReceiversIn = (reports: Reports): string[] =>
  [...new Set(reports.flatMap((report) => report?.standbysWithoutReceivers ?? []))].sort();

/** The limits that any of the nodes enforces, with their effects on all nodes. */
export function activeClientLimitsIn(reports: Reports): ActiveClientLimit[] {
  const all = reports.flatMap((report) => report?.limits ?? []);
  // The newest limit on a client wins, as it does on the nodes.
  all.sort((a, b) => (a.version ?? 0) - (b.version ?? 0));
  return [...Map.groupBy(all, ({ client }) => client).values()].map((same) =>
    same.reduce((older, newer) =>
      older.failed === undefined || older.rate !== newer.rate
        ? newer
        : {
            ...newer,
            delayed: (older.delayed ?? 0) + (newer.delayed ?? 0),
            failed: older.failed + (newer.failed ?? 0),
          },
    ),
  );
}

export const kubeApiServersIn = (reports: Reports): Client[] => reports.flatMap((report) => report?.apiServers ?? []);

/** The report as figures of the flight record, without the paths to peers. */
export function clientServiceMetrics(report: ClientServiceReport, self: number) {
  const { probes, servedMsAgo, refusal, refusesPuts, stalledMs } = report;
  const [lockout] = lastingFailuresIn(report);
  return {
    ownProbe: probeMetricValue(probes, self),
    servedMsAgo: servedMsAgo === null ? null : Math.round(servedMsAgo),
    clientRefusal: refusal === null ? 0 : clientRefusalReasons.indexOf(refusal.reason) + 1,
    clientRefusedForMs: Math.round(refusal?.forMs ?? 0),
    wasRefusedClientServed: Number(refusal?.wasServed ?? false),
    refusesPuts: Number(refusesPuts),
    stalledMs: Math.round(stalledMs),
    lockout: lockout === undefined ? 0 : clientLockoutFailures.indexOf(lockout.failure) + 1,
    rejection: lockout?.rejection === undefined ? 0 : rejectionReasons.indexOf(lockout.rejection) + 1,
    writesTimeOutForMs: report.writesTimeOutForMs ?? null,
    wroteMsAgo: report.wroteMsAgo ?? null,
    isClosed: Number(isClosedIn([report])),
  };
}

export function probeMetricValue(probes: ClientServiceReport['probes'], to: number): number {
  return probePathStates.indexOf(probes.find(({ memberSlot }) => memberSlot === to)?.state ?? 'untried');
}

/** The state that a figure `probe` or `ownProbe` stands for. */
export function probePathStateOf(figure: number | null): ProbePathState {
  return probePathStates[figure ?? 0] ?? 'untried';
}

/** The error that a client kept getting, according to a figure `lockout`. */
export const lastingFailureOf = (figure: number | null) => clientLockoutFailures[(figure ?? 0) - 1];
export const rejectionReasonOf = (figure: number | null) => rejectionReasons[(figure ?? 0) - 1];

/** The part of a recorded sample that holds the report. */
type RecordedReport = Readonly<Record<keyof ReturnType<typeof clientServiceMetrics>, number | null>> & {
  readonly peers: readonly { readonly memberSlot: number; readonly probe: number | null }[];
};

/**
 * The report at the end of a recorded sample of the node `self`. A sample has only the error. `recorded`: the failing
 * clients of that time's events, oldest first.
 */
export function clientServiceReportIn(
  sample: RecordedReport,
  self: number,
  recorded: readonly ClientLockout[] = [],
): ClientServiceReport {
  const reason = clientRefusalReasons[(sample.clientRefusal ?? 0) - 1];
  const failure = lastingFailureOf(sample.lockout);
  const rejection = rejectionReasonOf(sample.rejection);
  const named = recorded.findLast((one) => one.failure === failure);
  const paths = sample.ownProbe ? [{ memberSlot: self, probe: sample.ownProbe }] : sample.peers;
  return {
    probes: paths.map(({ memberSlot, probe }) => ({ memberSlot, state: probePathStateOf(probe) })),
    servedMsAgo: sample.servedMsAgo,
    refusal:
      reason === undefined
        ? null
        : { reason, forMs: sample.clientRefusedForMs ?? 0, wasServed: sample.wasRefusedClientServed === 1 },
    refusesPuts: sample.refusesPuts === 1,
    stalledMs: sample.stalledMs ?? 0,
    ...(named
      ? { refused: [named] }
      : { lockedOut: failure && [{ client: 'A client', failure, ...(rejection && { rejection }) }] }),
    writesTimeOutForMs: sample.writesTimeOutForMs ?? undefined,
    wroteMsAgo: sample.wroteMsAgo ?? undefined,
  };
}
