import { implement } from '@orpc/server';
import { type BackupContent, backupCalls, type RestoreRequest } from '../../../contract/backup.ts';
import type { Operation } from '../../../contract/model.ts';
import type { BackupChange } from '../../../contract/scheduled-backups.ts';
import { readBackup } from './backup-file.ts';
import { type BackupParts, beginBackup, listTakenBackups } from './backups.ts';
import { browseFolder } from './browse-folder.ts';
import type { Fetched } from './fetched.ts';
import { gathered, listAt, listEach, placesOf, type ScheduledParts, withPieces } from './scheduled.ts';
import { testBackup } from './test-backup.ts';

const os = implement(backupCalls);

export interface BackupCallParts extends ScheduledParts, BackupParts {
  readonly fetched: Fetched;
  /** Creates the new cluster. This folder may not import `clusters/`, which does it. */
  readonly restore: (
    request: RestoreRequest,
  ) => Promise<{ readonly operation: Operation; readonly clusterId: string; readonly manifest: BackupContent }>;
  /** Likewise. */
  readonly configure: (request: BackupChange & { clusterId: string; why: string | null }) => Promise<Operation>;
}

export function backupHandlers(parts: BackupCallParts) {
  const { fetched, restore, configure } = parts;
  return os.router({
    take: os.take.handler(({ input }) => beginBackup(parts, input)),
    list: os.list.handler(({ input }) => listTakenBackups(parts, input.clusterId)),
    browse: os.browse.handler(({ input }) => browseFolder(input.folder)),
    verify: os.verify.handler(({ input }) => readBackup(input.path)),
    restore: os.restore.handler(async ({ input }) => {
      const { operation, clusterId, manifest } = await restore(input);
      return { operationId: operation.operationId, clusterId, manifest };
    }),
    configure: os.configure.handler(({ input }) => configure(input)),
    test: os.test.handler(({ input }) => testBackup(parts, input.clusterId)),
    scheduled: os.scheduled.handler(async ({ input: { clusterId } }) =>
      gathered(await withPieces(await listEach(await placesOf(parts, parts.store.cluster(clusterId)), clusterId))),
    ),
    stored: os.stored.handler(({ input }) => listAt(parts, input.location, input.login)),
    open: os.open.handler(async ({ input }) => ({ path: await fetched.open(input) })),
    save: os.save.handler(async ({ input }) => ({ path: await fetched.save(input, input.to) })),
  });
}
