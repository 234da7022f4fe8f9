/**
 * A probe calls a client port as a client would: a new connection, verified certificates, and a linearizable read of
 * the list of members, which needs no user. A path leads from a node or a
 * console to one client port.
 */
import * as z from 'zod';

export const probeFailures = [
  /** The attempt to connect got no reply, as behind a firewall that drops packets. */
  'dropped',
  /** The connection was refused, or there is no route. */
  'rejected',
  /** The node closed the new connection: it is at a limit, or it does not accept the caller's certificate. */
  'closed',
  /** The node's certificate has expired, or is not valid yet. */
  'expired',
  /** The node's certificate is from another CA or for another address. */
  'untrusted',
  /** The connection was made, but the read failed or took too long. */
  'unanswered',
  /** The node's host name does not resolve. */
  'unresolved',
] as const;
export type ProbeFailure = (typeof probeFailures)[number];

/**
 * `untried`: there is no result, or the node is down or has no leader, so a probe would tell nothing new. `notWatched`:
 * the path has never worked; operators may close it on purpose. A failure: it has worked, and is broken now. Flight
 * records store a state as its index, so add new ones at the end.
 */
export const probePathStates = ['untried', 'notWatched', 'ok', ...probeFailures] as const;
export type ProbePathState = (typeof probePathStates)[number];

/** `memberSlot` is the node that is called. */
export const probedPathSchema = z.object({
  memberSlot: z.number().int(),
  state: z.enum(probePathStates).catch('untried'),
});
export type ProbedPath = z.infer<typeof probedPathSchema>;

export function isProbeFailure(state: ProbePathState): state is ProbeFailure {
  return probeFailures.some((failure) => failure === state);
}

/** Once per interval, a node probes one of its peers, and a console probes every node. */
export const PROBE_INTERVAL_MS = 3000;

/** A path is broken when at least two probes in a row have failed, over this long. */
export const PROBE_PATH_BROKEN_AFTER_MS = 3000;

/** Probes name this as the TLS server, so that a failed handshake is not taken for a client's. */
export const PROBE_SERVER_NAME = 'probe.synod.invalid';

/** A member that negotiates this protocol at a client port gets the node's last report for alerts. */
export const VITALS_ALPN_PROTOCOL = 'synod-report/1';

/** A probe takes about five round trips, and the election timeout is longer than one round trip. */
export function probeTimeoutMs(electionTimeoutMs: number): number {
  return Math.max(2000, 5 * electionTimeoutMs);
}

const failureByCode: Readonly<Record<string, ProbeFailure | null>> = {
  ETIMEDOUT: 'dropped',
  ECONNREFUSED: 'rejected',
  EHOSTUNREACH: 'rejected',
  ENETUNREACH: 'rejected',
  ENOTFOUND: 'unresolved',
  EAI_AGAIN: 'unresolved',
  EAI_FAIL: 'unresolved',
  CERT_HAS_EXPIRED: 'expired',
  CERT_NOT_YET_VALID: 'expired',
  CERT_SIGNATURE_FAILURE: 'untrusted',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'untrusted',
  SELF_SIGNED_CERT_IN_CHAIN: 'untrusted',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'untrusted',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'untrusted',
  ERR_TLS_CERT_ALTNAME_INVALID: 'untrusted',
  EMFILE: null,
  ENFILE: null,
  ENOMEM: null,
  EADDRNOTAVAIL: null,
};

/** Reads the code of a socket's error. null: the caller itself is out of resources, which says nothing about the port. */
export function probeFailureOf(code: string | undefined): ProbeFailure | null {
  const failure = failureByCode[code ?? ''];
  return failure === undefined ? 'closed' : failure;
}
