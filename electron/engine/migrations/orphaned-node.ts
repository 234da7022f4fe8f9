/** Converts the entries that remember a node on a forgotten host. */
import type { StoredCluster } from '../state/store/records.ts';

/**
 * The home folder of the node's host. Earlier releases stored none, so it is unknown (null), except that the home of a
 * lab host is in the lab's folder.
 */
export function homeOfOrphanedNode(
  { home, cluster }: { readonly home?: string | undefined; readonly cluster: Pick<StoredCluster, 'origin'> },
  labFolder: string,
): string | null {
  return home ?? (cluster.origin === 'lab' ? `${labFolder}/` : null);
}
