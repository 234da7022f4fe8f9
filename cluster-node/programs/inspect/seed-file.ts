/** Writes a machine as the snapshot file that a generation begins with. */
import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { SalvagedSnapshot } from '../../shared/contract/cluster/salvage.ts';
import type { MachineSnapshot } from '../../kv/snapshot-view.ts';
import { syncFolder } from '../../storage/files.ts';
import { SnapshotEncoder } from '../../storage/snapshot-file.ts';

/** The file is durable when this resolves. */
export async function writeSeedSnapshot(
  view: MachineSnapshot,
  path: string,
): Promise<Omit<SalvagedSnapshot, 'revision' | 'keys'>> {
  const { slot } = view;
  // Leave the cluster ID and the configuration empty: a cluster that starts from this file has its own.
  const encoder = new SnapshotEncoder({ clusterId: '', slot, configuration: new Uint8Array(0) });
  const hash = createHash('sha256');
  const file = await open(path, 'w', 0o600);
  // One block goes to the disk while the next is encoded. The encoder reuses its memory, so that block is a copy.
  let writing = Promise.resolve();
  const write = async (bytes: Buffer) => {
    await writing;
    writing = file.writeFile(Buffer.from(bytes));
    hash.update(bytes);
  };
  try {
    await write(encoder.start());
    for (const chunk of view.chunks()) for (const block of encoder.add(chunk)) await write(block);
    const { bytes, info } = encoder.finish();
    await write(bytes);
    await writing;
    await file.sync();
    await syncFolder(dirname(path));
    return { slot, sha256: hash.digest('hex'), bytes: info.fileBytes };
  } finally {
    await file.close();
  }
}
