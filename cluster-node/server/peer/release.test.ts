import type { TLSSocket } from 'node:tls';
import { expect, test } from 'vitest';
import { negotiatedRelease, releaseAlpnOptions } from './release.ts';

test.for([
  ['0.9.0', ['synod/10', 'synod/8'], 10],
  ['0.8.0', ['synod/8'], 8],
  ['0.7.0', ['synod/8', 'synod/7', 'synod/6', 'synod/5', 'synod/4', 'synod/3', 'synod/2'], 8],
  // Its nodes send snapshot requests that only they understand to a peer that accepts synod/9.
  ['0.6.0', ['synod/9', 'synod/8', 'synod/7', 'synod/6', 'synod/5', 'synod/4', 'synod/3', 'synod/2'], 8],
  ['0.4.0', ['synod/6', 'synod/5', 'synod/4', 'synod/3', 'synod/2'], null],
] as const)('the handshake with a node of %s picks the newest shared protocol, if any', ([, offered, release]) => {
  const alpnProtocol = releaseAlpnOptions.ALPNProtocols.find((own) => offered.some((one) => one === own));
  expect(negotiatedRelease({ alpnProtocol } as TLSSocket)).toBe(release);
});
