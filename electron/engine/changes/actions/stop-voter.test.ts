/** What a planned stop does when the cluster is no longer as its preview showed it. */
import { expect, it } from 'vitest';
import {
  NODE_STOP_LOCK_TTL_MS,
  type MaintenanceLockResult,
} from '../../../../cluster-node/shared/contract/services/maintenance.ts';
import type { Action } from '../../../contract/changes/actions.ts';
import type { Consent } from '../../../contract/changes/consent.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { type Example, NOW, nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { refuseOutdatedConsent } from '../runner/consent.ts';
import { stopVoter } from '../runner/stop-voter.ts';
import { down, ScriptedCluster } from './cluster-under-test.ts';
import { consentToCheck, actionConsequenceOf } from './consequence.ts';

const clusterId = 'c-00000001';
const nodeId = nodeIdOf(2);
const whole = { voters: 3 };
const withoutThird = (voters: number) => ({ voters, change: { 3: down('stopped') } });
const granted: MaintenanceLockResult = { kind: 'done', isChanged: true, turnId: 't' };
const preview = (example: Example, action: Action = { kind: 'nodeStop', clusterId, nodeId }) =>
  actionConsequenceOf(observedExample(example), action);

/** Stops node-2. Returns what happened, or the failure if it was not stopped. */
async function stop(cluster: ScriptedCluster, consent: Consent): Promise<string> {
  const planned = { nodeId, verb: 'stop', consent, signal: new AbortController().signal } as const;
  try {
    await stopVoter(cluster, planned, async () => cluster.happened.push('stops'));
    return cluster.happened.filter((what, at, all) => at >= all.lastIndexOf('takeTurn') && what !== 'waits').join();
  } catch (error) {
    if (cluster.happened.includes('stops')) throw error;
    const { kind, message } = failureOf(error);
    return `${kind}: ${message}`;
  }
}

it("stopping a voter takes the cluster's maintenance lock and runs without waiting, if nothing has changed since its preview", async () => {
  const cluster = new ScriptedCluster(whole);
  await stop(cluster, preview(whole).consent);
  expect(cluster.happened).toEqual(['takeTurn', 'stops', 'releaseTurn']);
});

it('a refused stop of a voter says which other node has stopped serving, and whether writes would stop', async () => {
  expect(await stop(new ScriptedCluster(withoutThird(3)), preview(whole).consent)).toMatch(
    /^consentOutdated: .* node-3 no longer serves clients. Writes would stop.* node-2 was not stopped/,
  );
  expect(await stop(new ScriptedCluster(withoutThird(5)), preview({ voters: 5 }).consent)).toMatch(
    /^consentOutdated: .* node-3 no longer serves clients. node-2 was not stopped/,
  );
});

it.for([3, 5])('stopping one of %i voters waits for another node that is restarting', async (voters) => {
  const cluster = new ScriptedCluster({ voters, change: { 3: down('restarting') } });
  cluster.next = { voters };
  expect(await stop(cluster, preview({ voters }).consent)).toBe('takeTurn,stops,releaseTurn');
});

it('stopping a voter does not wait for another node that is in the stopped state', async () => {
  const cluster = new ScriptedCluster({ voters: 5, change: { 3: down('stopped'), 4: down('restarting') } });
  expect(await stop(cluster, preview({ voters: 5 }).consent)).toMatch(/^consentOutdated/);
  expect(cluster.happened).toEqual([]);
});

it.for([withoutThird(3), { voters: 2 }])(
  'stopping a voter that the quorum needs goes ahead if the confirmed preview showed that outage: %j',
  async (example) => {
    expect(await stop(new ScriptedCluster(example), preview(example).consent)).toBe('stops');
  },
);

it("an operator's acceptance of an outage from stopping a node is void once the membership has changed or the cluster was restored", async () => {
  const { consent } = preview({ voters: 2 });
  expect(await stop(new ScriptedCluster(whole), consent)).toMatch(/^consentOutdated: .*members of orders have changed/);
  expect(await stop(new ScriptedCluster({ voters: 2 }), { ...consent, generation: 2 })).toMatch(
    /restored or recovered/,
  );
});

it('stopping a voter is refused if the nodes answer that it would cost the quorum, although their last status reports suggest otherwise', async () => {
  const cluster = new ScriptedCluster(whole);
  cluster.answer = () => ({ kind: 'wouldLoseQuorum', reason: 'node-3 does not respond.', isIdle: false });
  expect(await stop(cluster, preview(whole).consent)).toMatch(/^wouldLoseQuorum: .*node-3 does not respond/);
});

it('stopping a voter waits for the maintenance lock of a killed console to expire, and fails as busy if its holder keeps the lock', async () => {
  const [left, taken] = [new ScriptedCluster(whole), new ScriptedCluster(whole)];
  taken.answer = () => ({ kind: 'held', reason: 'node-3 is being stopped.' });
  left.answer = () => (left.nowUnixMs < NOW + NODE_STOP_LOCK_TTL_MS ? taken.answer() : granted);
  expect(await stop(left, preview(whole).consent)).toBe('takeTurn,stops,releaseTurn');
  expect(await stop(taken, preview(whole).consent)).toMatch(/^busy/);
});

it("stopping a voter repeats its safety check if the operator's console was suspended while it took the maintenance lock", async () => {
  const cluster = new ScriptedCluster(whole);
  cluster.answer = () => {
    cluster.nowUnixMs += NODE_STOP_LOCK_TTL_MS;
    cluster.example = withoutThird(3);
    return granted;
  };
  expect(await stop(cluster, preview(whole).consent)).toMatch(/^consentOutdated/);
});

it('stopping a voter fails if each grant of the time-limited maintenance lock arrives with half of its time already over', async () => {
  const cluster = new ScriptedCluster(whole);
  cluster.answer = () => {
    cluster.nowUnixMs += NODE_STOP_LOCK_TTL_MS;
    return granted;
  };
  expect(await stop(cluster, preview(whole).consent)).toMatch(/responses are too slow/);
});

it('stopping a voter is refused if the quorum would then depend on a host in maintenance, unless the preview warned of that', async () => {
  const maintenance = { turnId: 'm', nodeId: nodeIdOf(3), remainingMs: 600_000 };
  const beside = (voters: number, shown: Example) => {
    const cluster = new ScriptedCluster({ voters });
    cluster.answer = () => ({ kind: 'held', reason: '', inMaintenance: maintenance.nodeId });
    return stop(cluster, preview(shown).consent);
  };
  expect(await beside(3, whole)).toMatch(/^wouldLoseQuorum: .*host-3 is in maintenance/);
  expect(await beside(3, { voters: 3, change: { 1: { sample: { maintenance } } } })).toBe('takeTurn,stops');
  expect(await beside(5, { voters: 5 })).toBe('takeTurn,stops');
});

it('stopping a node does not take its own host out of maintenance', async () => {
  const cluster = new ScriptedCluster(whole);
  cluster.answer = () => ({ ...granted, isChanged: false });
  expect(await stop(cluster, preview(whole).consent)).toBe('takeTurn,stops');
});

it('if another node has failed since the preview, an injected pause that would now stop writes is refused, but a node start is not', () => {
  const now = withoutThird(3);
  const accept = (action: Action) => () =>
    refuseOutdatedConsent(
      preview(whole, action).consent,
      clusterStatusOf(observedExample(now)),
      consentToCheck(preview(now, action)),
    );
  expect(accept({ kind: 'pause', clusterId, nodeId, ttlMs: 5000 })).toThrow('Writes would stop');
  expect(accept({ kind: 'nodeStart', clusterId, nodeId })).not.toThrow();
});
