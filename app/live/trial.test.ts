import { afterEach, expect, it, vi } from 'vitest';
import { isTrialAwaited, trialStore, watchTrial } from './trial.ts';

const { goTo, shown } = vi.hoisted(() => ({
  goTo: vi.fn<(route: unknown) => void>(),
  shown: { fleet: {}, listeners: new Set<() => void>() },
}));
vi.mock('../route/router.ts', () => ({ goTo }));
vi.mock('../state/calls.ts', () => ({ calls: { console: { about: { call: () => Promise.resolve({}) } } } }));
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
watchTrial();

function show(lifecycle: string, state: string, origin = 'lab'): void {
  shown.fleet = { clusters: [{ clusterId: 'c-1', origin, lifecycle }], operations: [{ clusterId: 'c-1', state }] };
  for (const listener of shown.listeners) listener();
}

afterEach(() => {
  trialStore.set(null);
  isTrialAwaited.set(false);
  goTo.mockClear();
});

it('opens the trial once, also if its setup failed and was continued', () => {
  isTrialAwaited.set(true);
  show('provisioning', 'running');
  show('incomplete', 'failed');
  show('provisioned', 'running');
  expect(trialStore.get()).toBeNull();
  show('provisioned', 'succeeded');
  show('provisioned', 'succeeded');
  expect(trialStore.get()).toEqual({ clusterId: 'c-1', isLoaded: true });
  expect(goTo.mock.calls).toEqual([[{ screen: 'cluster', clusterId: 'c-1', tab: 'overview' }]]);
});

it('puts no load on a cluster that was not asked for as a trial', () => {
  show('provisioned', 'succeeded');
  isTrialAwaited.set(true);
  show('provisioned', 'succeeded', 'operator');
  expect(trialStore.get()).toBeNull();
});
