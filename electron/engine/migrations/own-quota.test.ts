import { expect, it } from 'vitest';
import { clusterStatusOf } from '../monitoring/status/cluster-status.ts';
import { observedExample } from '../monitoring/status/observed-under-test.ts';
import { sharedQuotaRisks } from './own-quota.ts';

/** The limit of node-2 is not the cluster's setting. */
function risksOf(version: string, bytes: number) {
  const change = { 2: { sample: { version, store: { bytes, quotaBytes: 8 << 20 } } } };
  return sharedQuotaRisks(clusterStatusOf(observedExample({ voters: 3, change })));
}

it('warns of a node of 0.7.0 that is above its own limit', () => {
  expect(risksOf('0.7.0-1f3a5c7e9b2d', 9 << 20)).toEqual([{ kind: 'outage', text: expect.stringContaining('node-2') }]);
  expect(risksOf('0.7.0-1f3a5c7e9b2d', 7 << 20)).toEqual([]);
});

it('does not warn of a later node that still has the previous quota', () => {
  expect(risksOf('0.8.0-1f3a5c7e9b2d', 9 << 20)).toEqual([]);
});
