import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Logger } from 'pino';
import { stagedInputsFolder } from '../../shared/contract/host/host-layout.ts';
import type { LoadedNodeConfig } from './load-config.ts';

/**
 * Deletes what recoveries have staged on this host. It may be the only copy of some writes until the cluster serves,
 * whether the recovery has committed or was abandoned. After a failure, the next start tries again.
 */
export async function removeStagedInputs(parts: { loaded: Pick<LoadedNodeConfig, 'firstStartPath'>; logger: Logger }) {
  await rm(stagedInputsFolder(dirname(parts.loaded.firstStartPath)), { recursive: true, force: true }).catch(
    (err: unknown) => parts.logger.warn({ err }, 'cannot delete what a recovery has staged'),
  );
}
