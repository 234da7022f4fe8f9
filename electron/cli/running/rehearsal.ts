/** `backup verify` of a cluster or a destination. */
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { parseBackupName } from '../../../cluster-node/shared/contract/services/backups.ts';
import { describeRehearsal, type LastRehearsals } from '../../contract/changes/rehearsal.ts';
import { isLocalPath } from '../../shared/local-paths.ts';
import { resolveBackupLocation, readBackupSecrets, type backupSourceOptions } from './backup-source.ts';
import type { CommandArgs } from '../parsing/command.ts';
import { printResult } from '../printing/result.ts';
import { followReplay } from './restore-point.ts';
import { awaitObservedCluster, awaitObservedFleet } from './observed.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import { formatSecond } from '../printing/times.ts';

/** false: the text names a single backup, or a local path that is no directory. */
export function isBackupDestination(typed: string): boolean {
  const location = resolveBackupLocation(typed);
  if (!isLocalPath(location)) return parseBackupName(basename(location)) === null;
  try {
    return statSync(location).isDirectory();
  } catch {
    return false;
  }
}

export async function runRestoreRehearsal(
  client: ReadOnlyClient,
  given: CommandArgs<typeof backupSourceOptions> & { file?: string; cluster?: string },
): Promise<void> {
  const { file, cluster } = given;
  const request = {
    cluster,
    from: file === undefined ? undefined : resolveBackupLocation(file),
    ...(await readBackupSecrets(given)),
  };
  // The engine compares the result with what the nodes report.
  if (file === undefined) request.cluster = (await awaitObservedCluster(client, cluster)).name;
  else await awaitObservedFleet(client);
  const rehearsal = await followReplay((signal) => client.restores.rehearse(request, { signal }));
  const { problems, notes } = rehearsal;
  printResult(given, { ok: problems.length === 0, rehearsal }, () => [
    ...describeRehearsal(rehearsal, formatSecond),
    ...problems.flatMap(({ message, nextStep }) => [`problem: ${message}`, `  next: ${nextStep}`]),
    ...notes.map((text) => `note: ${text}`),
  ]);
}

export function describeRestoreRehearsals({ succeeded, failed, isOutdated }: LastRehearsals): string[] {
  const since = isOutdated
    ? ', but the destination, the encryption keys or the generation have changed since.'
    : succeeded?.warning
      ? `, but ${succeeded.warning}`
      : '.';
  return [
    ...(failed ? [`The last restore rehearsal failed at ${formatSecond(failed.atUnixMs)}: ${failed.message}`] : []),
    ...(succeeded ? [`A restore rehearsal last succeeded at ${formatSecond(succeeded.startedAtUnixMs)}${since}`] : []),
  ];
}
