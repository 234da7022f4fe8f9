/** The places where scheduled backups are: folders on hosts or on this computer, and S3. Each can be listed and read. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import {
  type BackupJob,
  jobErrorOf,
  jobLine,
  type ReachedStore,
  type UnreadNote,
  unreadNotesIn,
} from '../../../../cluster-node/shared/contract/services/backup-jobs.ts';
import type { BackupNote } from '../../../../cluster-node/shared/contract/services/backups.ts';
import { hostPlace, type PlaceName } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { type ListedPiece, listedPiecesIn } from '../../../../cluster-node/shared/formats/piece-listing.ts';
import type { ScheduledBackup } from '../../../contract/scheduled-backups.ts';
import type { Login } from '../../hosts/port/transport.ts';
import type { LiveContext } from '../../monitoring/live/context.ts';
import { failureOf } from '../../state/failures/failure.ts';
import type { StoredCluster, StoredHost } from '../../state/store/records.ts';
import { into } from './backup-place.ts';
import {
  backupJob,
  FOLDER_HANGS,
  LIST_LIMITS,
  listBackups,
  listPieceFiles,
  notesOf,
  READ_LIMITS,
  readBackupFile,
  readPieceFiles,
} from './place-scripts.ts';

type Copy = ScheduledBackup['copies'][number];

/** `location` is that of the folder or prefix. The calls reject with the reason. */
export interface BackupPlace extends Copy {
  /** null: of all clusters. */
  list(clusterId: string | null): Promise<(BackupNote | UnreadNote)[]>;
  read(name: string, toPath: string, signal?: AbortSignal): Promise<void>;
  /** Without `withSizes`, flaws may go unnoticed. That is faster, and enough for a caller that reads the files. */
  listPieces(clusterId: string, options?: { withSizes: boolean }): Promise<ListedPiece[]>;
  /** Writes one cluster's pieces into a file, as formats/file-stream.ts says. */
  readPieces(names: readonly string[], toPath: string, signal?: AbortSignal): Promise<void>;
}

