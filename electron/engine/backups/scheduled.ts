/** Finds the backups that nodes have taken, wherever they are. It asks no node, so it works when none runs. */

import { dataDirUnder, hostPaths } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  missingBackupSettingOf,
  destinationWithLogin,
  type MissingBackupSetting,
  type UnreadableBackup,
} from '../../../cluster-node/shared/contract/services/backup-jobs.ts';
import {
  BACKUP_FOLDER,
  type BackupMetadata,
  s3DestinationSchema,
} from '../../../cluster-node/shared/contract/services/backups.ts';
import type { DutiesFile } from '../../../cluster-node/shared/contract/services/duties.ts';
import { discardedHistories, isSlotDiscarded } from '../../../cluster-node/shared/contract/services/histories.ts';
import { restorableRangesOf } from '../../../cluster-node/shared/contract/services/periods.ts';
import { archivedSegmentFolderOf } from '../../../cluster-node/shared/contract/services/segments.ts';
import { withHistoryIds } from '../../../cluster-node/shared/migrations/backup-files.ts';
import { bestSegmentCopies, type ListedSegment } from '../../../cluster-node/shared/formats/segment-listing.ts';
import {
  type S3Login,
  type ScheduledBackup,
  type ScheduledBackups,
  s3LoginSchema,
} from '../../contract/model/scheduled-backups.ts';
import { isLocalPath } from '../../shared/local-paths.ts';
import type { LiveFleetContext } from '../monitoring/live/context.ts';
import { FailureError, failureOf } from '../state/failures/failure.ts';
import type { StoredCluster, StoredMember } from '../state/store/records.ts';
import { type BackupLocation, hostBackupLocation, destinationLocation } from './places.ts';
import { missingSettingAdvice } from './store-advice.ts';

/** Only the newest unusable segments are named. The gaps show the effect of all of them. */
const MAX_NAMED_SEGMENTS = 3;

export interface ScheduledBackupDeps extends LiveFleetContext {
  readonly dutiesOf: (clusterId: string) => Promise<DutiesFile | null>;
}

/** The folder in which a node keeps its backups. */
export function nodeBackupFolder(
  deps: Pick<LiveFleetContext, 'hosts' | 'port'>,
  { place }: StoredCluster,
  { nodeId, dataFolder, hostId }: StoredMember,
): { path: string; location: BackupLocation } {
  const host = deps.hosts.get(hostId);
  const usual = hostPaths(place, host.facts?.home ?? '').node(nodeId).dataDir;
  const path = `${dataFolder === null ? usual : dataDirUnder(dataFolder, nodeId)}/${BACKUP_FOLDER}`;
  return { path, location: hostBackupLocation(deps, { kind: 'host', host, path, place }) };
}

/** Locations on the cluster's hosts come first. */
export async function backupLocationsOf(deps: ScheduledBackupDeps, cluster: StoredCluster): Promise<BackupLocation[]> {
  const { clusterId, place } = cluster;
  const members = deps.store.listMembers(clusterId);
  // After a recovery, former members may have the only copies of the last backups taken before it.
  const formers = deps.store.listLeaving(clusterId).filter(({ former }) => former);
  const own = [...members, ...formers].map((member) => nodeBackupFolder(deps, cluster, member).location);
  const hosts = members.map(({ hostId }) => deps.hosts.get(hostId));
  const store = cluster.duties?.backups?.store;
  if (store === undefined) return own;
  // Read the folder through every host, because it may not be a shared folder.
  if (store.kind === 'folder')
    return [
      ...own,
      ...hosts.map((host) => hostBackupLocation(deps, { kind: 'folder', host, path: store.path, place })),
    ];
  const reached = destinationWithLogin(store, await deps.dutiesOf(clusterId));
  const reachable = hosts.filter(({ hostId }) => !deps.hosts.view(hostId).reachability.failure);
  return [...own, destinationLocation(deps, reached, { cluster, hosts: reachable })];
}

