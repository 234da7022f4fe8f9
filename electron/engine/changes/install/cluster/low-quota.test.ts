import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../../monitoring/status/observed-example.ts';
import { quotaRefusals } from './low-quota.ts';

it.each([
  ['below the data', 64, 8, 1],
  ['that holds the data', 64, 10, 0],
  ['that is reached already', 8, 8, 0],
])('judges a quota %s', (_, quotaBytes, wanted, refusals) => {
  const change = { 2: { sample: { store: { bytes: 10, quotaBytes } } } };
  expect(quotaRefusals(clusterStatusOf(observedExample({ voters: 3, change })), wanted)).toHaveLength(refusals);
});
