/**
 * Finds the data of an unfinished restore to a moment. The same command must continue it, although "10m" means a later
 * moment by then, and the store may have more, or be away. So each replay is noted, and its seed is used again.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { restoreTargetSchema } from '../../../../../cluster-node/contract/replay.ts';
import { type BackupManifest, backupManifestSchema } from '../../../../contract/backup.ts';
import type { ReplayRequest } from '../../../../contract/restore.ts';
import { unfinishedReseed } from '../../../monitoring/status/unfinished-order.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';

const noteSchema = z.object({
  key: z.string(),
  target: restoreTargetSchema,
  typed: z.string().optional(),
  from: z.string().optional(),
  cluster: z.string().optional(),
  manifest: backupManifestSchema,
});
const NOTES = { kind: 'replay', schema: noteSchema, limit: 200 };
const KEPT_NOTES = 100;

type Parts = Pick<ClusterContext, 'store' | 'seeds'>;

export interface Begun extends Pick<z.infer<typeof noteSchema>, 'target' | 'manifest'> {
  readonly seedPath: string;
  /** The hosts have their data, so the seed may be gone. */
  readonly isOnHosts: boolean;
}

export function noteReplay({ store }: Parts, request: ReplayRequest, manifest: BackupManifest): void {
  const { target, typed, from, cluster } = request;
  const key = `${manifest.snapshotSha256} ${typed ?? target.kind}`;
  store.putDocument(NOTES.kind, key, { key, target, typed, from, cluster, manifest });
  for (const old of store.findDocuments(NOTES, () => true).slice(KEPT_NOTES)) store.removeDocument(NOTES.kind, old.key);
}

/** null: the request continues nothing. */
export function begunBy(parts: Parts, request: ReplayRequest): Begun | null {
  const cluster = parts.store.listClusters().find(({ name }) => name === request.into);
  const unfinished = cluster && unfinishedSeed(parts, cluster);
  if (!unfinished) return null;
  const { sha256, ...seed } = unfinished;
  const isMeant = ({ target, typed, from, cluster: of, manifest }: z.infer<typeof noteSchema>) => {
    const isSameMoment =
      (typed !== undefined && typed === request.typed) ||
      [target, { kind: 'revision', revision: manifest.revision }].some((one) => isDeepStrictEqual(one, request.target));
    const isSamePlace = [undefined, from, manifest.replayed?.from].includes(request.from);
    const isSameCluster = [undefined, of, manifest.clusterName, manifest.clusterId].includes(request.cluster);
    return manifest.snapshotSha256 === sha256 && isSameMoment && isSamePlace && isSameCluster;
  };
  const [found] = parts.store.findDocuments(NOTES, isMeant);
  return found === undefined ? null : { target: found.target, manifest: found.manifest, ...seed };
}

function unfinishedSeed({ seeds }: Parts, cluster: StoredCluster) {
  const { clusterId, order, lifecycle, generation } = cluster;
  const { command, stage } = unfinishedReseed(cluster) ?? {};
  if (order && command?.kind === 'restore' && order.abandon === undefined) {
    const seedPath = seeds.pathOf(clusterId, order.generation.number);
    return { sha256: command.sha256, seedPath, isOnHosts: stage !== 'stopping' };
  }
  const seed = generation === undefined && lifecycle === 'incomplete' ? seeds.of(cluster) : null;
  return seed?.isPlanted === false
    ? { sha256: seed.sha256, seedPath: seeds.pathOf(clusterId), isOnHosts: false }
    : null;
}
