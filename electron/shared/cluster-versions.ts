/** Which versions of Synod a cluster runs, for the lists of clusters. */
import type { ClusterView } from '../contract/model/model.ts';

interface VersionFacts extends Pick<ClusterView, 'needsUpgrade'> {
  readonly nodes: readonly { readonly sample: { readonly version: string } | null }[];
}

/** Oldest first, and several during an upgrade. null: no node reports its version. */
export function clusterVersionsOf({ nodes, needsUpgrade }: VersionFacts): string[] | null {
  const reported = new Set(nodes.flatMap(({ sample }) => sample?.version ?? []));
  // The nodes of a release that is too old do not report.
  if (reported.size === 0) return needsUpgrade ? [needsUpgrade.release] : null;
  return [...reported].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/** Joins the versions with "and". A node that does not report may run another version. null: unknown. */
export function describeClusterVersions(cluster: VersionFacts): string | null {
  const versions = clusterVersionsOf(cluster)?.join(' and ') ?? null;
  const unknown = cluster.needsUpgrade ? 0 : cluster.nodes.filter(({ sample }) => sample === null).length;
  return versions !== null && unknown > 0 ? `${versions} (${unknown} unknown)` : versions;
}
