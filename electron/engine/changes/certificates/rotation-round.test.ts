import { expect, it } from 'vitest';
import type { CaRotation } from '../../state/certificates/key-rotation.ts';
import type { KeyRotationFacts } from '../../state/certificates/next-round.ts';
import { certificateRecipientsOf } from '../install/cluster/certificate-hosts.ts';
import { cluster } from '../install/cluster/nodes-under-test.ts';
import type { ClusterStepContext } from '../install/cluster/rollout.ts';
import { type CertificateRotationProgress, certificateRotationRound } from './rotation-round.ts';

const healthy: KeyRotationFacts = {
  hasKey: true,
  validAuthority: 'PEM',
  rotation: null,
  former: 'none',
  isExpired: false,
};
const begunIn = (phase: CaRotation['phase']): Partial<KeyRotationFacts> => ({
  rotation: { formatVersion: 1, authority: true, phase, startedAtUnixMs: 0 },
});

const WORDS = {
  'Begin the': 'begin',
  'bring the nodes': 'files',
  'most nodes': 'majority',
  'cut off': 'nobodyCutOff',
  'sign the record': 'record',
  'Renew the clients': 'clients',
  'Replace the old': 'swap',
};

/** The plan in short: each phase with the steps that matter, then the ending. */
function story(keys: Partial<KeyRotationFacts>, { authority = false, finish = false } = {}): string {
  const progress: CertificateRotationProgress = {
    hosts: certificateRecipientsOf([]),
    renewed: new Set(),
    ending: 'renewed',
  };
  const order = { clusterId: cluster.clusterId, authority, wanted: { authority, finish }, progress };
  const plan = certificateRotationRound.plan(order, { cluster, keys: { ...healthy, ...keys } });
  const words = plan.steps.flatMap(({ title }) =>
    title.startsWith('Enter the phase')
      ? `${title.split(' ').at(-1)}:`
      : (Object.entries(WORDS).find(([part]) => title.includes(part))?.[1] ?? []),
  );
  void plan.outcome({} as ClusterStepContext);
  return `${words.join(' ')} => ${progress.ending}`;
}

const TRUST_BOTH = 'trustBoth: files majority handOut: clients';
const FORGET_OLD = 'forgetOld: nobodyCutOff record files majority settle: swap clients => replaced';
const AFTER_PAUSE = `renew: nobodyCutOff record files majority ${FORGET_OLD}`;
const RENEWAL = 'begin renew: files settle: swap clients => renewed';

it('a certificate renewal installs the files without needing a majority of the hosts', () => {
  expect(story({})).toBe(RENEWAL);
});

it('a CA replacement that runs straight through needs a majority of the hosts in each phase, and cuts off no working node', () => {
  expect(story({}, { authority: true, finish: true })).toBe(`begin ${TRUST_BOTH} ${AFTER_PAUSE}`);
});

it("a CA replacement, also a resumed one, pauses once the clients' new certificate files are ready, unless told to finish", () => {
  expect(story({}, { authority: true })).toBe(`begin ${TRUST_BOTH} => paused`);
  expect(story(begunIn('trustBoth'))).toBe(`${TRUST_BOTH} => paused`);
  expect(story(begunIn('trustBoth'), { finish: true })).toBe(`${TRUST_BOTH} ${AFTER_PAUSE}`);
});

it('a paused CA replacement continues only when told to finish; any other certificate rotation delivers the files again and leaves it paused', () => {
  expect(story(begunIn('handOut'), { finish: true })).toBe(`handOut: clients ${AFTER_PAUSE}`);
  for (const order of [{}, { authority: true }])
    expect(story(begunIn('handOut'), order)).toBe('handOut: files clients => paused');
  expect(story({ ...begunIn('handOut'), isExpired: true })).toBe('handOut: files clients => paused');
});

it('the interrupted final part of a CA replacement resumes in the phase that it had reached', () => {
  expect(story(begunIn('renew'), { finish: true })).toBe(AFTER_PAUSE);
  expect(story(begunIn('forgetOld'), { finish: true })).toBe(FORGET_OLD);
  expect(story(begunIn('settle'))).toBe('settle: swap clients => replaced');
});

it('a CA replacement first renews expired certificates, so that clients work again', () => {
  expect(story({ isExpired: true }, { authority: true })).toBe(RENEWAL);
});

it('an expired CA is replaced without needing a majority of the hosts, and without pausing for clients to switch', () => {
  expect(story({ validAuthority: null, isExpired: true }, { authority: true })).toBe(
    'begin trustBoth: files handOut: clients renew: record files forgetOld: record files settle: swap clients => replaced',
  );
});

it("a CA replacement needs a majority of the hosts before it pauses for clients to switch, even if the nodes' certificates have expired", () => {
  expect(story({ ...begunIn('trustBoth'), isExpired: true })).toBe(`${TRUST_BOTH} => paused`);
});

it('a CA whose key is lost stays trusted until the replacement is finished', () => {
  expect(story({ former: 'shown' })).toBe('files majority clients => keptFormer');
  expect(story({ former: 'shown' }, { finish: true })).toBe(`begin trustBoth: files handOut: clients ${AFTER_PAUSE}`);
});

it('an interrupted certificate renewal starts again from the beginning', () => {
  expect(story({ rotation: { formatVersion: 1, authority: false, phase: 'settle', startedAtUnixMs: 0 } })).toBe(
    RENEWAL,
  );
});

it('an error during the replacement of a CA whose key is lost advises continuing that replacement', async () => {
  const progress: CertificateRotationProgress = {
    hosts: certificateRecipientsOf([]),
    renewed: new Set(),
    ending: 'renewed',
  };
  const wanted = { authority: false, finish: false };
  const order = { clusterId: cluster.clusterId, authority: true, wanted, progress };
  const { steps } = certificateRotationRound.plan(order, { cluster, keys: { ...healthy, former: 'shown' } });
  const work = { cluster, run: { signal: new AbortController().signal } } as ClusterStepContext;
  await expect(steps.find(({ title }) => title.includes('most nodes'))?.run(work)).rejects.toMatchObject({
    failure: { remedies: [{ kind: 'continueAuthority' }] },
  });
});
