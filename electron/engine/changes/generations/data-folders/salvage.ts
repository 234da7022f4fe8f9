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
import { downloadFromDataFolder, type RemoteDataFolder, type RemoteReadOptions } from './read-folder.ts';

export interface SurveyedDisk {
  readonly memberSlot: number;
  readonly survey: SalvageSurvey;
  /** A backup or a seed on this computer counts as a disk that has only a snapshot. For `copy`, see kept-inputs.ts. */
  readonly source:
    | RemoteDataFolder
    | { readonly backup: string; readonly node: string | null }
    | { readonly seed: string; readonly reading: SeedReading }
    | { readonly copy: ReturnType<typeof downloadedFiles>; readonly node: string | null };
}

/** The configuration that the current generation began with. */
export function firstConfigurationOf({ store }: ClusterContext, { clusterId, founders }: StoredCluster): Configuration {
  return firstConfiguration(founders.length > 0 ? founders : store.listMembers(clusterId).map(loggedAddressOf));
}

/** `at`: the position of a disk in the plan's `takes`. */
export function downloadedFiles(folder: string, at: number) {
  return { snapshot: join(folder, 'snapshot'), entries: join(folder, `entries-${at}`) };
}

type ReportedReadOptions = RemoteReadOptions & { readonly report: StepProgressReporter };

interface SnapshotToWrite {
  readonly plan: SalvagePlan<SurveyedDisk>;
  /** This file is created atomically. */
  readonly to: string;
  /** May move the folder with the downloaded files, which is otherwise deleted. */
  readonly keepInputs?: (folder: string) => Promise<void>;
}

/** Throws SshError, FailureError `notSalvaged`. */
export async function writeSalvagedSnapshot(
  deps: ClusterContext,
  { plan, to, keepInputs }: SnapshotToWrite,
  at: ReportedReadOptions,
): Promise<SalvagedSnapshot> {
  const work = join(dirname(to), 'salvage');
  await rm(work, { recursive: true, force: true });
  await mkdir(work, { recursive: true, mode: 0o700 });
  try {
    const inputs = await fetchInputs(deps, { plan, work }, at);
    const built = join(work, 'built');
    const salvaged = await buildSalvagedSnapshot(
      deps,
      { ...inputs, empty: plan.empty, upTo: plan.upTo, to: built },
      at.signal,
    );
    await rename(built, to);
    await keepInputs?.(work);
    await syncFolder(dirname(to));
    return salvaged;
  } finally {
    await rm(work, { recursive: true, force: true });
  }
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

async function fetchInputs(
  deps: ClusterContext,
  { plan: { base, takes }, work }: { plan: SalvagePlan<SurveyedDisk>; work: string },
  at: ReportedReadOptions,
): Promise<Pick<SalvageBuildRequest, 'snapshot' | 'revisionBump' | 'purpose' | 'entries'>> {
  let snapshot: string | null = null;
  let asSeed: SeedReading | undefined;
  const entries: SalvageBuildRequest['entries'][number][] = [];
  const reading = (totalBytes: number | null = null) => {
    const tell = createTransferReporter(at.report);
    return { ...at, onBytes: (sentBytes: number) => tell({ sentBytes, totalBytes }) };
  };
  if (base?.survey.snapshot) {
    const { source } = base;
    snapshot = downloadedFiles(work, 0).snapshot;
    if ('seed' in source) [snapshot, asSeed] = [source.seed, source.reading];
    else if ('copy' in source) snapshot = source.copy.snapshot;
    else if ('backup' in source) await extract(source.backup, snapshot);
    else
      await downloadFromDataFolder(
        deps,
        { folder: source, what: base.survey.snapshot, to: snapshot },
        reading(base.survey.snapshot.bytes),
      );
  }
  for (const [position, [{ source }, slots]] of [...takes].entries()) {
    if (slots.length === 0) continue;
    const path = ('copy' in source ? source.copy : downloadedFiles(work, position)).entries;
    if ('on' in source) await downloadFromDataFolder(deps, { folder: source, what: { slots }, to: path }, reading());
    entries.push({ path, slots });
  }
  return { snapshot, ...asSeed, entries };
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
