/** Saves the data of an earlier generation as a backup. Changes nothing on the hosts. */
import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { SaveOldGeneration } from '../../../backups/backups.ts';
import { writeBackup } from '../../../backups/take-backup.ts';
import { writeSalvagedSnapshot } from '../data-folders/salvage.ts';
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
  // A restore or recovery may build its seed at the same time.
  const folder = join(dirname(deps.seeds.pathOf(cluster.clusterId)), `saving-${randomBytes(4).toString('hex')}`);
  try {
    const to = join(folder, 'snapshot');
    const { slot, revision } = await writeSalvagedSnapshot(deps, { plan, to }, at);
    // The backup gets its data's timestamp, so that it is not mistaken for a fresh backup.
    const made = await writeBackup({ ...request, nowUnixMs: untilUnixMs ?? request.nowUnixMs }, async (writer) => {
      for await (const chunk of createReadStream(to, { highWaterMark: 1 << 20, signal: at.signal }))
        await writer.add(chunk as Buffer);
      return { nodeName, slot, revision };
    });
    return { made, doubts };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
