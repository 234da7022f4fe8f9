/** Finds the backup destination and the cluster that a request refers to, and lists that cluster's files there. */
import { formatList } from '../../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type BackupMetadata,
  formatBackupDestination,
  parseBackupName,
} from '../../../../../../cluster-node/shared/contract/services/backups.ts';
import { withHistoryIds } from '../../../../../../cluster-node/shared/migrations/backup-files.ts';
import { withPreForkFiles } from '../../../../../../cluster-node/shared/contract/services/histories.ts';
import {
  bestSegmentCopies,
  type ListedSegment,
} from '../../../../../../cluster-node/shared/formats/segment-listing.ts';
import type { ArchiveReplayRequest } from '../../../../../contract/changes/restore.ts';
import { FailureError } from '../../../../state/failures/failure.ts';
import type { StoredCluster } from '../../../../state/store/records.ts';
import type { BackupLocation } from '../../../../backups/places.ts';
import {
  backupNamesIn,
  failureOfAllListings,
  type BackupListing,
  listBackupsPerLocation,
  openBackupLocation,
  backupLocationsOf,
  errorReasonOf,
  type ScheduledBackupDeps,
  unreadableBackupsIn,
} from '../../../../backups/scheduled.ts';
import { missingSettingAdvice } from '../../../../backups/store-advice.ts';
import { generationPositionsAt, type ArchiveContents } from './pure/replay-plan.ts';
import { formatZonedTime } from '../../../../../shared/times.ts';

/** Hosts need not share a folder, so a destination may have several locations, each with a copy of a file. */
export type WithBackupLocation<T> = T & { readonly place: BackupLocation };

export interface StoredArchive
  extends ArchiveContents<WithBackupLocation<BackupMetadata>, WithBackupLocation<ListedSegment>> {
  readonly clusterName: string;
  readonly location: string;
  /** Messages about the locations that could not be read. */
  readonly unknown: readonly string[];
  /** The file names at each location that could be listed, whether or not the files are readable there. */
  readonly seen: readonly Record<'backups' | 'segments', readonly string[]>[];
}

interface Store {
  readonly location: string;
  readonly places: readonly BackupLocation[];
  /** The known cluster whose settings name this backup destination. */
  readonly owner?: StoredCluster;
}

/** Throws FailureError `noStore`, `whichCluster`, `notFound`, `folderNotRead`, and those of `openBackupLocation`. */
export async function findStoredArchive(
  deps: ScheduledBackupDeps,
  given: ArchiveReplayRequest,
): Promise<StoredArchive> {
  const request = withoutBackupName(given);
  const store = await storeOf(deps, request);
  const listings = await listBackupsPerLocation(store.places, null);
  const failed = failureOfAllListings(listings);
  if (failed !== undefined)
    throw unreadableLocationError(
      failed.place,
      failed.reason ?? '',
      missingSettingAdvice(failed.lack, store.owner?.name),
    );
  const notes = listings.flatMap(({ place, notes: found }) => found.map((note) => ({ ...note, place })));
  const candidates = await Promise.all(
    clustersMeant(deps, { request, store, notes }).map((backups) => storedOf(store, backups, listings)),
  );
  // Tell clusters of the same name apart by the target. A cluster that was restored after losing its hosts often has the
  // lost cluster's name and backup destination.
  const fitting = candidates.filter(
    (one) => candidates.length === 1 || generationPositionsAt(request.target, one).length > 0,
  );
  if (fitting[0] !== undefined && fitting.length === 1) return fitting[0];
  throw whichCluster(
    store,
    candidates.map(({ backups }) => backups),
  );
}

/** The known cluster whose own destination the request means. Throws like `findStoredArchive`. */
export async function destinationOwnerOf(
  deps: ScheduledBackupDeps,
  request: ArchiveReplayRequest,
): Promise<StoredCluster | undefined> {
  const { owner } = await storeOf(deps, request);
  return [undefined, owner?.name, owner?.clusterId].includes(request.cluster) ? owner : undefined;
}

/** A backup's name or path identifies its cluster and its backup destination. */
function withoutBackupName(request: ArchiveReplayRequest): ArchiveReplayRequest {
  const [, from, name = ''] = /^(?:(.+)[\\/])?([^\\/]+)$/.exec(request.from ?? '') ?? [];
  const backup = parseBackupName(name);
  return backup === null ? request : { ...request, from, cluster: request.cluster ?? backup.clusterId };
}

async function storeOf(
  deps: ScheduledBackupDeps,
  { from, login, cluster, into }: ArchiveReplayRequest,
): Promise<Store> {
  const known = deps.store.listClusters();
  const locationIn = ({ duties }: StoredCluster) =>
    duties?.backups?.store && formatBackupDestination(duties.backups.store);
  const named = [cluster, into].flatMap((one) =>
    known.filter(({ name, clusterId }) => [name, clusterId].includes(one ?? '')),
  );
  const ofOwner = async (owner: StoredCluster, location: string) => {
    const places = (await backupLocationsOf(deps, owner)).filter(({ kind }) => kind !== 'host');
    return { location, places, owner };
  };
  if (from !== undefined) {
    const location = from.replace(/(?<=.)\/+$/, '');
    const hasLogin = (one: StoredCluster) => one.duties?.backups?.store?.kind === 's3' && locationIn(one) === location;
    const owner = login === undefined ? [...named, ...known].find(hasLogin) : undefined;
    return owner ? ofOwner(owner, location) : { location, places: [openBackupLocation(deps, from, login)] };
  }
  const [owner, other] = named[0] || cluster !== undefined ? named.slice(0, 1) : known.filter(locationIn);
  const location = owner && locationIn(owner);
  if (other !== undefined)
    throw new FailureError({
      kind: 'whichCluster',
      message: `Several clusters have a backup destination: ${formatList(known.filter(locationIn).map(({ name }) => name))}.`,
      nextStep: 'Specify the source cluster.',
    });
  if (owner !== undefined && location !== undefined)
    return login === undefined
      ? ofOwner(owner, location)
      : { location, places: [openBackupLocation(deps, location, login)] };
  throw new FailureError({
    kind: 'noStore',
    message: owner
      ? `${owner.name} has no backup destination, so its log is not archived. Nothing was changed.`
      : `This console does not know a backup destination for ${cluster ?? 'any cluster'}. Nothing was changed.`,
    nextStep:
      'Specify the backup destination: https://HOST[:PORT]/BUCKET[/PREFIX], HOST:/DIRECTORY, or a directory on this computer. If there is no destination, restore a backup.',
  });
}

