/** Saves the data of an earlier generation as a backup. Changes nothing on the hosts. */
import { createReadStream } from 'node:fs';
import type { SaveOldGeneration } from '../../../backups/backups.ts';
import { type BackupWriteOptions, writeBackup } from '../../../backups/take-backup.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { SalvagePlan } from '../data-folders/pure/salvage-plan.ts';
import { type SurveyedDisk, withSalvagedSnapshot } from '../data-folders/salvage.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { planOldGenerationSalvage } from './from-set-aside.ts';

/** Throws FailureError `nothingSetAside`, and those of writing the file. */
export async function saveOldGeneration(
  deps: ClusterContext,
  ...[request, at]: Parameters<SaveOldGeneration>
): ReturnType<SaveOldGeneration> {
  const { cluster, generation, node } = request;
  const { plan, nodeName, untilUnixMs, doubts } = await planOldGenerationSalvage(
    deps,
    { cluster, generation, node },
    at,
  );
  // The backup gets its data's timestamp, so that it is not mistaken for a fresh backup.
  const file = { ...request, nowUnixMs: untilUnixMs ?? request.nowUnixMs };
  return { made: await saveSalvagedBackup(deps, { ...file, plan, nodeName }, at), doubts };
}

/** Writes what disks hold as a backup file. */
export function saveSalvagedBackup(
  deps: ClusterContext,
  {
    plan,
    nodeName,
    ...file
  }: BackupWriteOptions & { cluster: StoredCluster; plan: SalvagePlan<SurveyedDisk>; nodeName: string },
  at: Parameters<SaveOldGeneration>[1],
) {
  return withSalvagedSnapshot(deps, { ...at, cluster: file.cluster, plan }, (path, { slot, revision }) =>
    writeBackup(file, async (writer) => {
      for await (const chunk of createReadStream(path, { highWaterMark: 1 << 20, signal: at.signal }))
        await writer.add(chunk as Buffer);
      return { nodeName, slot, revision };
    }),
  );
}
