/**
 * Which clusters accept no writes, or may accept none, and since when. An interruption that an election ends within
 * `LASTS_MS` is no outage.
 */
import { CONSOLE_SLOT } from '../../cluster-node/contract/client-service.ts';
import type { FleetSnapshot } from '../../electron/contract/fleet.ts';
import type { ClusterView } from '../../electron/contract/model.ts';
import { useAtNow } from '../state/clock.ts';
import { useEngineReached } from '../state/connection.ts';
import { createStore, useStore } from '../state/store.ts';
import { fleet } from './fleet.ts';

export interface Outage {
  readonly sinceUnixMs: number;
  /** false: the outage was there before this window was opened, so its beginning is unknown. */
  readonly isWitnessed: boolean;
}

/** Keys are cluster ids. null: no outage. */
type Outages = ReadonlyMap<string, Outage | null>;

const outages = createStore<Outages>(new Map());

/** Keeps `outages` current. Called once. */
export function watchOutages(): void {
  fleet.subscribe(() => {
    const snapshot = fleet.get();
    if (snapshot !== null) outages.set(outagesAfter(outages.get(), snapshot));
  });
}

const LASTS_MS = 1_500;

/** null: the cluster accepts writes, or the engine does not answer. */
export function useOutage({ clusterId }: ClusterView): Outage | null {
  const reached = useEngineReached();
  const outage = useStore(outages, (value) => value.get(clusterId) ?? null);
  const isLasting = useAtNow((now) => outage !== null && now - outage.sinceUnixMs >= LASTS_MS);
  return reached && isLasting ? outage : null;
}

/** Returns `before` itself if nothing has changed. */
export function outagesAfter(
  before: Outages,
  { clusters, hosts, atUnixMs }: Pick<FleetSnapshot, 'clusters' | 'hosts' | 'atUnixMs'>,
): Outages {
  const after = new Map(
    clusters.map((cluster) => {
      const known = before.get(cluster.clusterId);
      if (!isOut(cluster, hosts)) return [cluster.clusterId, null];
      return [cluster.clusterId, known ?? { sinceUnixMs: atUnixMs, isWitnessed: known === null }];
    }),
  );
  const isSame =
    after.size === before.size && [...after].every(([clusterId, outage]) => before.get(clusterId) === outage);
  return isSame ? before : after;
}

function isOut({ lifecycle, health, nodes, clients }: ClusterView, hosts: FleetSnapshot['hosts']): boolean {
  // Clusters that are being created or removed need not accept writes.
  if (lifecycle !== 'provisioned' && lifecycle !== 'incomplete') return false;
  if (health.level !== 'unknown') return health.level === 'bad';
  // The hosts do not report, but a quorum answers this console's reads.
  if (clients?.paths.some(({ from, state }) => from === CONSOLE_SLOT && state === 'ok')) return false;
  // Just after its start, the engine has not reached any node yet. That is no outage.
  return nodes.some(
    ({ observedAtUnixMs, hostId }) =>
      observedAtUnixMs !== null || hosts.find((host) => host.hostId === hostId)?.reachability.state === 'unreachable',
  );
}