type Backups = [WithBackupLocation<BackupMetadata>, ...WithBackupLocation<BackupMetadata>[]];

/** The backups of each cluster that the request may refer to. Several clusters can have the same name. */
function clustersMeant(
  deps: ScheduledBackupDeps,
  {
    request,
    store,
    notes,
  }: { request: ArchiveReplayRequest; store: Store; notes: readonly WithBackupLocation<BackupMetadata>[] },
): Backups[] {
  const all = [...Map.groupBy(notes, ({ clusterId }) => clusterId).values()] as Backups[];
  const called = (wanted: string | undefined) => {
    const known = deps.store.listClusters().find(({ name }) => name === wanted);
    const byId = all.filter(([{ clusterId }]) => clusterId === (known?.clusterId ?? wanted));
    // Unless the operator named this destination, another cluster with the same name in it is not the intended source.
    const mayBeNamesake = byId.length === 0 && (known === undefined || request.from !== undefined);
    return mayBeNamesake ? all.filter(([{ clusterName }]) => clusterName === wanted) : byId;
  };
  const wanted = request.cluster ?? (request.from === undefined ? store.owner?.name : undefined);
  const found = called(wanted ?? request.into);
  if (found.length > 0) return found;
  if (wanted === undefined && new Set(notes.map(({ clusterName }) => clusterName)).size === 1) return all;
  if (wanted === undefined && all.length > 0) throw whichCluster(store, all);
  throw new FailureError({
    kind: 'notFound',
    message: `${store.location} has no backup${wanted === undefined ? '' : ` of ${wanted}`}.${all.length === 0 ? ' A backup is recognized only if its metadata file, NAME.json, is next to it.' : ` It has backups of ${describeClusters(all)}.`} Nothing was changed.`,
    nextStep:
      'Check the destination and the cluster name. Point-in-time restore is possible from the first backup onwards.',
  });
}

/** Adds the cluster's segments, each with the hosts that can read it. One host that can list them is enough. */
async function storedOf(
  { location }: Store,
  backups: Backups,
  ofBackups: readonly BackupListing[],
): Promise<StoredArchive> {
  const [{ clusterId, clusterName }] = backups;
  const listings = await Promise.all(
    ofBackups.map(async (one): Promise<BackupListing> => {
      try {
        return one.reason === null ? { ...one, pieces: await one.place.listSegments(clusterId) } : one;
      } catch (error) {
        return { ...one, reason: errorReasonOf(error) };
      }
    }),
  );
  const failed = failureOfAllListings(listings);
  if (failed !== undefined) throw unreadableLocationError(failed.place, failed.reason ?? '');
  const isNewest = (name: string) => {
    const named = parseBackupName(name);
    return named?.clusterId === clusterId && backups.every((one) => one.createdAtUnixMs < named.createdAtUnixMs);
  };
  const unknown = [
    ...listings.flatMap(({ place, reason }) =>
      reason === null ? [] : `${place.location} could not be read, and may have more data: ${reason}.`,
    ),
    ...unreadableBackupsIn(listings)
      .filter(({ unread }) => isNewest(unread))
      .map(({ place, unread, reason }) => `The newer backup ${place.location}/${unread} could not be read: ${reason}.`),
  ];
  const copies = listings.flatMap(({ place, pieces = [] }) => pieces.map((segment) => ({ ...segment, place })));
  const seen = listings.flatMap((one) =>
    one.pieces ? { backups: backupNamesIn(one), segments: one.pieces.map(({ name }) => name) } : [],
  );
  return {
    clusterName,
    location,
    ...withPreForkFiles(withHistoryIds({ backups, pieces: bestSegmentCopies(copies) })),
    unknown,
    seen,
  };
}

export function unreadableLocationError(
  { location }: BackupLocation,
  reason: string,
  advice?: ReturnType<typeof missingSettingAdvice>,
) {
  return new FailureError({
    kind: 'folderNotRead',
    message: `${location} cannot be read: ${reason}. Nothing was changed.`,
    nextStep: 'Check the destination and the credentials, then try again.',
    ...advice,
  });
}

function describeClusters(clusters: readonly (readonly BackupMetadata[])[]): string {
  const newest = clusters.flatMap((notes) => notes.toSorted((a, b) => b.createdAtUnixMs - a.createdAtUnixMs)[0] ?? []);
  return formatList(
    newest.map((one) => `${one.clusterName} (${one.clusterId}, last backup ${formatZonedTime(one.createdAtUnixMs)})`),
  );
}

function whichCluster({ location }: Store, clusters: readonly (readonly BackupMetadata[])[]): FailureError {
  return new FailureError({
    kind: 'whichCluster',
    message: `${location} has the backups of several clusters: ${describeClusters(clusters)}. Nothing was changed.`,
    nextStep: 'Specify the source cluster. If the clusters have the same name, specify the ID.',
  });
}
