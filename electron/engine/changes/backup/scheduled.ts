/** Finds the backups that nodes have taken, wherever they are. It asks no node, so it works when none runs. */
import {
  lackOf,
  reachedStoreOf,
  type StoreLack,
  type UnreadNote,
} from '../../../../cluster-node/contract/backup-jobs.ts';
import { BACKUP_FOLDER, type BackupNote, s3StoreSchema } from '../../../../cluster-node/contract/backups.ts';
import type { DutiesFile } from '../../../../cluster-node/contract/duties.ts';
import { dataDirOn, hostPlace } from '../../../../cluster-node/contract/host-layout.ts';
import { restorableOf } from '../../../../cluster-node/contract/periods.ts';
import { type NamedPiece, pieceFolderOf } from '../../../../cluster-node/contract/pieces.ts';
import { isLocalPath } from '../../../contract/local-paths.ts';
import {
  type S3Login,
  type ScheduledBackup,
  type ScheduledBackups,
  s3LoginSchema,
} from '../../../contract/scheduled-backups.ts';
import type { LiveContext } from '../../monitoring/live/context.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { type BackupPlace, folderOnHost, storePlace } from './places.ts';
import { adviceFor } from './store-advice.ts';

export interface ScheduledParts extends LiveContext {
  readonly dutiesOf: (clusterId: string) => Promise<DutiesFile | null>;
}

/** Its hosts come first. */
export async function placesOf(parts: ScheduledParts, cluster: StoredCluster): Promise<BackupPlace[]> {
  const { clusterId, place } = cluster;
  const members = parts.store.listMembers(clusterId);
  // After a recovery, they may have the only copies of the last backups before it.
  const formers = parts.store.listLeaving(clusterId).filter(({ former }) => former);
  const own = [...members, ...formers].map(({ nodeId, dataFolder, hostId }) => {
    const host = parts.hosts.get(hostId);
    const usual = hostPlace(place, host.facts?.home ?? '').node(nodeId).dataDir;
    const path = `${dataFolder === null ? usual : dataDirOn(dataFolder, nodeId)}/${BACKUP_FOLDER}`;
    return folderOnHost(parts, { kind: 'host', host, path, place });
  });
  const hosts = members.map(({ hostId }) => parts.hosts.get(hostId));
  const store = cluster.duties?.backups?.store;
  if (store === undefined) return own;
  // The hosts need not share the folder.
  if (store.kind === 'folder')
    return [...own, ...hosts.map((host) => folderOnHost(parts, { kind: 'folder', host, path: store.path, place }))];
  const reached = reachedStoreOf(store, await parts.dutiesOf(clusterId));
  const reachable = hosts.filter(({ hostId }) => !parts.hosts.view(hostId).reachability.failure);
  return [...own, storePlace(parts, reached, { cluster, hosts: reachable })];
}

/** `location`: a URL of S3, `HOST:/FOLDER`, or a folder on this computer. Throws FailureError `badInput`, `notFound`. */
export function placeAt(parts: ScheduledParts, location: string, login: S3Login | undefined): BackupPlace {
  const from = location.replace(/(?<=.)\/+$/, '');
  if (isLocalPath(from)) return storePlace(parts, { kind: 'folder', path: from });
  if (s3StoreSchema.shape.url.safeParse(from).success) {
    if (login !== undefined) return storePlace(parts, { kind: 's3', url: from, ...s3LoginSchema.parse(login) });
    throw new FailureError({
      kind: 's3LoginNeeded',
      message: `This console has no login for ${from}.`,
      nextStep: 'Give its access key and secret key.',
    });
  }
  const [, name, path] = /^([a-z0-9-]+):(\/(?!\/).*)$/.exec(from) ?? [];
  const host = parts.store.listHosts().find((one) => one.name === name);
  if (host !== undefined && path !== undefined) return folderOnHost(parts, { kind: 'folder', host, path, place: null });
  throw new FailureError({
    kind: name === undefined ? 'badInput' : 'notFound',
    message: name === undefined ? 'That is no place for backups.' : `There is no host ${name}.`,
    nextStep:
      'Give https://HOST[:PORT]/BUCKET[/PREFIX] for S3, HOST:/FOLDER for a host of the fleet, or a folder on this computer.',
  });
}

