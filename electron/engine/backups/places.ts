/** The locations of scheduled backups: folders on hosts or on this computer, and S3. Each can be listed and read. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import {
  type BackupJob,
  backupJobErrorOf,
  encodeBackupJob,
  type DestinationWithLogin,
  type UnreadableBackup,
  parseUnreadableBackups,
} from '../../../cluster-node/shared/contract/services/backup-jobs.ts';
import type { BackupMetadata } from '../../../cluster-node/shared/contract/services/backups.ts';
import { hostPaths, type InstallMode } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { type ListedSegment, parseSegmentListing } from '../../../cluster-node/shared/formats/segment-listing.ts';
import type { ScheduledBackup } from '../../contract/model/scheduled-backups.ts';
import type { HostLogin } from '../hosts/port/transport.ts';
import type { LiveFleetContext } from '../monitoring/live/context.ts';
import { failureOf } from '../state/failures/failure.ts';
import type { StoredCluster, StoredHost } from '../state/store/records.ts';
import { writeIntoFile } from './backup-place.ts';
import {
  backupJob,
  FOLDER_HANGS_EXIT_CODE,
  BACKUP_LIST_LIMITS,
  listBackups,
  listSegmentFiles,
  parseBackupMetadataLines,
  BACKUP_READ_LIMITS,
  readBackupFile,
  streamSegmentFiles,
} from './place-scripts.ts';

type Copy = ScheduledBackup['copies'][number];

/** `location` names the folder or S3 prefix. On failure, the methods reject with the cause. */
export interface BackupLocation extends Copy {
  /** null: of all clusters. */
  list(clusterId: string | null): Promise<(BackupMetadata | UnreadableBackup)[]>;
  read(name: string, toPath: string, signal?: AbortSignal): Promise<void>;
  /** Omitting `withSizes` is faster, but may miss flawed segments. That is enough for a caller that reads the files anyway. */
  listSegments(clusterId: string, options?: { withSizes: boolean }): Promise<ListedSegment[]>;
  /** Writes one cluster's archived segments into a file, as formats/file-stream.ts says. */
  readSegments(names: readonly string[], toPath: string, signal?: AbortSignal): Promise<void>;
}

/** Rejects with the first error if all attempts fail, or immediately if an error would affect every attempt. */
export async function firstThatWorks<T>(attempts: readonly (() => Promise<T>)[]): Promise<T> {
  const errors: unknown[] = [];
  for (const attempt of attempts) {
    try {
      return await attempt();
    } catch (error) {
      const { kind, exitCode } = failureOf(error);
      if (kind === 'fileNotWritten' || exitCode === FOLDER_HANGS_EXIT_CODE) throw error;
      errors.push(error);
    }
  }
  throw errors[0];
}

/** Like `firstThatWorks`, but goes on while a listing has unreadable files. Returns the listing with the fewest. */
async function mostReadable<T>(
  attempts: readonly (() => Promise<T[]>)[],
  isUnread: (file: T) => boolean,
): Promise<T[]> {
  const partial: T[][] = [];
  const complete = attempts.map((attempt) => async () => {
    const files = await attempt();
    if (!files.some(isUnread)) return files;
    partial.push(files);
    throw new Error('some files are unreadable');
  });
  return firstThatWorks(complete).catch((error: unknown) => {
    const [best] = partial.sort((a, b) => a.filter(isUnread).length - b.filter(isUnread).length);
    if (best === undefined) throw error;
    return best;
  });
}

async function logIn(
  { port }: Pick<LiveFleetContext, 'port'>,
  { hostId }: StoredHost,
  asRoot: boolean,
): Promise<HostLogin> {
  await port.connect({ hostId, asRoot });
  return { hostId, asRoot };
}

interface HostFolder {
  readonly kind: 'host' | 'folder';
  readonly host: StoredHost;
  readonly path: string;
  /** The installation mode of the nodes that wrote the backups. null: unknown. */
  readonly place: InstallMode | null;
}

