/** Saves the data of an earlier generation as a backup. Changes nothing on the hosts. */
import { createReadStream } from 'node:fs';
import type { SaveOldGeneration } from '../../../backups/backups.ts';
import { writeBackup } from '../../../backups/take-backup.ts';
import { withSalvagedSnapshot } from '../data-folders/salvage.ts';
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
  const made = await withSalvagedSnapshot(deps, { ...at, cluster, plan }, (path, { slot, revision }) =>
    // The backup gets its data's timestamp, so that it is not mistaken for a fresh backup.
    writeBackup({ ...request, nowUnixMs: untilUnixMs ?? request.nowUnixMs }, async (writer) => {
      for await (const chunk of createReadStream(path, { highWaterMark: 1 << 20, signal: at.signal }))
        await writer.add(chunk as Buffer);
      return { nodeName, slot, revision };
    }),
  );
  return { made, doubts };
}
