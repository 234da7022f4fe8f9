/** The options of a restore to a moment, and the replay that makes a backup of it. */
import type { RestoreTarget } from '../../cluster-node/contract/replay.ts';
import { type ReplayedBackup, type ReplayRequest, replayedIn } from '../contract/restore.ts';
import type { EngineClient } from '../serve/engine-socket.ts';
import type { OtherOptions } from './again.ts';
import { locationOf, s3LoginOf, type sourceOptions } from './backup-source.ts';
import type { Values } from './command.ts';
import { Interrupted, UsageError } from './context.ts';
import { keepTelling } from './follow.ts';
import { timeOf, wholeNumber } from './options.ts';
import { interrupt, onFirstInterrupt } from './signals.ts';
import { readSecretFile } from './text-input.ts';

export const momentOptions = {
  '--at <time>': {
    about: 'restore this moment: how long ago (10m), a time (14:02), a date and time, or latest',
    conflicts: ['revision'],
  },
  '--revision <number>': { about: 'restore this revision', parse: wholeNumber(1, Number.MAX_SAFE_INTEGER) },
  '--cluster <cluster>': 'name or id of the cluster whose moment it is, if that is unclear',
};
type MomentValues = Values<typeof momentOptions>;

/** null: no moment is asked for. Throws UsageError. */
export function targetOf({ at, revision }: MomentValues): RestoreTarget | null {
  if (revision !== undefined) return { kind: 'revision', revision };
  if (at === undefined) return null;
  if (at.trim().toLowerCase() === 'latest') return { kind: 'latest' };
  const atUnixMs = timeOf('--at', at);
  if (atUnixMs > Date.now()) throw new UsageError(`--at ${at}: that is in the future`);
  return { kind: 'time', atUnixMs };
}

/** Options that mean the same moment later, when "10m" and "latest" do not. */
export function pinnedTo(target: RestoreTarget, { manifest }: ReplayedBackup): OtherOptions {
  if (target.kind === 'time') return { '--at': new Date(manifest.createdAtUnixMs).toISOString() };
  return { '--at': null, '--revision': String(manifest.revision) };
}

/** `place`: the store as it was typed. Ctrl-C lets the engine delete what it has decrypted. */
export async function replayMoment(
  client: EngineClient,
  { place, ...wanted }: Pick<ReplayRequest, 'target' | 'into'> & { readonly place: string | undefined },
  given: MomentValues & Values<typeof sourceOptions>,
): Promise<ReplayedBackup> {
  const request: ReplayRequest = {
    ...wanted,
    typed: given.at,
    cluster: given.cluster,
    from: place === undefined ? undefined : locationOf(place),
    identity: given.identity === undefined ? undefined : await readSecretFile(given.identity, '--identity'),
    login: await s3LoginOf(given),
  };
  const left = new AbortController();
  const stopListening = onFirstInterrupt(() => {
    interrupt();
    left.abort();
  });
  const startedAtMs = performance.now();
  let doing = 'listing the store';
  const stopTelling = keepTelling(() => [
    `  ${Math.round((performance.now() - startedAtMs) / 1000)} s so far: ${doing}`,
  ]);
  try {
    return await replayedIn(client.restores.replay(request, { signal: left.signal }), ({ text }) => (doing = text));
  } catch (error) {
    if (!left.signal.aborted) throw error;
    throw new Interrupted({
      kind: 'interrupted',
      message: 'The replay was stopped. Nothing was changed.',
      nextStep: 'Run the command again to begin anew.',
    });
  } finally {
    stopTelling();
    stopListening();
  }
}
