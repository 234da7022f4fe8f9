import { expect, it } from 'vitest';
import type { ClusterSettings } from '../../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { settingRisks, settingRefusals } from './new-settings.ts';

const changed = (before: ClusterSettings, settings: ClusterSettings, electionTimeoutMs = 1000) => ({
  electionTimeoutMs,
  settings,
  lastApplied: { heartbeatMs: 20, electionTimeoutMs: 1000, settings: before },
});
const statusWith = (sample: object) =>
  clusterStatusOf(observedExample({ voters: 3, change: { 1: { sample }, 2: { sample }, 3: { sample } } }));

it.each([
  ['below the data', 64, 8, 1],
  ['that holds the data', 64, 10, 0],
  ['that is reached already', 8, 8, 0],
])('a storage quota %s is refused only if it newly stops puts', (_, quotaBytes, wanted, refusals) => {
  const status = statusWith({ store: { bytes: 10, quotaBytes } });
  expect(settingRefusals(status, changed({}, { quotaBytes: wanted }))).toHaveLength(refusals);
});

it.each([
  [99, 1],
  [100, 0],
])('a connection limit of %i with 100 open connections has %i refusals', (maxConnections, refusals) => {
  const status = statusWith({ clients: { connections: 100, top: [] } });
  expect(settingRefusals(status, changed({}, { maxConnections }))).toHaveLength(refusals);
});

it.each([
  [150, 1],
  [161, 0],
])('an election timeout of %i ms with a quorum round trip of 80 ms has %i refusals', (timeoutMs, refusals) => {
  const status = statusWith({ peers: [{ roundTripMs: 80 }, { roundTripMs: 300 }] });
  expect(settingRefusals(status, changed({}, {}, timeoutMs))).toHaveLength(refusals);
});

it.each<[ClusterSettings, ClusterSettings]>([
  [{}, { autoCompaction: { mode: 'revision', revisions: 5 } }],
  [{ autoCompaction: { mode: 'revision', revisions: 6 } }, { autoCompaction: { mode: 'revision', revisions: 5 } }],
  [{}, { quotaBytes: 1 << 30 }],
  [{ watchProgressMs: 5000 }, {}],
  [{ listenMetrics: { port: 2381 } }, {}],
  [{ maxTxnOps: 500 }, {}],
  [{}, { maxRequestBytes: 65_536 }],
  [{}, { maxConnections: 64 }],
  [{ backupEveryMs: 60_000 }, {}],
])('changing cluster settings from %j to %j is flagged as risky, but not back', (more, less) => {
  const routes = [changed(more, less), changed(less, more), changed(more, more)];
  expect(routes.map((route) => settingRisks(route).length)).toEqual([1, 0, 0]);
});

it('turning off the cluster setting recordChanges is flagged as risky, and turning it on is not', () => {
  const routes = [changed({}, { recordChanges: true }), changed({ recordChanges: true }, {})];
  expect(routes.map((route) => settingRisks(route).length)).toEqual([0, 1]);
});
