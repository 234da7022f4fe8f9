/** Clients were refused again and again for who they are: their user, its permissions, or their certificate. */
import { adviceOn } from '../../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import { advice } from '../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { ifCounted, type Refusal, turnedAway } from '../refusals.ts';
import { signInCounts } from '../signs.ts';

const runbook = { kind: 'readRunbook', runbook: 'clients-not-served' } as const;
const access = advice(
  "Configure the client with the cluster's current certificates and addresses.",
  { kind: 'showAccess' },
  runbook,
);

const refusals: readonly Refusal[] = [
  {
    call: 'unauthenticated',
    why: 'authentication is enabled, and the requests had no valid user',
    advice: adviceOn({ name: 'clientsUnauthorized', nodes: [] }),
  },
  {
    call: 'denied',
    why: 'authentication is enabled, and the user is unknown or lacks the permission',
    advice: adviceOn({ name: 'clientsUnauthorized', nodes: [], details: { isDenied: true } }),
  },
  {
    handshake: 'untrusted',
    why: 'the certificate was issued by another CA',
    advice: access,
    symptomOf: ['peerRefused'],
  },
  {
    handshake: 'revoked',
    why: 'the certificate had been revoked',
    advice: advice(
      'If the client should have access, issue a new certificate to it. Otherwise, stop the client.',
      { kind: 'showAccess' },
      runbook,
    ),
  },
  { handshake: 'noCertificate', why: 'it presented no certificate', advice: access },
  { handshake: 'protocol', why: 'it did not use TLS, or used an unsupported version', advice: access },
  {
    handshake: 'aborted',
    isCommon: true,
    why: "the client aborted the handshake, which is typical if it does not trust the node's certificate",
    advice: access,
    // A client also gives up on a handshake that takes too long.
    symptomOf: ['certificatesExpired', 'clientPortBlocked', 'largePacketsLost', 'linkLossy', 'cpuStarved', 'paused'],
  },
];

export const clientsUnauthorized: Cause = {
  explainsNothing: true,
  find: (facts) => refusals.flatMap((refusal) => turnedAway(facts, refusal)),
  sign: (facts) =>
    signInCounts(
      facts,
      [
        'unauthenticatedCalls',
        'deniedCalls',
        'untrustedHandshakes',
        'noCertificateHandshakes',
        'revokedHandshakes',
        'protocolHandshakes',
      ],
      "a client's credentials",
    ),
  against: (facts) => ifCounted(facts, 'No client was repeatedly refused because of its user or certificate.'),
};
