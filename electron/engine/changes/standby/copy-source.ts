/** Downloads the snapshot that a standby starts from. */
import { mkdir, mkdtemp, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { takeBackup } from '../../backups/take-backup.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import type { StepProgressReporter } from '../../state/operations/operations.ts';
import { createTransferReporter } from '../../state/operations/transfer.ts';
import type { ClusterContext } from '../install/host/context.ts';
import type { SourceFacts } from './check-source.ts';
import { withSourceClient } from './source-login.ts';

interface Copy {
  readonly facts: SourceFacts;
  /** The download goes through this host if this computer cannot reach the source. */
  readonly hostId: string;
  readonly signal: AbortSignal;
  readonly report: StepProgressReporter;
}

/** Calls `use` with the path of a backup or of etcd's snapshot, and then deletes it. Throws FailureError `backupFailed`. */
export async function withSourceSnapshot<Result>(
  deps: ClusterContext,
  copy: Copy,
  use: (path: string) => Promise<Result>,
) {
  await mkdir(deps.seeds.downloadsDir, { recursive: true, mode: 0o700 });
  const folder = await mkdtemp(join(deps.seeds.downloadsDir, 'source'));
  try {
    const path = join(folder, 'snapshot');
    const cluster = deps.store.getCluster(copy.facts.source.clusterId ?? '');
    if (cluster === null) await saveEtcdSnapshot(deps, copy, path);
    else {
      const routes = await deps.routes.asConsole(cluster, deps.store.listMembers(cluster.clusterId));
      await takeBackup({ cluster, routes, path, force: false, nowUnixMs: deps.clock() }, copy);
    }
    return await use(path);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function saveEtcdSnapshot({ routes }: ClusterContext, { facts, hostId, signal, report }: Copy, path: string) {
  const failures: string[] = [];
  for (const endpoint of facts.source.endpoints) {
    await using file = await open(path, 'w', 0o600);
    const tell = createTransferReporter(report);
    let sentBytes = 0;
    try {
      return await withSourceClient(routes.throughHost(hostId, endpoint, null), facts.login, async (client) => {
        // This computer may reach another cluster under the same name.
        const { header } = await client.range({ key: Uint8Array.of(0), countOnly: true });
        if (String(header?.clusterId) !== facts.source.etcdClusterId)
          throw new Error(`${endpoint}: another cluster answers this computer`);
        for await (const { blob, remainingBytes } of client.snapshot()) {
          signal.throwIfAborted();
          await file.writeFile(blob);
          tell({ sentBytes: (sentBytes += blob.length), totalBytes: sentBytes + Number(remainingBytes) });
        }
      });
    } catch (error) {
      signal.throwIfAborted();
      failures.push(failureOf(error).message);
    }
  }
  throw new FailureError({
    kind: 'backupFailed',
    message: `The source's snapshot could not be saved: ${failures.join('; ')}.`,
    nextStep: 'Nothing was changed. Fix the problem, then run it again.',
  });
}
