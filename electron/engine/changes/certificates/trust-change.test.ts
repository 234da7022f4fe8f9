import { expect, it } from 'vitest';
import type { TrustChange } from '../../../contract/changes/cas.ts';
import { EMPTY_CLIENT_TRUST } from '../../state/certificates/client-trust.ts';
import { cluster } from '../install/cluster/nodes-under-test.ts';
import { previewOfPlan } from '../runner/admission.ts';
import { trustChange } from './trust-change.ts';

const meaning = {
  title: 'Revoke',
  runs: ['Refuse it.', 'Delete it.'],
  warnings: ['For good.'],
  after: EMPTY_CLIENT_TRUST,
};
const revocation: TrustChange = { kind: 'revokeSerial', serial: 'AB' };

function planOf(change: TrustChange, given: Partial<Parameters<typeof trustChange.plan>[1]> = {}) {
  const facts = { cluster, nodes: [], meaning, authority: 'here', lockouts: [], ...given } as const;
  return trustChange.plan({ clusterId: cluster.clusterId, change }, facts);
}

it('the preview of revoking a client certificate shows its steps and warnings, and the revocation needs no majority of the hosts', () => {
  const plan = planOf(revocation);
  expect(previewOfPlan(plan)).toMatchObject({
    runs: [...meaning.runs, 'The nodes apply the change without a restart.'],
    warnings: meaning.warnings,
    refusals: [],
  });
  expect(plan.lock).toBe('some');
});

it('revoking a client certificate is refused without the CA key, with a suggested fix', () => {
  const remedy = (authority: 'none' | 'withoutKey') => previewOfPlan(planOf(revocation, { authority })).remedies?.[0];
  expect([remedy('none'), remedy('withoutKey')]).toMatchObject([{ kind: 'applyPlan' }, { kind: 'exportKeys' }]);
});

it('removing a client CA notes which nodes it had to skip, but revoking a certificate does not, since nodes pass revocations on to each other', () => {
  const notes = (change: TrustChange) => planOf(change).steps.some(({ title }) => title.includes('left out'));
  expect([notes({ kind: 'clientCaRemove', fingerprint: 'ab' }), notes(revocation)]).toEqual([true, false]);
});