/** `location`: a URL of S3, `HOST:/FOLDER`, or a folder on this computer. Throws FailureError `badInput`, `notFound`. */
export function openBackupLocation(
  deps: ScheduledBackupDeps,
  location: string,
  login: S3Login | undefined,
): BackupLocation {
  const from = location.replace(/(?<=.)\/+$/, '');
  if (isLocalPath(from)) return destinationLocation(deps, { kind: 'folder', path: from });
  if (s3DestinationSchema.shape.url.safeParse(from).success) {
    if (login !== undefined) return destinationLocation(deps, { kind: 's3', url: from, ...s3LoginSchema.parse(login) });
    throw new FailureError({
      kind: 's3LoginNeeded',
      message: `This console has no credentials for ${from}.`,
      nextStep: 'Specify the access key and secret key.',
    });
  }
  const [, name, path] = /^([a-z0-9-]+):(\/(?!\/).*)$/.exec(from) ?? [];
  const host = deps.store.listHosts().find((one) => one.name === name);
  if (host !== undefined && path !== undefined)
    return hostBackupLocation(deps, { kind: 'folder', host, path, place: null });
  throw new FailureError({
    kind: name === undefined ? 'badInput' : 'notFound',
    message: name === undefined ? 'That is not a valid backup destination.' : `There is no host ${name}.`,
    nextStep:
      'Specify https://HOST[:PORT]/BUCKET[/PREFIX] for S3, HOST:/DIRECTORY for a host in the fleet, or a directory on this computer.',
  });
}

export interface BackupListing {
  readonly place: BackupLocation;
  readonly notes: readonly BackupMetadata[];
  /** Why the location could not be read. */
  readonly reason: string | null;
  readonly lack?: MissingBackupSetting | undefined;
  readonly unread?: readonly UnreadableBackup[];
  /** Only after `withArchivedSegments`. */
  readonly pieces?: readonly ListedSegment[];
}

export function listBackupsPerLocation(
  places: readonly BackupLocation[],
  clusterId: string | null,
): Promise<BackupListing[]> {
  return Promise.all(
    places.map((place) =>
      place.list(clusterId).then(
        (found) => ({
          place,
          notes: found.filter((one) => 'name' in one),
          unread: found.filter((one) => 'unread' in one),
          reason: null,
        }),
        (error: unknown) => ({ place, notes: [], reason: errorReasonOf(error), lack: missingBackupSettingOf(error) }),
      ),
    ),
  );
}

/** Adds the archived segments that may follow each destination's backups. A failed listing counts as unread. */
export async function withArchivedSegments(listings: readonly BackupListing[]): Promise<BackupListing[]> {
  const stores = listings.filter(({ place, reason }) => place.kind !== 'host' && reason === null);
  const continued = stores.flatMap(({ notes }) => notes).filter(({ slot }) => slot !== undefined);
  const clusterIds = new Set(continued.map(({ clusterId }) => clusterId));
  const listed = new Map<BackupListing, BackupListing>();
  // Hosts that list the same backups share the directory, and weeks of segment names take megabytes. So ask the next host
  // only if the previous host could not read everything.
  const listShared = async (sharing: readonly BackupListing[]) => {
    for (const one of sharing) {
      const { pieces, failed } = await segmentsOf(one.place, clusterIds);
      listed.set(one, { ...one, pieces, unread: [...(one.unread ?? []), ...failed] });
      if (failed.length === 0 && !pieces.some(({ flaw }) => flaw === 'unreadable')) return;
    }
  };
  await Promise.all([...Map.groupBy(stores, (one) => backupNamesIn(one).sort().join()).values()].map(listShared));
  return listings.map((one) => listed.get(one) ?? one);
}

/** Includes the backups that cannot be read there. */
export function backupNamesIn({ notes, unread = [] }: BackupListing): string[] {
  return [...notes.map(({ name }) => name), ...unread.map((one) => one.unread)];
}

/** The files that no host could read. On a share, each host may be able to read only its own. */
export function unreadableBackupsIn(
  listings: readonly BackupListing[],
): (UnreadableBackup & { readonly place: BackupLocation })[] {
  const keyOf = (place: BackupLocation, name: string) => (place.kind === 'host' ? `${place.location}/${name}` : name);
  const read = new Set(listings.flatMap(({ place, notes }) => notes.map(({ name }) => keyOf(place, name))));
  const all = listings.flatMap(({ place, unread = [] }) => unread.map((one) => ({ ...one, place })));
  return [...Map.groupBy(all, ({ place, unread }) => keyOf(place, unread))].flatMap(([key, copies]) =>
    read.has(key) ? [] : copies.slice(0, 1),
  );
}

