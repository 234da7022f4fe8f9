import { expect, it } from 'vitest';
import { type ClusterTlsKeysState, unfinishedRotationAdvice } from '../../state/certificates/pure/keys-state.ts';
import { remediesOf } from '../../state/failures/pure/advice.ts';
import { NOW, observedExample } from './observed-under-test.ts';
import { clusterView } from './views.ts';

it.for([
  [true, ['rotateCertificates']],
  [false, ['rotateCertificates', 'removeNode']],
] as const)(
  'the status advises how to finish a certificate rotation that left out a node (its host is reachable: %s)',
  ([fresh, kinds]) => {
    const keys = { authorityKey: 'copied', replacement: null, leftOut: ['n-00000003'] } as const;
    const members = [{ nodeId: 'n-00000003', name: 'node-3', fresh }];
    const { remedies = [] } = remediesOf(unfinishedRotationAdvice({ cluster: { name: 'orders' }, keys, members }));
    expect(remedies.map(({ kind }) => kind)).toEqual(kinds);
  },
);

function viewWith(trustsSinceUnixMs: number, more: Partial<ClusterTlsKeysState> = {}) {
  const certificates = { digest: '', expireAtUnixMs: 2 * NOW, trustsSinceUnixMs, revoked: 0 };
  return clusterView({
    ...observedExample({ voters: 3, change: { 2: { sample: { certificates } } } }),
    keys: { authorityKey: 'onlyHere', replacement: null, leftOut: [], newestSinceUnixMs: NOW, ...more },
    consoleProbes: [{ memberSlot: 2, state: 'untrusted' }],
  });
}

it('the status says that another console has replaced the CA, and does not blame the ports', () => {
  expect(viewWith(NOW + 1000)).toMatchObject({
    health: { level: 'ok' },
    keys: { authorityKey: 'missing' },
    remedies: [{ kind: 'adoptCluster', host: 'host-2' }],
  });
});

it.for([
  ['a node still trusts its CA', NOW, {}],
  ['a node was left out of a replacement', NOW - 1000, {}],
  ['it replaces the CA itself', NOW + 1000, { ifAbandoned: 'newAuthority' }],
] as const)("the status does not call this console's copy of the cluster CA outdated if %s", ([, since, more]) => {
  const view = viewWith(since, more);
  expect(view).toMatchObject({ health: { level: 'warn' }, keys: { authorityKey: 'onlyHere' }, unfinished: [] });
});
