import { rootCertificates } from 'node:tls';
import { expect, it } from 'vitest';
import { type ClientTrust, EMPTY_CLIENT_TRUST } from '../../state/certificates/client-trust.ts';
import { trustLockouts } from './trust-lockouts.ts';

const before: ClientTrust = { ...EMPTY_CLIENT_TRUST, clientCas: rootCertificates.slice(0, 1) };

it.for([
  [true, 0],
  [false, 1],
] as const)(
  'removing a CA that no known client uses (all clients are known: %s) gives %i warnings about locking clients out',
  ([isComplete, count]) => {
    expect(trustLockouts({ before, after: EMPTY_CLIENT_TRUST }, { certificates: [], isComplete })).toHaveLength(count);
  },
);

it('revoking a certificate does not warn of locking clients out merely because some clients are unknown', () => {
  const after = { ...before, revoked: [{ serial: '5E1F', issuer: null, name: null, atUnixMs: 0 }] };
  expect(trustLockouts({ before, after }, { certificates: null, isComplete: false })).toEqual([]);
});
