import { expect, it } from 'vitest';
import type { CertificateRotationRequest } from '../../../contract/model/certificates.ts';
import type { CaRotation } from '../../state/certificates/key-rotation.ts';
import type { KeyRotationFacts } from '../../state/certificates/next-round.ts';
import { cluster } from '../install/cluster/nodes-under-test.ts';
import { previewStepsOf } from '../runner/admission.ts';
import { callFailure } from '../runner/fleet-under-test.ts';
import { type CertificateRotationFacts, certificateRotationChange } from './rotation.ts';

type Given = Partial<KeyRotationFacts> & Partial<Omit<CertificateRotationFacts, 'keys'>>;

const healthy: KeyRotationFacts = {
  hasKey: true,
  validAuthority: 'PEM',
  rotation: null,
  former: 'none',
  isExpired: false,
};
const lost = { hasKey: false, validAuthority: null, former: 'shown' } as const;
const begunIn = (phase: CaRotation['phase']): Given => ({
  rotation: { formatVersion: 1, authority: true, phase, startedAtUnixMs: 0 },
});

function planOf(order: Partial<CertificateRotationRequest>, given: Given = {}) {
  const facts = { cluster, nodes: [], hasCertificates: true, isSuperseded: false, needsRepair: false, ...given };
  const whole = { clusterId: cluster.clusterId, authority: false, ...order };
  return certificateRotationChange.plan(whole, { ...facts, keys: { ...healthy, ...given } });
}

const titlesOf = (...asked: Parameters<typeof planOf>) => planOf(...asked).steps.map(({ title }) => title);

it.for<[string | null, Partial<CertificateRotationRequest>, Given]>([
  ['pendingChanges', { authority: true }, { ...lost, hasCertificates: false }],
  ['rotationUnderWay', { finish: true }, { ...lost, isSuperseded: true }],
  ['noAuthorityKey', {}, lost],
  [null, { authority: true }, { ...lost, isSuperseded: true }],
  ['unfinishedChange', {}, begunIn('renew')],
  ['unfinishedChange', {}, begunIn('forgetOld')],
  ['unfinishedChange', { authority: true }, begunIn('renew')],
  [null, {}, { ...begunIn('renew'), isExpired: true }],
  [null, { finish: true }, begunIn('renew')],
  [null, {}, begunIn('trustBoth')],
  [null, {}, begunIn('handOut')],
  [null, { authority: true }, begunIn('handOut')],
  [null, {}, begunIn('settle')],
])(
  'with all risks accepted, a certificate rotation fails with %s for the request %j and the CA key state %j',
  ([kind, order, given]) => {
    const plan = planOf(order, given);
    expect(callFailure(plan, undefined, plan.risks)?.kind ?? null).toBe(kind);
  },
);

it('a certificate renewal is refused while the final part of a CA replacement is interrupted, with the advice to finish that', () => {
  expect(callFailure(planOf({}, begunIn('renew')))?.remedies).toEqual([{ kind: 'finishAuthority', cluster: 'orders' }]);
});

it("replacing a CA whose key is lost is refused until the operator types the cluster's name", () => {
  const typing = (subject: string) =>
    callFailure(planOf({ authority: true }, lost), undefined, [{ kind: 'deletion', subject }])?.kind;
  expect([typing('order'), typing('orders')]).toEqual(['notConfirmed', undefined]);
});

it.for<[string, string[], Partial<CertificateRotationRequest>, Given]>([
  ['a renewal', [], {}, {}],
  ['a new CA', [], { authority: true }, {}],
  ['a renewal during the pause', [], {}, begunIn('handOut')],
  ['finishing without a second CA', [], { finish: true }, {}],
  ['finishing with an expired former CA', [], { finish: true }, { former: 'expired' }],
  ['finishing a pause', ['lockout'], { finish: true }, begunIn('handOut')],
  ['finishing again after an interruption', ['lockout'], { finish: true }, begunIn('renew')],
  ['finishing while a lost CA is trusted', ['lockout'], { finish: true }, { former: 'trusted' }],
  ['finishing while the nodes present a lost CA', ['lockout'], { finish: true }, { former: 'shown' }],
  ['a new CA that finishes at once', ['lockout'], { authority: true, finish: true }, {}],
  ['a new CA without the old key', ['deletion'], { authority: true }, lost],
  ['a new CA without the old key that finishes', ['deletion', 'lockout'], { authority: true, finish: true }, lost],
])('a certificate rotation (%s) asks the operator to accept the risks %j', ([, kinds, order, given]) => {
  expect(planOf(order, given).risks?.map(({ kind }) => kind)).toEqual(kinds);
});

