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
const orderedIn = (phase: CaRotation['phase']): Given => ({
  rotation: { formatVersion: 1, authority: true, isOrdered: true, phase, startedAtUnixMs: 0 },
});

function planOf(order: Partial<CertificateRotationRequest>, given: Given = {}) {
  const facts = { cluster, nodes: [], hasCertificates: true, isSuperseded: false, needsRepair: false, ...given };
  const whole = { clusterId: cluster.clusterId, authority: false, hold: false, confirmName: 'orders', ...order };
  return certificateRotationChange.plan(whole, { ...facts, keys: { ...healthy, ...given } });
}

const titlesOf = (...asked: Parameters<typeof planOf>) => planOf(...asked).steps.map(({ title }) => title);

it.for<[string | null, Partial<CertificateRotationRequest>, Given]>([
  ['pendingChanges', { authority: true }, { ...lost, hasCertificates: false }],
  ['rotationUnderWay', { finish: true }, { ...lost, isSuperseded: true }],
  ['noAuthorityKey', {}, lost],
  ['notConfirmed', { authority: true, confirmName: 'order' }, lost],
  [null, { authority: true, confirmName: 'orders' }, { ...lost, isSuperseded: true }],
  ['unfinishedChange', {}, orderedIn('renew')],
  [null, {}, { ...orderedIn('renew'), isExpired: true }],
  [null, { authority: true }, orderedIn('renew')],
  [null, { finish: true }, orderedIn('renew')],
  ['refused', { hold: true }, {}],
  ['refused', { authority: true, hold: true, finish: true }, {}],
  ['refused', { authority: true, hold: true }, orderedIn('renew')],
  [null, { authority: true, hold: true }, orderedIn('handOut')],
  [null, { hold: true, authority: true }, orderedIn('trustBoth')],
])('judges the order: %s (%#)', ([kind, order, given]) => {
  expect(callFailure(planOf(order, given))?.kind ?? null).toBe(kind);
});

it('needs most hosts for a new authority only if there is another way', () => {
  const needsMost = (...asked: Parameters<typeof planOf>) =>
    titlesOf(...asked).includes('Check that most hosts respond');
  expect([needsMost({ authority: true }), needsMost({ authority: true }, { isExpired: true })]).toEqual([true, true]);
  for (const given of [lost, { validAuthority: null }, orderedIn('renew')])
    expect(needsMost({ authority: true }, given)).toBe(false);
  expect(needsMost({})).toBe(false);
});

it("saves the nodes' certificates before it replaces a lost key, and then makes no further authority", () => {
  const { steps } = planOf({ authority: true }, lost);
  expect(steps.filter(({ risk }) => risk !== 'none').map(({ title }) => title)).toEqual([
    "Fetch the nodes' certificates",
    'Create a CA to replace the lost CA',
    'Replace the certificates',
  ]);
});

it('takes no lock if there is nothing to finish', () => {
  const changes = (...asked: Parameters<typeof planOf>) => planOf(...asked).steps.some(({ risk }) => risk !== 'none');
  expect(changes({ finish: true })).toBe(false);
  expect(changes({ finish: true, ca: null })).toBe(true);
  for (const given of [{ former: 'trusted' } as const, orderedIn('handOut')])
    expect(changes({ finish: true }, given)).toBe(true);
});

it('runs beside an unfinished order only as a repair, and never beside a destruction', () => {
  const destroying = { ...cluster, lifecycle: 'destroying' } as const;
  const cases: Given[] = [{}, { needsRepair: true }, { needsRepair: true, cluster: destroying }];
  expect(cases.map((given) => planOf({}, given).unfinished)).toEqual([undefined, 'judged', undefined]);
});

it('says in its title when it takes the cluster from the holder of the key', () => {
  const plans = [planOf({ authority: true }, lost), planOf({ authority: true }), planOf({}, lost)];
  expect(plans.map(({ title }) => title.endsWith('without its key'))).toEqual([true, false, false]);
});

it.for<[boolean, Given]>([
  [false, {}],
  [true, { former: 'trusted' }],
  [true, { ...lost, former: 'none' }],
])("fetches the nodes' certificates only if it cannot issue them again: %s with %j", ([fetches, given]) => {
  expect(titlesOf({ authority: true }, given).includes("Fetch the nodes' certificates")).toBe(fetches);
});

it('shows a renewal before the new CA only after expiry, and no step of an order that it refuses', () => {
  const hasSecondRound = (given: Given) =>
    previewStepsOf(planOf({ authority: true }, given)).includes('replace the CA');
  expect([{}, { isExpired: true }].map(hasSecondRound)).toEqual([false, true]);
  expect(previewStepsOf(planOf({ hold: true }))).toEqual([]);
});
