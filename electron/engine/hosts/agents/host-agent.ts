/** A host has one agent for the nodes of all its clusters. */
import { compareReleases } from '../../../contract/changes/downgrade.ts';
import { isUnsupportedRelease } from '../../migrations/minimum-release.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { type AgentPool, agentTarget } from './agents.ts';

type Store = Pick<FleetStore, 'getHost' | 'getCluster' | 'listMembersOnHost'>;

/**
 * Attaches the agent of the newest release on the host, which also supports the other nodes. A cluster with an unfinished
 * change comes last, because its release may not be uploaded yet. A cluster that needs an upgrade has no agent.
 */
export function attachHostAgent(
  { store, agents }: { store: Store; agents: Pick<AgentPool, 'attach'> },
  hostId: string,
): void {
  const isInstalled = ({ lifecycle }: StoredCluster) => Number(lifecycle === 'provisioned');
  const newest = store
    .listMembersOnHost(hostId)
    .flatMap(({ clusterId }) => store.getCluster(clusterId) ?? [])
    .filter(({ releaseVersion }) => !isUnsupportedRelease(releaseVersion))
    .toSorted((a, b) => isInstalled(a) - isInstalled(b) || compareReleases(a.releaseVersion, b.releaseVersion))
    .at(-1);
  const host = store.getHost(hostId);
  if (newest && host) agents.attach(agentTarget(host, newest));
}
