/** Keeps a file that exists while authentication is on, so that a restore knows this even if no node runs. */
import { dirname, join } from 'node:path';
import type { Logger } from 'pino';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { rawCodec, StateFile } from '../../storage/state-file.ts';

/** Call the returned function periodically. */
export function createAuthMarker(
  { loaded, logger }: { loaded: { firstStartPath: string }; logger: Pick<Logger, 'warn'> },
  isEnabled: () => boolean,
): () => void {
  const file = new StateFile(join(dirname(loaded.firstStartPath), nodeLayout.authMarker), rawCodec, logger);
  let isMarked = file.readSync() !== null;
  return () => {
    if (isMarked === isEnabled()) return;
    isMarked = !isMarked;
    void file.write(isMarked ? Buffer.alloc(0) : null);
  };
}
