import { expect, it } from 'vitest';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { cluster } from './nodes-under-test.ts';
import { outageUpgradeSteps } from './outage-upgrade.ts';
import type { Rollout } from './rollout.ts';

it('an upgrade that stops all nodes at once says on failure that they may stay stopped, if it has begun to stop them', async () => {
  const { stop, explain } = outageUpgradeSteps(cluster);
  const error = new FailureError({ kind: 'unreachable', message: 'connection refused', nextStep: 'Check the port.' });
  expect(explain(error)).toBe(error);
  await stop.run({ hosts: [] } as unknown as Rollout);
  expect(failureOf(explain(error))).toMatchObject({
    kind: 'unreachable',
    nextStep: `Check the port.\nThe nodes of ${cluster.name} may stay stopped until you run the upgrade again.`,
    remedies: [{ kind: 'upgradeCluster', cluster: cluster.name }],
  });
});
