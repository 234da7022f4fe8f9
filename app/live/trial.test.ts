import { afterEach, expect, it, vi } from 'vitest';
import { isTrialClusterAwaited, trialClusterStore, watchTrialCluster } from './trial.ts';

const { goToRoute, shown } = vi.hoisted(() => ({
  goToRoute: vi.fn<(route: unknown) => void>(),
  shown: { fleet: {}, listeners: new Set<() => void>() },
}));
vi.mock('../route/router.ts', () => ({ goToRoute }));
vi.mock('../state/calls.ts', () => ({ engineCalls: { console: { about: { call: () => Promise.resolve({}) } } } }));
vi.mock('./follow.ts', () => ({ followStream: () => () => undefined }));
vi.mock('./fleet.ts', () => ({
  fleetStore: {
    get: () => shown.fleet,
    subscribe: (listener: () => void) => {
      shown.listeners.add(listener);
      return () => shown.listeners.delete(listener);
    },
  },
}));
vi.stubGlobal('location', { hash: '#/fleet' });
vi.stubGlobal('document', { hidden: true, querySelector: () => null });
watchTrialCluster();

function show(lifecycle: string, state: string, origin = 'lab'): void {
  shown.fleet = { clusters: [{ clusterId: 'c-1', origin, lifecycle }], operations: [{ clusterId: 'c-1', state }] };
  for (const listener of shown.listeners) listener();
}

afterEach(() => {
  trialClusterStore.set(null);
  isTrialClusterAwaited.set(false);
  goToRoute.mockClear();
});

it('the console opens the demo cluster that the user asked for once it is ready, even if its setup failed and was resumed', () => {
  isTrialClusterAwaited.set(true);
  show('provisioning', 'running');
  show('incomplete', 'failed');
  show('provisioned', 'running');
  expect(trialClusterStore.get()).toBeNull();
  show('provisioned', 'succeeded');
  show('provisioned', 'succeeded');
  expect(trialClusterStore.get()).toEqual({ clusterId: 'c-1', isLoaded: true });
  expect(goToRoute.mock.calls).toEqual([[{ screen: 'cluster', clusterId: 'c-1', tab: 'overview' }]]);
});

it('the console generates no demo traffic on a cluster that the user did not request as a demo', () => {
  show('provisioned', 'succeeded');
  isTrialClusterAwaited.set(true);
  show('provisioned', 'succeeded', 'operator');
  expect(trialClusterStore.get()).toBeNull();
});
