import { expect, it } from 'vitest';
import { type Change, observedExample } from './observed-under-test.ts';
import { clusterView } from './views.ts';

function viewWith(change: Record<number, Change>) {
  const observed = observedExample({ voters: 3, change });
  return clusterView({ ...observed, cluster: { ...observed.cluster, place: 'home' } });
}
const [logout, reboot] = [{ service: { endsAt: 'logout' } }, { service: { endsAt: 'reboot' } }] as const;

it('names the nodes that a logout or a reboot would leave down, and keeps the health', () => {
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

it('says nothing of nodes that last', () => {
  expect(viewWith({}).cautions).toBeUndefined();
});