export interface Listing {
  readonly place: BackupPlace;
  readonly notes: readonly BackupNote[];
  /** Why it could not be read. */
  readonly reason: string | null;
  readonly lack?: StoreLack | undefined;
  readonly unread?: readonly UnreadNote[];
  /** Only after `withPieces`. */
  readonly pieces?: readonly NamedPiece[];
}

export function listEach(places: readonly BackupPlace[], clusterId: string | null): Promise<Listing[]> {
  return Promise.all(
    places.map((place) =>
      place.list(clusterId).then(
        (found) => ({
          place,
          notes: found.filter((one) => 'name' in one),
          unread: found.filter((one) => 'unread' in one),
          reason: null,
        }),
        (error: unknown) => ({ place, notes: [], reason: reasonOf(error), lack: lackOf(error) }),
      ),
    ),
  );
}

/** Adds the pieces that may continue the stores' backups. Those that cannot be listed count as unread. */
export function withPieces(listings: readonly Listing[]): Promise<Listing[]> {
  // Hosts that see the same backups share the folder, and weeks of pieces are megabytes of names.
  const namesIn = ({ notes }: Listing) =>
    notes
      .map(({ name }) => name)
      .sort()
      .join();
  const stores = listings.filter(({ place }) => place.kind !== 'host');
  const distinct = new Set([...Map.groupBy(stores, namesIn).values()].map(([first]) => first));
  return Promise.all(listings.map(async (one) => (distinct.has(one) ? { ...one, ...(await piecesOf(one)) } : one)));
}

async function piecesOf({ place, notes, unread = [] }: Listing): Promise<Pick<Listing, 'pieces' | 'unread'>> {
  const pieces: NamedPiece[][] = [];
  const failed: UnreadNote[] = [];
  for (const clusterId of new Set(notes.filter(({ slot }) => slot !== undefined).map((note) => note.clusterId)))
    try {
      pieces.push(await place.listPieces(clusterId));
    } catch (error) {
      failed.push({ unread: pieceFolderOf(clusterId), reason: reasonOf(error) });
    }
  return { pieces: pieces.flat(), unread: [...unread, ...failed] };
}

export function reasonOf(error: unknown): string {
  const { message, stderr } = failureOf(error);
  return (stderr?.trim().split('\n').at(-1) ?? message).replace(/\.$/, '');
}

/** Each backup once, with all its copies. */
export function gathered(listings: readonly Listing[]): ScheduledBackups {
  const byName = new Map<string, ScheduledBackup>();
  for (const { place, notes } of listings)
    for (const note of notes) {
      const copy = { kind: place.kind, host: place.host, location: `${place.location}/${note.name}` };
      const known = byName.get(note.name) ?? { ...note, path: copy.location, copies: [] };
      byName.set(note.name, { ...known, copies: [...known.copies, copy] });
    }
  return {
    backups: [...byName.values()].sort((a, b) => b.createdAtUnixMs - a.createdAtUnixMs),
    unknown: listings.flatMap(({ place, reason, unread = [] }) =>
      reason === null
        ? unread.map((one) => ({ place: `${place.location}/${one.unread}`, reason: one.reason }))
        : [{ place: place.location, reason }],
    ),
    ...restorableOf(
      listings.flatMap(({ place, notes }) => (place.kind === 'host' ? [] : notes)),
      listings.flatMap(({ pieces = [] }) => pieces),
    ),
  };
}

/** Throws FailureError `folderNotRead`, and those of `placeAt`. */
export async function listAt(parts: ScheduledParts, location: string, login?: S3Login): Promise<ScheduledBackups> {
  const listings = await listEach([placeAt(parts, location, login)], null);
  const failed = listings.find(({ reason }) => reason !== null);
  if (failed === undefined) return gathered(await withPieces(listings));
  throw new FailureError({
    kind: 'folderNotRead',
    message: `The backups in ${failed.place.location} cannot be listed: ${failed.reason}.`,
    nextStep: 'Check the place and the login, then try again.',
    ...adviceFor(failed.lack),
  });
}
