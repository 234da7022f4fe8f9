/** Turns what disks hold into one snapshot file on this computer, with which a generation can begin. */
import { execFile } from 'node:child_process';
import { mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { firstConfiguration } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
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
import { readBackup } from '../../backup/backup-file.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { type SalvageOptions, planSalvage, type SalvagePlan } from './pure/salvage-plan.ts';
import { downloadFromDataFolder, type RemoteDataFolder, type RemoteReadOptions } from './read-folder.ts';

export interface SurveyedDisk {
  readonly memberSlot: number;
  readonly survey: SalvageSurvey;
  /** A backup or a seed on this computer counts as a disk that has only a snapshot. */
  readonly source:
    | RemoteDataFolder
    | { readonly backup: string }
    | { readonly seed: string; readonly revisionBump: number };
}

/** The disks must all be of the same generation. `isComplete` can be true only for the current generation. */
export function salvagePlanOf(
  { store }: ClusterContext,
  cluster: StoredCluster,
  disks: readonly SurveyedDisk[],
  choice: SalvageOptions = {},
): SalvagePlan<SurveyedDisk> {
  const founders =
    cluster.founders.length > 0 ? cluster.founders : store.listMembers(cluster.clusterId).map(loggedAddressOf);
  return planSalvage(disks, firstConfiguration(founders), choice);
}

/** The file `to` is created atomically. Throws SshError, FailureError `notSalvaged`. */
export async function writeSalvagedSnapshot(
  deps: ClusterContext,
  { plan, to }: { plan: SalvagePlan<SurveyedDisk>; to: string },
  at: RemoteReadOptions & { readonly report: StepProgressReporter },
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
    await syncFolder(dirname(to));
    return salvaged;
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

async function fetchInputs(
  deps: ClusterContext,
  { plan: { base, takes }, work }: { plan: SalvagePlan<SurveyedDisk>; work: string },
  at: RemoteReadOptions & { readonly report: StepProgressReporter },
): Promise<Pick<SalvageBuildRequest, 'snapshot' | 'revisionBump' | 'entries'>> {
  let snapshot: string | null = null;
  let revisionBump: number | undefined;
  const entries: string[] = [];
  const reading = (totalBytes: number | null = null) => {
    const tell = createTransferReporter(at.report);
    return { ...at, onBytes: (sentBytes: number) => tell({ sentBytes, totalBytes }) };
  };
  if (base?.survey.snapshot) {
    const { source } = base;
    snapshot = 'seed' in source ? source.seed : join(work, 'snapshot');
    if ('seed' in source) revisionBump = source.revisionBump;
    else if ('backup' in source) await extract(source.backup, snapshot);
    else
      await downloadFromDataFolder(
        deps,
        { folder: source, what: base.survey.snapshot, to: snapshot },
        reading(base.survey.snapshot.bytes),
      );
  }
  for (const [{ source }, slots] of takes) {
    if (slots.length === 0 || !('on' in source)) continue;
    const to = join(work, `entries-${entries.length}`);
    await downloadFromDataFolder(deps, { folder: source, what: { slots }, to }, reading());
    entries.push(to);
  }
  return { snapshot, revisionBump, entries };
}

async function extract(backup: string, to: string): Promise<void> {
  const file = await open(to, 'w', 0o600);
  try {
    await readBackup(backup, (bytes) => file.writeFile(bytes));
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