/** Works without Synod installed on the host. */
export function hostBackupLocation(
  deps: Pick<LiveFleetContext, 'port'>,
  { kind, host, path, place }: HostFolder,
): BackupLocation {
  const isHomePlace = place === 'home';
  const asEachUser = <T>(work: (login: HostLogin, asNode: boolean) => Promise<T>) => {
    const as = (who: 'login' | 'root' | 'node') => async () =>
      work(await logIn(deps, host, who !== 'login'), who === 'node');
    const mayBeSystem = place === null ? host.facts?.privilege !== 'none' : place === 'system';
    return [...(place === 'system' ? [] : [as('login')]), ...(mayBeSystem ? [as('node'), as('root')] : [])];
  };
  const run = (work: (login: HostLogin, asNode: boolean) => Promise<void>) => firstThatWorks(asEachUser(work));
  return {
    kind,
    host: host.name,
    location: `${host.name}:${path}`,
    list: (clusterId) =>
      mostReadable(
        asEachUser((login, asNode) =>
          deps.port.read(
            listBackups,
            { path, asNode, isHomePlace, clusterId, mayBeMissing: kind === 'host' },
            { login },
          ),
        ),
        (note) => 'unread' in note,
      ),
    read: (name, toPath, signal) =>
      run((login, asNode) =>
        writeIntoFile(toPath, (stdoutTo) =>
          deps.port.read(readBackupFile, { path: `${path}/${name}`, asNode, isHomePlace }, { login, stdoutTo, signal }),
        ),
      ),
    listSegments: (clusterId) =>
      mostReadable(
        asEachUser(async (login, asNode) => {
          const at = { path, asNode, isHomePlace, clusterId };
          return parseSegmentListing(
            await collected((stdoutTo) => deps.port.read(listSegmentFiles, at, { login, stdoutTo })),
          );
        }),
        ({ flaw }) => flaw === 'unreadable',
      ),
    readSegments: (names, toPath, signal) =>
      run((login, asNode) =>
        writeIntoFile(toPath, (stdoutTo) =>
          deps.port.read(streamSegmentFiles, { path, asNode, isHomePlace, names }, { login, stdoutTo, signal }),
        ),
      ),
  };
}

/** Resolves with what the job has printed, unless that goes to `to`. */
type RunJob = (job: BackupJob, to?: Writable) => Promise<string>;

/** S3, or a folder on this computer. The hosts of `through` are tried if this computer cannot read it. */
export function destinationLocation(
  deps: LiveFleetContext,
  store: DestinationWithLogin,
  through?: { readonly cluster: StoredCluster; readonly hosts: readonly StoredHost[] },
): BackupLocation {
  const routes = [
    here(deps),
    ...(store.kind === 's3' && store.proxy ? [withoutProxy(here(deps))] : []),
    ...(through?.hosts ?? []).flatMap((host) => (through ? [onHost(deps, host, through.cluster)] : [])),
  ];
  const run = <T>(work: (route: RunJob) => Promise<T>) =>
    firstThatWorks(
      [...routes].map((route) => async () => {
        const result = await work(route);
        routes.sort((a, b) => Number(b === route) - Number(a === route));
        return result;
      }),
    );
  return {
    kind: store.kind,
    host: null,
    location: store.kind === 's3' ? store.url : store.path,
    list: (clusterId) =>
      run(async (route) => {
        const printed = await route({ kind: 'list', store, clusterId });
        return [...parseBackupMetadataLines(printed), ...parseUnreadableBackups(printed)];
      }),
    read: (name, toPath, signal) =>
      run((route) => writeIntoFile(toPath, (file) => route({ kind: 'read', store, name }, file), signal)),
    listSegments: (clusterId, options) =>
      run(async (route) =>
        parseSegmentListing(await collected((to) => route({ kind: 'listPieces', store, clusterId, ...options }, to))),
      ),
    readSegments: (names, toPath, signal) =>
      run((route) =>
        writeIntoFile(toPath, (file) => route({ kind: 'readPieces', store, names: [...names] }, file), signal),
      ),
  };
}

/** Streams the output, because several weeks of segment names exceed a script's normal output limit. */
async function collected(write: (to: Writable) => Promise<unknown>): Promise<string> {
  const chunks: Buffer[] = [];
  await write(
    new Writable({
      write: (chunk: Buffer, _, done) => {
        chunks.push(chunk);
        done();
      },
    }),
  );
  return Buffer.concat(chunks).toString();
}

/** Runs jobs without the cluster's proxy, which may accept only the cluster's hosts. */
function withoutProxy(route: RunJob): RunJob {
  return (job, to) =>
    route('store' in job && job.store.kind === 's3' ? { ...job, store: { ...job.store, proxy: undefined } } : job, to);
}

/** The job exits if it makes no progress, or when this process exits. */
function here({ resources }: LiveFleetContext): RunJob {
  return async (job, to) => {
    const child = spawn(resources.nodeExecutable, [resources.nodeBundlePath, 'backup'], { windowsHide: true });
    child.stdin.on('error', () => undefined).end(encodeBackupJob(job));
    const output = to === undefined ? text(child.stdout) : pipeline(child.stdout, to).then(() => '');
    const [[code], printed, said] = await Promise.all([once(child, 'close'), output, text(child.stderr)]);
    if (code === 0) return printed;
    throw backupJobErrorOf(said.trim() || `synod-node backup exited with ${code}`, code);
  };
}

function onHost(deps: LiveFleetContext, host: StoredHost, cluster: StoredCluster): RunJob {
  return async (job, stdoutTo) => {
    const place = hostPaths(cluster.place, host.facts?.home ?? '');
    const input = {
      runtime: place.runtime(cluster.runtimeVersion),
      release: place.release(cluster.releaseVersion),
      job,
    };
    const limits = stdoutTo === undefined ? BACKUP_LIST_LIMITS : BACKUP_READ_LIMITS;
    return deps.port.read(backupJob, input, { login: await logIn(deps, host, false), stdoutTo, limits });
  };
}
