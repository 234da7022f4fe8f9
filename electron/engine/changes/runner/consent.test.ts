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
])("an operator's approval of an operation lapses when a cluster member is %s", (_, shown) => {
  const given = { ...now, members: shown.map(nodeIdOf) };
  expect(changesSinceConsent(given, now, status)).toEqual([expect.stringContaining('members of orders have changed')]);
});

it("an operator's approval of an operation stays valid while the cluster has the same members and was not restored or recovered", () => {
  const given = { ...now, generation: 1, members: [3, 2, 1].map(nodeIdOf) };
  expect(changesSinceConsent(given, now, status)).toEqual([]);
});

it("an operator's approval that accepts an outage stays valid whichever nodes stop serving afterwards", () => {
  expect(changesSinceConsent({ ...now, outage: true }, { ...now, outage: true, serving: [] }, status)).toEqual([]);
});
