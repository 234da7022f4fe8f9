import { expect, it } from 'vitest';
import { type Change, observedExample } from './observed-under-test.ts';
import { clusterView } from './views.ts';

function viewWith(change: Record<number, Change>) {
  const observed = observedExample({ voters: 3, change });
  return clusterView({ ...observed, cluster: { ...observed.cluster, place: 'home' } });
}
const [logout, reboot] = [{ service: { endsAt: 'logout' } }, { service: { endsAt: 'reboot' } }] as const;

it('the cluster status cautions about nodes that would stay down after a logout or a reboot on their host, while the health stays ok', () => {
  const { cautions, health } = viewWith({ 1: reboot, 2: logout, 3: reboot });
  expect(cautions).toMatchObject([
    {
      kind: 'endsAtLogout',
      cause: expect.stringMatching(/^node-2 on \S+ stops when/),
      remedies: [{ kind: 'applyPlan' }],
    },
    { kind: 'downAfterReboot', cause: expect.stringMatching(/^node-1 and node-3 on .* stay down after a reboot/) },
  ]);
  expect(health.level).toBe('ok');
});

it('the cluster status shows no cautions if all nodes survive a logout and a reboot on their hosts', () => {
  expect(viewWith({}).cautions).toBeUndefined();
});
