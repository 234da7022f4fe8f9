/** The errors with which nodes refuse clients, each with its cause and the step that resolves it. */
import type { CallOutcome, HandshakeRefusal } from '../../contract/clients/client-calls.ts';
import type { ClientLockout, RejectionReason } from '../../contract/clients/serving.ts';
import type { CauseName } from './catalog.ts';
import type { ClientDemand, RemedyKind, AdviceStep } from './description.ts';

export type RequestRefusalKind = CallOutcome | HandshakeRefusal | RejectionReason | ClientLockout['failure'];

export interface RequestRefusalDescription {
  readonly cause: CauseName;
  /** Follows "… was refused 70 times". */
  readonly why: string;
  /** Replaces the cause's few words, which would mislead. */
  readonly brief?: string;
  /** What the client asks too much of. Missing: `step` applies. */
  readonly demand?: ClientDemand;
  readonly step?: AdviceStep;
  /** Applies instead if the refused client floods the nodes. */
  readonly flood?: ClientDemand;
  /** The error also occurs in normal operation, so it counts only if one client keeps getting it. */
  readonly isCommon?: true;
  readonly symptomOf?: readonly CauseName[];
}

const step = (text: string, ...first: RemedyKind[]): AdviceStep => [
  text,
  [...first, 'showClients'],
  'clients-not-served',
];
const CONFIGURE = "Configure the client with the cluster's current certificates and addresses.";
const misconfigured = { cause: 'clientsUnauthorized', step: step(CONFIGURE, 'showAccess') } as const;

const SEE_ERROR = "See the client's log for the error, and stop the client from repeating the request.";
const rejection = (why: string, text: string): RequestRefusalDescription => ({
  cause: 'requestRefused',
  isCommon: true,
  why,
  step: step(text),
  flood: { resource: 'requests', fix: 'make it stop repeating the request; see its log for the error' },
  symptomOf: ['historyCompacted', 'leasesRevoked'],
});

export const requestRefusalDescriptions: Readonly<Partial<Record<RequestRefusalKind, RequestRefusalDescription>>> = {
  unauthenticated: {
    cause: 'clientsUnauthorized',
    why: 'authentication is enabled, and the requests had no valid user',
    step: step(
      "Check the client's password, and make it log in again if its token has expired. If it has no user, create one or disable authentication.",
    ),
  },
  denied: {
    cause: 'clientsUnauthorized',
    why: 'authentication is enabled, and the user is unknown or lacks the permission',
    step: step(
      "Create the client's user if it is missing, and make sure that one of its roles has permission for these keys.",
    ),
  },
  untrusted: { ...misconfigured, why: 'the certificate was issued by another CA', symptomOf: ['peerRefused'] },
  revoked: {
    cause: 'clientsUnauthorized',
    why: 'the certificate had been revoked',
    step: step(
      'If the client should have access, issue a new certificate to it. Otherwise, stop the client.',
      'showAccess',
    ),
  },
  noCertificate: { ...misconfigured, why: 'it presented no certificate' },
  protocol: { ...misconfigured, why: 'it did not use TLS, used an unsupported version, or broke the rules of HTTP/2' },
  aborted: {
    cause: 'clientsUnauthorized',
    isCommon: true,
    why: "the client aborted the handshake, which is typical if it does not accept the node's certificate",
    brief: 'clients aborted their handshakes',
    step: step(
      `${CONFIGURE} If it must use another name for the nodes, add that name to the tls-san setting.`,
      'showAccess',
    ),
    // A client also gives up on a handshake that takes too long.
    symptomOf: [
      'certificatesExpired',
      'clientPortBlocked',
      'largePacketsLost',
      'linkLossy',
      'linkSlow',
      'cpuStarved',
      'paused',
    ],
  },
  expired: {
    cause: 'certificatesExpired',
    why: 'the certificate had expired',
    step: [
      "Issue a valid certificate to the client, and check the clock of the node's host.",
      ['showClients'],
      'certificates-expired',
    ],
    symptomOf: ['certificatesExpired'],
  },
  turnedAway: {
    cause: 'requestRefused',
    why: 'the cluster was a standby, or a standby had frozen it',
    brief: 'clients called a standby or frozen cluster',
    step: step(
      "Give the client the endpoints of the cluster that serves clients, or check the load balancer's health checks. If that cluster is lost, promote its standby.",
    ),
  },
  tooLarge: { cause: 'requestRefused', why: 'the request was too large', demand: { resource: 'requestSize' } },
  oversizedTransaction: {
    cause: 'requestRefused',
    why: 'the transaction had too many operations',
    demand: { resource: 'transactionSize' },
  },
  overloaded: {
    cause: 'requestRefused',
    why: 'too many requests were waiting, or the response was too expensive',
    demand: { resource: 'requests' },
    flood: { resource: 'requests' },
    symptomOf: ['slowDisk', 'majorityGone', 'clientHoarding'],
  },
  rejected: rejection('the node answered with an error', SEE_ERROR),
  invalid: rejection('the request was invalid', SEE_ERROR),
  compacted: rejection(
    'the requested revision had been compacted',
    'Make the client read the current keys and continue from their revision, instead of asking for the old revision again.',
  ),
  futureRevision: rejection(
    'the requested revision did not exist yet',
    'Restart the client, so that it reads the current revision. It may remember a revision of another cluster, or from before a restore.',
  ),
  leaseNotFound: rejection(
    'the lease had expired or been revoked',
    'Make the client create a new lease when its lease has ended, or restart the client.',
  ),
  keyNotFound: rejection(
    'the request kept the value or lease of a key that did not exist',
    'Make the client create the key before it updates the key.',
  ),
  duplicateKey: rejection(
    'the transaction wrote the same key twice',
    'Make the client write each key only once in a transaction.',
  ),
  internal: {
    cause: 'requestRefused',
    why: 'the requests failed with an internal error',
    step: step('See the node logs for the error.'),
    symptomOf: ['alarmActivated'],
  },
  keysMissing: {
    cause: 'keysDeleted',
    why: 'another client had deleted the keys',
    step: step(
      'If the deletion was a mistake, undo its revision with synod kv undo before the history is compacted. Otherwise, stop the client from reading these keys.',
    ),
  },
  overLimit: {
    cause: 'requestRefused',
    why: 'the node had too many connections',
    demand: { resource: 'connections' },
    symptomOf: ['clientHoarding'],
  },
};
