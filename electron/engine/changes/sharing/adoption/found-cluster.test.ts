import { expect, it } from 'vitest';
import { trustedAuthorities } from './found-cluster.ts';
import type { HostScanResult } from './found-on-host.ts';

const clusterId = 'c-00000001';
const pem = (text: string) => `-----BEGIN CERTIFICATE-----\n${text}\n-----END CERTIFICATE-----\n`;
const [old, next] = [pem('old'), pem('next')];

function trusted(signer: string, ...files: string[]): string[] {
  const found = files.map((ca) => ({ nodes: [{ config: { clusterId }, tls: new Map([['ca.pem', ca]]) }] }));
  return trustedAuthorities(found as unknown as HostScanResult[], clusterId, signer);
}

it('an admin console that takes over an existing cluster trusts a CA only if at least half of the nodes trust it', () => {
  expect(trusted(old, old, old + next, old + next)).toEqual([old, next]);
  expect(trusted(old, old + next, old, old)).toEqual([old]);
  expect(trusted(old, old + next, old)).toEqual([old]);
});

it('an admin console that takes over an existing cluster lists the newest CA last', () => {
  expect(trusted(next, next, old + next, old + next)).toEqual([old, next]);
});
