/**
 * The runs that a failing disk ended, in a file beside the node's `born.json`. The flight record is on the disk that
 * failed, and the log may not survive the reset of the host that often follows.
 */
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { jsonCodec, StateFile } from '../../storage/state-file.ts';
import { nodeExitDetailsSchema } from '../../shared/contract/common/error-kinds.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { replaceFileSync } from '../../storage/files.ts';

const KEPT_EXITS = 20;
const exitsSchema = z.array(nodeExitDetailsSchema.extend({ atUnixMs: z.number() }));
type Exits = z.infer<typeof exitsSchema>;

export const diskErrorExitsPathOf = (firstStartPath: string) => join(dirname(firstStartPath), nodeLayout.diskExits);

/** Synchronous, because the node must do nothing more after a failed write. Never throws. */
export function recordDiskErrorExit(path: string, exit: Exits[number]): void {
  try {
    const exits = [...(fileAt(path).readSync() ?? []), exit].slice(-KEPT_EXITS);
    replaceFileSync(path, JSON.stringify(exits), { isDurable: true });
  } catch {
    // This folder may be on the same disk. Then only the log records the exit.
  }
}

/** Oldest first. Empty if the file is missing or damaged. */
export async function readDiskErrorExits(path: string): Promise<Exits> {
  return (await fileAt(path).read()) ?? [];
}

const fileAt = (path: string) => new StateFile(path, jsonCodec(exitsSchema));