/** Rejects with the first error if all fail, and at once with one that no other attempt can avoid. */
export async function firstThatWorks<T>(attempts: readonly (() => Promise<T>)[]): Promise<T> {
  const errors: unknown[] = [];
  for (const attempt of attempts) {
    try {
      return await attempt();
    } catch (error) {
      const { kind, exitCode } = failureOf(error);
      if (kind === 'fileNotWritten' || exitCode === FOLDER_HANGS) throw error;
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

async function logIn({ port }: Pick<LiveContext, 'port'>, { hostId }: StoredHost, asRoot: boolean): Promise<Login> {
  await port.connect({ hostId, asRoot });
  return { hostId, asRoot };
}

interface HostFolder {
  readonly kind: 'host' | 'folder';
  readonly host: StoredHost;
  readonly path: string;
  /** The place of the nodes that wrote there. null: unknown. */
  readonly place: PlaceName | null;
}

/** It needs no program of Synod on the host. */
export function folderOnHost(parts: Pick<LiveContext, 'port'>, { kind, host, path, place }: HostFolder): BackupPlace {
  const isHomePlace = place === 'home';
  const asEachUser = <T>(work: (login: Login, asNode: boolean) => Promise<T>) => {
    const as = (who: 'login' | 'root' | 'node') => async () =>
      work(await logIn(parts, host, who !== 'login'), who === 'node');
    const mayBeSystem = place === null ? host.facts?.privilege !== 'none' : place === 'system';
    return [...(place === 'system' ? [] : [as('login')]), ...(mayBeSystem ? [as('node'), as('root')] : [])];
  };
  const run = (work: (login: Login, asNode: boolean) => Promise<void>) => firstThatWorks(asEachUser(work));
  return {
    kind,
    host: host.name,
    location: `${host.name}:${path}`,
    list: (clusterId) =>
      mostReadable(
        asEachUser((login, asNode) =>
          parts.port.read(
            listBackups,
            { path, asNode, isHomePlace, clusterId, mayBeMissing: kind === 'host' },
            { login },
          ),
        ),
        (note) => 'unread' in note,
      ),
    read: (name, toPath, signal) =>
      run((login, asNode) =>
        into(toPath, (stdoutTo) =>
          parts.port.read(
            readBackupFile,
            { path: `${path}/${name}`, asNode, isHomePlace },
            { login, stdoutTo, signal },
          ),
        ),
      ),
    listPieces: (clusterId) =>
      mostReadable(
        asEachUser(async (login, asNode) => {
          const at = { path, asNode, isHomePlace, clusterId };
          return listedPiecesIn(
            await collected((stdoutTo) => parts.port.read(listPieceFiles, at, { login, stdoutTo })),
          );
        }),
        ({ flaw }) => flaw === 'unreadable',
      ),
    readPieces: (names, toPath, signal) =>
      run((login, asNode) =>
        into(toPath, (stdoutTo) =>
          parts.port.read(readPieceFiles, { path, asNode, isHomePlace, names }, { login, stdoutTo, signal }),
        ),
      ),
  };
}

/** Resolves with what the job has printed, unless that goes to `to`. */
type RunJob = (job: BackupJob, to?: Writable) => Promise<string>;

/** S3, or a folder on this computer. The hosts of `through` are tried if this computer cannot read it. */
export function storePlace(
  parts: LiveContext,
  store: ReachedStore,
  through?: { readonly cluster: StoredCluster; readonly hosts: readonly StoredHost[] },
): BackupPlace {
  const ways = [
    here(parts),
    ...(store.kind === 's3' && store.proxy ? [withoutProxy(here(parts))] : []),
    ...(through?.hosts ?? []).flatMap((host) => (through ? [onHost(parts, host, through.cluster)] : [])),
  ];
  const run = <T>(work: (way: RunJob) => Promise<T>) =>
    firstThatWorks(
      [...ways].map((way) => async () => {
        const result = await work(way);
        ways.sort((a, b) => Number(b === way) - Number(a === way));
        return result;
      }),
    );
  return {
    kind: store.kind,
    host: null,
    location: store.kind === 's3' ? store.url : store.path,
    list: (clusterId) =>
      run(async (way) => {
        const printed = await way({ kind: 'list', store, clusterId });
        return [...notesOf(printed), ...unreadNotesIn(printed)];
      }),
    read: (name, toPath, signal) =>
      run((way) => into(toPath, (file) => way({ kind: 'read', store, name }, file), signal)),
    listPieces: (clusterId, options) =>
      run(async (way) =>
        listedPiecesIn(await collected((to) => way({ kind: 'listPieces', store, clusterId, ...options }, to))),
      ),
    readPieces: (names, toPath, signal) =>
      run((way) => into(toPath, (file) => way({ kind: 'readPieces', store, names: [...names] }, file), signal)),
  };
}

/** The names of some weeks of pieces are more than a script may print otherwise. */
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

/** The cluster's proxy may serve only its hosts. */
function withoutProxy(way: RunJob): RunJob {
  return (job, to) =>
    way('store' in job && job.store.kind === 's3' ? { ...job, store: { ...job.store, proxy: undefined } } : job, to);
}

/** The job ends itself if nothing moves, or when this process ends. */
function here({ resources }: LiveContext): RunJob {
  return async (job, to) => {
    const child = spawn(resources.nodeExecutable, [resources.nodeBundlePath, 'backup'], { windowsHide: true });
    child.stdin.on('error', () => undefined).end(jobLine(job));
    const output = to === undefined ? text(child.stdout) : pipeline(child.stdout, to).then(() => '');
    const [[code], printed, said] = await Promise.all([once(child, 'close'), output, text(child.stderr)]);
    if (code === 0) return printed;
    throw jobErrorOf(said.trim() || `synod-node backup exited with ${code}`, code);
  };
}

function onHost(parts: LiveContext, host: StoredHost, cluster: StoredCluster): RunJob {
  return async (job, stdoutTo) => {
    const place = hostPlace(cluster.place, host.facts?.home ?? '');
    const input = {
      runtime: place.runtime(cluster.runtimeVersion),
      release: place.release(cluster.releaseVersion),
      job,
    };
    const limits = stdoutTo === undefined ? LIST_LIMITS : READ_LIMITS;
    return parts.port.read(backupJob, input, { login: await logIn(parts, host, false), stdoutTo, limits });
  };
}
