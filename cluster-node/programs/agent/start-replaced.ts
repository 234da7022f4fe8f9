/** Starts a node of a replaced cluster. The node finds a note, refuses clients, and freezes its cluster. */
import { open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import type { Replacement } from '../../shared/contract/clients/standby.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { nullIfMissing } from '../../storage/errors.ts';
import type { NodeFolder } from './node-folders.ts';

/** No note may outlast the next start by a console, because the cluster may have been thawed by then. */
export async function startAsReplaced(
  { downtimePath }: Pick<NodeFolder, 'downtimePath'>,
  replacement: Replacement | undefined,
  start: () => Promise<ServiceState>,
): Promise<ServiceState> {
  const path = join(dirname(downtimePath), nodeLayout.replacement);
  // An earlier start has left its note if the node never came up. A folder that cannot be changed has none.
  await rm(path, { force: true }).catch(() => undefined);
  if (replacement === undefined) {
    await rm(join(dirname(path), nodeLayout.pendingFreeze), { force: true }).catch(() => undefined);
    return start();
  }
  // The agent may be root, so it follows no link in the node's folder. A new node has no folder yet, and no data.
  const file = await open(path, 'wx').catch(nullIfMissing);
  try {
    await file?.writeFile(JSON.stringify(replacement));
    await file?.chmod(0o644);
  } finally {
    await file?.close();
  }
  let isStillStarting = false;
  try {
    const state = await start();
    isStillStarting = state.reason !== null;
    return state;
  } finally {
    if (!isStillStarting) await rm(path, { force: true });
  }
}
