/** A light load for a trial cluster, so that its screens have something to show: about 20 writes and 20 reads a second. */
import { setTimeout as sleep } from 'node:timers/promises';
import { TRIAL_KEY_PREFIX } from '../../../../../cluster-node/shared/contract/clients/key-selection.ts';
import { EtcdClient } from '../../../hosts/etcd/client.ts';
import type { ClientRoutes } from '../../../hosts/registry/client-routes.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import type { FleetStore } from '../../../state/store/store.ts';

const CLIENTS = 3;
const KEYS_PER_CLIENT = 8;
const PAUSE_MS = 140;
const TIMEOUTS = { callMs: 1500, connectMs: 1000 };

export interface TrialLoadDeps {
  readonly store: Pick<FleetStore, 'cluster' | 'getCluster' | 'listMembers'>;
  readonly routes: Pick<ClientRoutes, 'toPorts'>;
}

/** Throws FailureError `notFound`, and `noLab` for a cluster on the operator's own hosts. */
export async function* generateTrialLoad(
  deps: TrialLoadDeps,
  clusterId: string,
  signal?: AbortSignal,
): AsyncGenerator<null, void, void> {
  const { name, origin } = deps.store.cluster(clusterId);
  if (origin !== 'lab')
    throw new FailureError({
      kind: 'noLab',
      message: `${name} is not a trial cluster, so synthetic load is not available for it.`,
      nextStep: 'Run a drill, which has its own clients.',
    });
  yield null;
  await Promise.all(Array.from({ length: CLIENTS }, (_, client) => work(deps, { clusterId, client, signal })));
}

/** Like a real client, it stays with one node until a call fails, and then takes the next. */
async function work(
  { store, routes }: TrialLoadDeps,
  { clusterId, client, signal }: { clusterId: string; client: number; signal: AbortSignal | undefined },
): Promise<void> {
  const isWanted = () => !signal?.aborted && (store.getCluster(clusterId)?.lifecycle ?? 'destroying') !== 'destroying';
  for (let attempt = client, count = 0; isWanted(); attempt++) {
    const all = await routes.toPorts(store.cluster(clusterId), store.listMembers(clusterId));
    const route = all[attempt % all.length];
    if (route === undefined) return;
    const etcd = new EtcdClient(route, TIMEOUTS);
    try {
      while (isWanted()) {
        const key = `${TRIAL_KEY_PREFIX}client-${client + 1}/key-${(count++ % KEYS_PER_CLIENT) + 1}`;
        await etcd.put(key, JSON.stringify({ count }));
        await etcd.get(key);
        await sleep(PAUSE_MS);
      }
    } catch {
      // The nodes count failed calls, and the console shows them.
      await sleep(PAUSE_MS);
    } finally {
      etcd.close();
    }
  }
}
