import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../monitoring/status/observed-under-test.ts';
import { unfinishedWorkOf } from '../../monitoring/status/unfinished.ts';
import type { ClusterTlsKeysState } from '../../state/certificates/pure/keys-state.ts';
import { remediesOf } from '../../state/failures/pure/advice.ts';
import { refuseOutdatedConsent } from '../runner/consent.ts';
import { abandonChangeAction } from './abandon.ts';
import { consentToCheck, actionConsequenceOf } from './consequence.ts';

function judged(
  given: Pick<ClusterTlsKeysState, 'replacement' | 'ifAbandoned'>,
  lifecycle: 'provisioned' | 'incomplete',
) {
  const example = observedExample({ voters: 3 });
  const keys: ClusterTlsKeysState = { authorityKey: 'copied', leftOut: [], ...given };
  const status = clusterStatusOf({ ...example, cluster: { ...example.cluster, lifecycle }, keys });
  const { refusals, warnings } = abandonChangeAction.consequence(status, {
    kind: 'abandon',
    clusterId: example.cluster.clusterId,
  });
  const { remedies = [] } = remediesOf(refusals);
  return { offers: abandonChangeAction.offers(status).length, instead: remedies.map(({ kind }) => kind), warnings };
}

const paused = { replacement: 'paused', ifAbandoned: 'oldAuthority' } as const;

it('abandoning a paused CA replacement warns that clients with certificates of the new CA are locked out', () => {
  const warnings = [{ kind: 'lockout', text: expect.stringContaining('files from the abandoned CA are refused') }];
  expect(judged(paused, 'provisioned')).toEqual({ offers: 1, instead: [], warnings });
});

it('abandoning a CA replacement is refused without the old CA key, with the advice to finish it', () => {
  expect(judged({ replacement: 'keepsFormer' }, 'provisioned')).toMatchObject({
    offers: 0,
    instead: ['finishAuthority'],
    warnings: [],
  });
});

it('if a cluster has both an unfinished change and a paused CA replacement, `cluster abandon` leaves the CA replacement alone', () => {
  const warnings = [expect.stringContaining('certificate replacement is not affected')];
  expect(judged(paused, 'incomplete')).toEqual({ offers: 1, instead: [], warnings });
});

it('the preview of abandoning an interrupted restore predicts that the nodes stopped by the restore will run again', () => {
  const stopped = { sample: false, service: { state: 'stopped' } } as const;
  const example = observedExample({ voters: 3, change: { 1: stopped, 2: stopped, 3: stopped } });
  const order = {
    command: { kind: 'undoRestore', generation: 1, revisionBump: 1 },
    generation: { number: 2, startedAtUnixMs: 1, nextMemberSlot: 4 },
    fenced: example.members.map(({ nodeId, memberSlot }) => ({ nodeId, didRun: memberSlot < 3 })),
  } as const;
  const status = clusterStatusOf({ ...example, cluster: { ...example.cluster, lifecycle: 'incomplete', order } });
  const { refusals, after } = abandonChangeAction.consequence(status, {
    kind: 'abandon',
    clusterId: example.cluster.clusterId,
  });
  expect([refusals, after.alive]).toEqual([[], [1, 2]]);
});

it('a confirmation to abandon an unfinished cluster change is refused if the command would now abandon a CA replacement instead', () => {
  const example = observedExample({ voters: 3 });
  const keys: ClusterTlsKeysState = { authorityKey: 'copied', leftOut: [], ...paused };
  const action = { kind: 'abandon', clusterId: example.cluster.clusterId } as const;
  const shownIn = (lifecycle: 'provisioned' | 'incomplete') =>
    actionConsequenceOf({ ...example, cluster: { ...example.cluster, lifecycle }, keys }, action);
  const run = (lifecycle: 'provisioned' | 'incomplete') => () =>
    refuseOutdatedConsent(shownIn('incomplete').consent, clusterStatusOf(example), consentToCheck(shownIn(lifecycle)));
  expect(run('incomplete')).not.toThrow();
  expect(run('provisioned')).toThrow('Another change would be abandoned.');
});

it('abandoning an unfinished undo of a restore warns that writes stop if the nodes already run with its result', () => {
  const begun = { sample: { generation: 2 } };
  const example = observedExample({ voters: 3, change: { 1: begun, 2: begun, 3: begun } });
  const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 4 };
  const order = { command: { kind: 'undoRestore', generation: 1, revisionBump: 1 }, generation, fenced: [] } as const;
  const beginnings = [{ generation: 2, kind: 'undoRestore', beganAtUnixMs: 1, hasServed: false }] as const;
  const cluster = { ...example.cluster, lifecycle: 'incomplete', generation, order, beginnings } as const;
  const shown = actionConsequenceOf({ ...example, cluster }, { kind: 'abandon', clusterId: cluster.clusterId });
  expect(shown).toMatchObject({ refusals: [], after: { writable: true }, consent: { outage: true } });
  expect(shown.expectedUnavailabilityMs).toBeGreaterThan(0);
});

it('the cluster status suggests abandoning a CA replacement only if `cluster abandon` would really revert that replacement', () => {
  const example = observedExample({ voters: 3 });
  const keys: ClusterTlsKeysState = { authorityKey: 'copied', leftOut: [], ...paused };
  const advised = (cluster: object) => {
    const status = clusterStatusOf({ ...example, cluster: { ...example.cluster, ...cluster }, keys });
    return remediesOf([unfinishedWorkOf(status).find(({ kind }) => kind === 'certificates')?.advice]).remedies?.map(
      ({ kind }) => kind,
    );
  };
  expect(advised({})).toEqual(['finishAuthority', 'abandonChange']);
  expect(advised({ lifecycle: 'incomplete' })).toEqual(['finishAuthority']);
});

it('the preview of abandoning an unfinished cluster change names the not yet applied settings that will be discarded', () => {
  const example = observedExample({ voters: 3 });
  const lastApplied = { ...example.cluster, settings: {} };
  const cluster = { ...example.cluster, electionTimeoutMs: 777, lastApplied };
  const { warnings } = actionConsequenceOf({ ...example, cluster }, { kind: 'abandon', clusterId: cluster.clusterId });
  expect(warnings).toEqual([expect.stringMatching(/Discarded: .*777/)]);
});
