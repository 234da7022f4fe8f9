/** The options of a point-in-time restore, and the replay that creates a backup of the restore point. */
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { parseBackupName } from '../../../cluster-node/shared/contract/services/backups.ts';
import type { RestoreTarget } from '../../../cluster-node/shared/contract/services/replay.ts';
import { nameSchema } from '../../contract/model/model.ts';
import {
  type ReplayedBackup,
  type ArchiveReplayProgress,
  type ArchiveReplayRequest,
  awaitReplayResult,
} from '../../contract/changes/restore.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import type { OptionOverrides } from '../printing/rerun-command.ts';
import { resolveBackupLocation, readBackupSecrets, type backupSourceOptions } from './backup-source.ts';
import type { OptionValues } from '../parsing/command.ts';
import { Interrupted, UsageError } from '../printing/errors.ts';
import { withWaitIndicator } from './progress.ts';
import { parseTimeOption, integerParser } from '../parsing/options.ts';
import { markCommandInterrupted, onFirstInterrupt } from '../starting/signals.ts';

export const restorePointOptions = {
  '--at <time>': {
    about: 'point in time to restore: a relative time (10m), a time of day (14:02), a date and time, or "latest"',
    conflicts: ['revision'],
  },
  '--revision <number>': {
    about: 'restore the data as of this revision',
    parse: integerParser(1, Number.MAX_SAFE_INTEGER),
  },
  '--cluster <cluster>': 'with --at or --revision, the cluster whose backups are read; otherwise, an alias for --into',
};
type RestorePointValues = OptionValues<typeof restorePointOptions>;

/** null: no restore point was requested. Throws UsageError. */
export function restoreTargetOf({ at, revision }: RestorePointValues): RestoreTarget | null {
  if (revision !== undefined) return { kind: 'revision', revision };
  if (at === undefined) return null;
  if (at.trim().toLowerCase() === 'latest') return { kind: 'latest' };
  const atUnixMs = parseTimeOption('--at', at);
  if (atUnixMs > Date.now()) throw new UsageError(`--at ${at}: that time is in the future`);
  return { kind: 'time', atUnixMs };
}

/** Options with an absolute time, because a relative time such as "10m" changes its meaning. */
export function absoluteRestorePointOptions({ kind }: RestoreTarget, { manifest }: ReplayedBackup): OptionOverrides {
  return kind === 'time' && manifest ? { '--at': new Date(manifest.createdAtUnixMs).toISOString() } : {};
}

/** A plain name that is not an existing local path is taken as a cluster's name. Throws UsageError. */
export function replaySourceOf(
  place: string | undefined,
  { cluster }: RestorePointValues,
): Pick<ArchiveReplayRequest, 'from' | 'cluster'> {
  if (place === undefined) return { cluster };
  const here = statSync(place, { throwIfNoEntry: false });
  if (here === undefined && cluster === undefined && nameSchema.safeParse(place).success) return { cluster: place };
  if (here?.isFile() && parseBackupName(basename(place)) === null)
    throw new UsageError(
      `${place} contains only one point in time. With --at or --revision, specify a backup destination or omit the argument`,
    );
  return { cluster, from: resolveBackupLocation(place) };
}

/** `place`: the backup destination as it was typed. */
export async function replayToRestorePoint(
  client: EngineClient,
  { place, ...wanted }: Pick<ArchiveReplayRequest, 'target' | 'into'> & { readonly place: string | undefined },
  given: RestorePointValues & OptionValues<typeof backupSourceOptions>,
): Promise<ReplayedBackup> {
  const request: ArchiveReplayRequest = {
    ...wanted,
    typed: given.at,
    ...replaySourceOf(place, given),
    ...(await readBackupSecrets(given)),
  };
  return followReplay((signal) => client.restores.replay(request, { signal }));
}

/** Shows the progress. Ctrl-C lets the engine delete what it has decrypted. */
export async function followReplay<Done extends { kind: 'done' }>(
  begin: (signal: AbortSignal) => Promise<AsyncIterable<ArchiveReplayProgress | Done>>,
): Promise<Omit<Done, 'kind'>> {
  const left = new AbortController();
  const stopListening = onFirstInterrupt(() => {
    markCommandInterrupted();
    left.abort();
  });
  let doing = 'listing the backup destination';
  try {
    const result = awaitReplayResult<Done>(begin(left.signal), ({ text }) => (doing = text));
    return await withWaitIndicator(() => doing, result);
  } catch (error) {
    if (!left.signal.aborted) throw error;
    throw new Interrupted(
      'The replay was stopped. Nothing was changed.',
      'Run the command again to restart the replay.',
    );
  } finally {
    stopListening();
  }
}