async function segmentsOf(place: BackupLocation, clusterIds: Iterable<string>) {
  const segments: ListedSegment[][] = [];
  const failed: UnreadableBackup[] = [];
  for (const clusterId of clusterIds)
    try {
      segments.push(await place.listSegments(clusterId, { withSizes: true }));
    } catch (error) {
      failed.push({ unread: archivedSegmentFolderOf(clusterId), reason: errorReasonOf(error) });
    }
  return { pieces: segments.flat(), failed };
}

export function errorReasonOf(error: unknown): string {
  const { message, stderr } = failureOf(error);
  return (stderr?.trim().split('\n').at(-1) ?? message).replace(/\.$/, '');
}

/** Each backup once, with all its copies. */
export function mergeBackupListings(listings: readonly BackupListing[]): ScheduledBackups {
  const byName = new Map<string, ScheduledBackup>();
  for (const { place, notes } of listings)
    for (const note of notes) {
      const copy = { kind: place.kind, host: place.host, location: `${place.location}/${note.name}` };
      const known = byName.get(note.name) ?? { ...note, path: copy.location, copies: [] };
      byName.set(note.name, { ...known, copies: [...known.copies, copy] });
    }
  const stored = listings.flatMap(({ place, notes }) => (place.kind === 'host' ? [] : notes));
  const discarded = discardedHistories(stored);
  const placed = withHistoryIds({ backups: stored, pieces: [] }).backups;
  const lost = new Set(placed.filter((note) => isSlotDiscarded(note, discarded)).map(({ name }) => name));
  const backups = [...byName.values()].map((one) =>
    lost.has(one.name) ? { ...one, isDiscarded: true as const } : one,
  );
  const segments = bestSegmentCopies(
    listings.flatMap(({ place, pieces = [] }) => pieces.map((one) => ({ ...one, place }))),
  );
  const flawed = segments.filter(({ flaw }) => flaw).sort((a, b) => b.untilUnixMs - a.untilUnixMs);
  return {
    backups: backups.sort((a, b) => b.createdAtUnixMs - a.createdAtUnixMs),
    unknown: [
      ...listings.flatMap(({ place, reason }) => (reason === null ? [] : { place: place.location, reason })),
      ...unreadableBackupsIn(listings).map(({ place, unread, reason }) => ({
        place: `${place.location}/${unread}`,
        reason,
      })),
      ...flawed.slice(0, MAX_NAMED_SEGMENTS).map(({ place, name, flaw }) => ({
        place: `${place.location}/${name}`,
        reason: flaw === 'truncated' ? 'it is empty or truncated' : 'permission denied',
      })),
    ],
    ...restorableRangesOf(placed, withHistoryIds({ backups: stored, pieces: segments }).pieces),
  };
}

/** Why nothing at all could be read. undefined: a backup was read, or the destination is empty. */
export function failureOfAllListings(
  listings: readonly BackupListing[],
): Pick<BackupListing, 'place' | 'reason' | 'lack'> | undefined {
  if (listings.every(({ reason }) => reason !== null)) return listings[0];
  return listings.some(({ notes }) => notes.length > 0) ? undefined : unreadableBackupsIn(listings)[0];
}

/** Throws FailureError `folderNotRead`, and those of `openBackupLocation`. */
export async function listBackupsAt(
  deps: ScheduledBackupDeps,
  location: string,
  login?: S3Login,
): Promise<ScheduledBackups> {
  const listings = await listBackupsPerLocation([openBackupLocation(deps, location, login)], null);
  const failed = failureOfAllListings(listings);
  if (failed === undefined) return mergeBackupListings(await withArchivedSegments(listings));
  throw new FailureError({
    kind: 'folderNotRead',
    message: `The backups in ${failed.place.location} cannot be listed: ${failed.reason}.`,
    nextStep: 'Check the destination and the credentials, then try again.',
    ...missingSettingAdvice(failed.lack),
  });
}
