/** The figures of a node's row, in the console and on the command line. */
import type { HostView, NodeView } from '../contract/model/model.ts';

/** How many slots the node is behind its cluster. null: unknown. */
export function lagSlotsOf({ position, condition }: Pick<NodeView, 'position' | 'condition'>): number | null {
  if (position === undefined) return null;
  // The other nodes may have advanced without this node.
  return position.lagSlots === 0 && condition === 'minority' ? null : position.lagSlots;
}

/** Used share of the disk with the nodes' data. Without nodes: of the fullest disk. */
export function dataDiskUsedRatio(sample: HostView['sample']): number | null {
  const disks = sample?.disks ?? [];
  const data = disks.filter((disk) => disk.holdsData);
  const ratios = (data.length > 0 ? data : disks).flatMap((disk) => usedRatio(disk.totalBytes, disk.freeBytes) ?? []);
  return ratios.length === 0 ? null : Math.max(...ratios);
}

export function usedRatio(total: number | null | undefined, free: number | null | undefined): number | null {
  return total == null || free == null || total === 0 ? null : 1 - free / total;
}

/** The lowest quota of a cluster's voters, and the node whose memory sets it. undefined: no voter reports one. */
export function clusterQuotaOf(nodes: readonly NodeView[]) {
  const quotas = nodes.flatMap(({ sample, standing }) => {
    const { bytes = 0, quotaBytes = null, limitedBy } = sample?.store ?? {};
    if (quotaBytes === null || standing !== 'voter') return [];
    return {
      quotaBytes,
      usedRatio: bytes / quotaBytes,
      setBy: nodes.find(({ memberSlot }) => memberSlot === limitedBy),
    };
  });
  return quotas.sort((a, b) => a.quotaBytes - b.quotaBytes)[0];
}