it('the preview lists the step that drops trust in the old CA only if the replacement is to be finished', () => {
  const dropsOld = (...asked: Parameters<typeof planOf>) =>
    previewStepsOf(planOf(...asked)).includes('make the nodes trust only the new CA');
  expect([dropsOld({ authority: true }), dropsOld({}, begunIn('handOut'))]).toEqual([false, false]);
  expect([dropsOld({ authority: true, finish: true }), dropsOld({ finish: true }, begunIn('handOut'))]).toEqual([
    true,
    true,
  ]);
});

it('a CA replacement needs a majority of the hosts only while the old CA is usable', () => {
  const needsMost = (...asked: Parameters<typeof planOf>) =>
    titlesOf(...asked).includes('Check that most hosts respond');
  expect([needsMost({ authority: true }), needsMost({ authority: true }, { isExpired: true })]).toEqual([true, true]);
  for (const given of [lost, { validAuthority: null }, begunIn('renew')])
    expect(needsMost({ authority: true }, given)).toBe(false);
  expect(needsMost({})).toBe(false);
});

it("replacing a CA whose key is lost first fetches the nodes' certificates, and creates only one new CA", () => {
  const { steps } = planOf({ authority: true }, lost);
  expect(steps.filter(({ effect }) => effect !== 'none').map(({ title }) => title)).toEqual([
    "Fetch the nodes' certificates",
    'Create a CA to replace the lost CA',
    'Replace the certificates',
  ]);
});

it('finishing a CA replacement has no step that changes anything if there is nothing to finish', () => {
  const changes = (...asked: Parameters<typeof planOf>) =>
    planOf(...asked).steps.some(({ effect }) => effect !== 'none');
  expect(changes({ finish: true })).toBe(false);
  expect(changes({ finish: true, ca: null })).toBe(true);
  for (const given of [{ former: 'trusted' } as const, begunIn('handOut')])
    expect(changes({ finish: true }, given)).toBe(true);
});

it('a certificate rotation may run during an unfinished restore only to repair certificates, and never while the cluster is being destroyed', () => {
  const destroying = { ...cluster, lifecycle: 'destroying' } as const;
  const cases: Given[] = [{}, { needsRepair: true }, { needsRepair: true, cluster: destroying }];
  expect(cases.map((given) => planOf({}, given).unfinished)).toEqual([undefined, 'judged', undefined]);
});

it('the title of a certificate rotation says "without its key" only if it replaces a CA whose key is lost', () => {
  const plans = [planOf({ authority: true }, lost), planOf({ authority: true }), planOf({}, lost)];
  expect(plans.map(({ title }) => title.endsWith('without its key'))).toEqual([true, false, false]);
});

it.for<[boolean, Given]>([
  [false, {}],
  [true, { former: 'trusted' }],
  [true, { ...lost, former: 'none' }],
])('a CA replacement fetches node certificates only if it cannot reissue them: %s with %j', ([fetches, given]) => {
  expect(titlesOf({ authority: true }, given).includes("Fetch the nodes' certificates")).toBe(fetches);
});

it('the preview of a CA replacement starts with a renewal only if certificates have expired, and shows no step if the request is refused', () => {
  const hasSecondRound = (given: Given) =>
    previewStepsOf(planOf({ authority: true }, given)).includes('replace the CA');
  expect([{}, { isExpired: true }].map(hasSecondRound)).toEqual([false, true]);
  expect(previewStepsOf(planOf({}, begunIn('renew')))).toEqual([]);
});
