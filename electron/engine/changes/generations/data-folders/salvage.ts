/** Turns what disks hold into one snapshot file on this computer, with which a generation can begin. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import {
  type Configuration,
  firstConfiguration,
} from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { SeedReading } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  type SalvageBuildRequest,
  type SalvageSurvey,
  type SalvagedSnapshot,
  type SlotRange,
  salvageArguments,
  salvagedSnapshotSchema,
} from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { syncFolder } from '../../../state/computer/private-files.ts';
import { FailureError, isAbort } from '../../../state/failures/failure.ts';
import type { StepProgressReporter } from '../../../state/operations/operations.ts';
import { createTransferReporter } from '../../../state/operations/transfer.ts';
import { loggedAddressOf, type StoredCluster } from '../../../state/store/records.ts';
import { readBackup } from '../../../backups/backup-file.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import type { SalvagePlan } from './pure/salvage-plan.ts';
import {
  type ConnectedNode,
  downloadFromDataFolder,
  type FolderContent,
  type RemoteDataFolder,
  type RemoteReadOptions,
} from './read-folder.ts';

export interface SurveyedDisk {
  readonly memberSlot: number;
  readonly survey: SalvageSurvey;
  /** A backup or a seed on this computer counts as a disk that has only a snapshot. For `copy`, see staged-inputs.ts. */
  readonly source:
    | RemoteDataFolder
    | { readonly backup: string; readonly node: string | null }
    | { readonly seed: string; readonly reading: SeedReading }
    | { readonly copy: Copy; readonly node: string | null; readonly reading?: SeedReading | undefined };
}

/** A folder on a host, or else on this computer, and a position in its index. */
interface Copy {
  readonly on: ConnectedNode | undefined;
  readonly path: string;
  readonly at: number;
}

type Wanted = 'snapshot' | readonly SlotRange[];

export const copyFileName = (at: number, wanted: Wanted) => (wanted === 'snapshot' ? wanted : `entries-${at}`);

/** The configuration that the current generation began with. */
export function firstConfigurationOf({ store }: ClusterContext, { clusterId, founders }: StoredCluster): Configuration {
  return firstConfiguration(founders.length > 0 ? founders : store.listMembers(clusterId).map(loggedAddressOf));
}

type ReportedReadOptions = RemoteReadOptions & { readonly report: StepProgressReporter };

export interface InputFiles {
  readonly folder: string;
  readonly report: StepProgressReporter;
  /** The path of a file with the disk's snapshot, or with at least these of its values. Nothing is downloaded twice. */
  fetch(disk: SurveyedDisk, wanted: Wanted): Promise<string>;
}

interface SnapshotToWrite {
  readonly plan: SalvagePlan<SurveyedDisk>;
  /** This file is created atomically. */
  readonly to: string;
  /** Runs after the build, so that an input which the build rejects is never passed on. */
  readonly useInputs?: (files: InputFiles) => Promise<void>;
}

/** Throws SshError, FailureError `notSalvaged`. */
export function writeSalvagedSnapshot(
  deps: ClusterContext,
  { plan: { base, takes, empty, upTo }, to, useInputs }: SnapshotToWrite,
  at: ReportedReadOptions,
): Promise<SalvagedSnapshot> {
  return withInputFiles(deps, { ...at, folder: join(dirname(to), 'salvage') }, async (files) => {
    const snapshot = base && (await files.fetch(base, 'snapshot'));
    const asSeed = base && 'reading' in base.source ? base.source.reading : undefined;
    const entries: SalvageBuildRequest['entries'][number][] = [];
    for (const [disk, slots] of takes)
      if (slots.length > 0) entries.push({ path: await files.fetch(disk, slots), slots });
    const built = join(files.folder, 'built');
    const salvaged = await buildSalvagedSnapshot(
      deps,
      { snapshot, ...asSeed, entries, empty, upTo, to: built },
      at.signal,
    );
    await useInputs?.(files);
    await rename(built, to);
    await syncFolder(dirname(to));
    return salvaged;
  });
}

