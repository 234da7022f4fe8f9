import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { changesSinceConsent, currentConsent } from './consent.ts';

const status = clusterStatusOf(observedExample({ voters: 3 }));
const now = currentConsent(status);

it.each([
  ['replaced', [1, 2, 4]],
  ['removed', [1, 2, 3, 4]],
  ['added', [1, 2]],
])('a consent is outdated when a member is %s', (_, shown) => {
  const given = { ...now, members: shown.map(nodeIdOf) };
  expect(changesSinceConsent(given, now, status)).toEqual([expect.stringContaining('members of orders have changed')]);
});

it('a consent holds for the same members in the same generation', () => {
  const given = { ...now, generation: 1, members: [3, 2, 1].map(nodeIdOf) };
  expect(changesSinceConsent(given, now, status)).toEqual([]);
});

it('an accepted outage covers the loss of any node', () => {
  expect(changesSinceConsent({ ...now, outage: true }, { ...now, outage: true, serving: [] }, status)).toEqual([]);
});
