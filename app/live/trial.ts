/** The trial cluster that was started from this browser, and its light load. The load runs only while a window asks for it. */
import * as z from 'zod';
import type { Operation } from '../../electron/contract/model/model.ts';
import { parseRoute } from '../route/route.ts';
import { goToRoute } from '../route/router.ts';
import { engineCalls } from '../state/calls.ts';
import { persistedStore } from '../state/preferences.ts';
import { fleetStore } from './fleet.ts';
import { followStream } from './follow.ts';
import { isOperationRunning } from './operations.ts';

export const trialClusterStore = persistedStore(
  'trial',
  z.object({ clusterId: z.string(), isLoaded: z.boolean() }).nullable(),
  null,
);

/** Whether to open the trial cluster once it is ready. Persisted, because the setup may fail and be continued later. */
export const isTrialClusterAwaited = persistedStore('trialAwaited', z.boolean(), false);

function welcomeIfReady(): void {
  if (!isTrialClusterAwaited.get()) return;
  const { clusters = [], operations = [] } = fleetStore.get() ?? {};
  const ready = clusters.find(({ origin, lifecycle }) => origin === 'lab' && lifecycle === 'provisioned');
  if (ready === undefined || operations.some((one) => one.clusterId === ready.clusterId && isOperationRunning(one)))
    return;
  isTrialClusterAwaited.set(false);
  welcome(ready.clusterId);
}

function welcome(clusterId: string): void {
  trialClusterStore.set({ clusterId, isLoaded: true });
  // Somebody who has gone elsewhere or opened a dialog meanwhile is not interrupted.
  const isWaiting = parseRoute(location.hash).screen === 'fleet' && document.querySelector('[role=dialog]') === null;
  if (isWaiting) goToRoute({ screen: 'cluster', clusterId, tab: 'overview' });
}

/** Opens the trial when it is ready, and starts and stops its load. Called once. */
export function watchTrialCluster(): void {
  let load: { clusterId: string; stop: () => void } | null = null;
  const update = () => {
    const clusterId = loadedCluster();
    if (clusterId === load?.clusterId) return;
    load?.stop();
    load = clusterId === undefined ? null : { clusterId, stop: loadOn(clusterId) };
  };
  trialClusterStore.subscribe(update);
  fleetStore.subscribe(update);
  fleetStore.subscribe(welcomeIfReady);
  const release = fleetStore.subscribe(() => {
    release();
    void welcomeToDemo().catch(() => undefined);
  });
}

/** Operations that pause the load: a drill has its own clients, and the others replace the data. */
const WITHOUT_LOAD: ReadonlySet<Operation['kind']> = new Set(['drillRun', 'clusterRestore', 'clusterRecover']);

function loadedCluster(): string | undefined {
  const { clusterId, isLoaded = false } = trialClusterStore.get() ?? {};
  const { clusters = [], operations = [] } = fleetStore.get() ?? {};
  const isPaused = operations.some(
    (one) => one.clusterId === clusterId && isOperationRunning(one) && WITHOUT_LOAD.has(one.kind),
  );
  return isLoaded && !isPaused && clusters.some((one) => one.clusterId === clusterId) ? clusterId : undefined;
}

function loadOn(clusterId: string): () => void {
  return followStream({
    open: (client, signal) => client.lab.load({ clusterId }, { signal }),
    onValue: () => undefined,
    whenItEnds: 'reopen',
  });
}

/** `synod demo` creates the trial before it opens a window. */
async function welcomeToDemo(): Promise<void> {
  const { clusterId } = fleetStore.get()?.clusters.find(({ origin }) => origin === 'lab') ?? {};
  if (clusterId === undefined || clusterId === trialClusterStore.get()?.clusterId) return;
  if ((await engineCalls.console.about.call()).isDemo) welcome(clusterId);
}
