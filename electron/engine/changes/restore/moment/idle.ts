/** An idle cluster archives a segment only every ten minutes. Its nodes can vouch for the time since the last one. */
import { generationIdOf, parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { generationOfHistory } from '../../../../../cluster-node/shared/contract/services/histories.ts';
import { pieceName } from '../../../../../cluster-node/shared/contract/services/pieces.ts';
import type { RestoreTarget } from '../../../../../cluster-node/shared/contract/services/replay.ts';
import { EtcdClient } from '../../../hosts/etcd/client.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import type { Stored } from './find-store.ts';
import { generationAt } from './pure/route.ts';

type Parts = Pick<ClusterContext, 'store' | 'ways' | 'clock'>;

/**
 * If the cluster's log still ends where the archive does, adds the segment without entries that a node would archive
 * next. Such segments are never fetched. Slots are compared, because changes of users and leases make no revision.
 */
export async function withIdleTime(parts: Parts, stored: Stored, target: RestoreTarget): Promise<Stored> {
  if (target.kind !== 'time' || target.atUnixMs > parts.clock()) return stored;
  const [backup] = stored.backups;
  const last = generationAt({ kind: 'latest' }, stored).at(-1);
  if (backup === undefined || last === undefined || last.atUnixMs >= target.atUnixMs) return stored;
  const { generationId, slot, revision } = last;
  const end = await confirmedEnd(parts, generationOfHistory(generationId, stored.backups));
  if (end?.slot !== slot || end.revision !== revision) return stored;
  const idle = { generationId, firstSlot: slot + 1, lastSlot: slot, revision, untilUnixMs: target.atUnixMs };
  const piece = { ...idle, name: pieceName(idle, backup), isEncrypted: backup.isEncrypted, place: backup.place };
  return { ...stored, pieces: [...stored.pieces, piece] };
}

/** The end of the log, with every write that was acknowledged before this call. null: no quorum of that generation confirms it. */
export async function confirmedEnd({ store, ways }: Parts, generationId: string) {
  const cluster = store.getCluster(parseGenerationId(generationId).clusterId);
  if (cluster === null || generationIdOf(cluster) !== generationId) return null;
  for (const way of await ways.asConsole(cluster, store.listMembers(cluster.clusterId))) {
    const client = new EtcdClient(way);
    try {
      // After a linearizable read, the node has applied all that a quorum had decided.
      await client.get(Uint8Array.of(0));
      const { raftAppliedIndex, header } = await client.status();
      return { slot: Number(raftAppliedIndex), revision: Number(header?.revision) };
    } catch {
      // Another node may still reach a quorum.
    } finally {
      client.close();
    }
  }
  return null;
}
