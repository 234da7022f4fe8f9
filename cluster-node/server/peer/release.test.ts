import type { TLSSocket } from 'node:tls';
import { expect, test } from 'vitest';
import { negotiatedRelease, releaseAlpnOptions } from './release.ts';

// Otherwise a mixed cluster would agree on an older handshake, and still pass its tests.
test.for([
  ['0.1.1', ['synod/2'], 'administration'],
  ['0.2.0', ['synod/4', 'synod/3', 'synod/2'], 'snapshotsByBytes'],
  ['0.3.0', ['synod/5', 'synod/4', 'synod/3', 'synod/2'], 'logReports'],
  ['0.4.0', ['synod/6', 'synod/5', 'synod/4', 'synod/3', 'synod/2'], 'stamps'],
  ['0.5.0', ['synod/8', 'synod/7', 'synod/6', 'synod/5', 'synod/4', 'synod/3', 'synod/2'], 'certificateErrors'],
  [
    '0.6.0',
    ['synod/9', 'synod/8', 'synod/7', 'synod/6', 'synod/5', 'synod/4', 'synod/3', 'synod/2'],
    'certificateErrors',
  ],
] as const)('agrees with a node of %s on the newest that it offers', ([, offered, release]) => {
  const alpnProtocol = releaseAlpnOptions.ALPNProtocols.find((own) => offered.some((one) => one === own));
  expect(negotiatedRelease({ alpnProtocol } as TLSSocket)).toBe(release);
});