/** Gives `read` a snapshot file that is deleted afterwards. Throws like `writeSalvagedSnapshot`. */
export async function withSalvagedSnapshot<T>(
  deps: ClusterContext,
  { cluster, plan, ...at }: { cluster: StoredCluster; plan: SalvagePlan<SurveyedDisk> } & ReportedReadOptions,
  read: (path: string, snapshot: SalvagedSnapshot) => Promise<T>,
): Promise<T> {
  // A restore or recovery may build its seed at the same time.
  const folder = join(dirname(deps.seeds.pathOf(cluster.clusterId)), `reading-${randomBytes(4).toString('hex')}`);
  try {
    const to = join(folder, 'snapshot');
    return await read(to, await writeSalvagedSnapshot(deps, { plan, to }, at));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Downloads into `folder`, which is deleted afterwards. */
export async function withInputFiles<T>(
  deps: ClusterContext,
  { folder, report, ...at }: ReportedReadOptions & { readonly folder: string },
  use: (files: InputFiles) => Promise<T>,
): Promise<T> {
  const fetched = new Map<string, Promise<string>>();
  const once = (key: readonly unknown[], write: (to: string) => Promise<void>) => {
    const to = join(folder, `input-${fetched.size}`);
    return fetched.getOrInsertComputed(JSON.stringify(key), () => write(to).then(() => to));
  };
  const download = (from: RemoteDataFolder, what: FolderContent, totalBytes: number | null) =>
    once([from.on.member.nodeId, from.path, what], (to) => {
      const tell = createTransferReporter(report);
      const onBytes = (sentBytes: number) => tell({ sentBytes, totalBytes });
      return downloadFromDataFolder(deps, { folder: from, what, to }, { ...at, onBytes });
    });
  const fetch: InputFiles['fetch'] = async ({ source, survey: { snapshot } }, wanted) => {
    if ('seed' in source) return source.seed;
    if ('backup' in source) return once([source.backup], (to) => extract(source.backup, to));
    const bytes = wanted === 'snapshot' ? (snapshot?.bytes ?? null) : null;
    if ('on' in source)
      return download(source, wanted === 'snapshot' ? { file: snapshot?.file ?? '' } : { slots: wanted }, bytes);
    const [{ on, path }, file] = [source.copy, copyFileName(source.copy.at, wanted)];
    return on ? download({ on, path }, { file }, bytes) : join(path, file);
  };
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true, mode: 0o700 });
  try {
    return await use({ folder, report, fetch });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function extract(backup: string, to: string): Promise<void> {
  const file = await open(to, 'w', 0o600);
  try {
    await readBackup(backup, (bytes) => file.writeFile(bytes));
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Runs in a separate process, because it loads all keys and the engine does not link the node's state machine. */
export async function buildSalvagedSnapshot(
  { resources }: ClusterContext,
  order: SalvageBuildRequest,
  signal: AbortSignal,
): Promise<SalvagedSnapshot> {
  const { nodeExecutable, nodeBundlePath } = resources;
  const ran = promisify(execFile)(nodeExecutable, [nodeBundlePath, ...salvageArguments.build(order)], {
    signal,
    windowsHide: true,
  });
  try {
    return salvagedSnapshotSchema.parse(JSON.parse((await ran).stdout));
  } catch (cause) {
    if (isAbort(cause)) throw cause;
    const { stderr = '' } = cause as { stderr?: string };
    const said =
      stderr.trim().split('\n').at(-1) || `the process exited with ${ran.child.signalCode ?? ran.child.exitCode}`;
    throw new FailureError(
      {
        kind: 'notSalvaged',
        command: `${nodeExecutable} ${nodeBundlePath} salvage build`,
        exitCode: ran.child.exitCode,
        stderr,
        message: `This computer could not build a snapshot from the disks: ${said}. No data was touched.`,
        nextStep:
          "Building the snapshot needs as much memory as a node, and space in the state directory for two copies of the nodes' data. Free up memory or disk space, then run this again.",
      },
      { cause },
    );
  }
}

/** The name of the node that has this disk. null: it is a file on this computer. */
export function nodeNameOf({ source }: SurveyedDisk): string | null {
  return 'on' in source ? source.on.member.name : null;
}
