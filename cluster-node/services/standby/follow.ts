/** Watches all keys of the source, and proposes each revision as one command. */
import type { WatchResponse } from '../../shared/contract/etcd/rpc.ts';
import {
  commandBytesOf,
  followedRevisionOf,
  hasManyDeletions,
  type SourceChange,
  sourceChangeOf,
} from './followed-revision.ts';
import { type StandbyDeps, StandbyStopError } from './source.ts';

/** Limits on the commands that are proposed and not applied. */
const MAX_PENDING = 1024;
const MAX_PENDING_BYTES = 8 * 2 ** 20;

/** Follows until the watch or a proposal fails, and then throws. Throws StandbyStopError if trying again cannot help. */
export async function followRevisions({ source, node, signal }: StandbyDeps): Promise<void> {
  await node.catchUp();
  let next = node.machine.revision + 1;
  const failed = Promise.withResolvers<never>();
  const pending = new Set<Promise<void>>();
  let pendingBytes = 0;
  let isOver = false;

  const propose = async (revision: number, changes: readonly SourceChange[]) => {
    if (revision !== next++) throw new StandbyStopError('differs', `the source has skipped revision ${next - 1}`);
    if (hasManyDeletions(changes)) await Promise.all(pending);
    signal.throwIfAborted();
    if (isOver) throw new Error('an earlier revision has failed');
    const bytes = commandBytesOf(changes);
    const request = followedRevisionOf(revision, changes, node.machine);
    const applied: Promise<void> = node
      .propose({ kind: 'follow', request })
      .then((outcome) => {
        if (outcome === 'differs') throw new StandbyStopError('differs', `revision ${revision} does not fit the keys`);
        if (outcome === 'outdated') throw new Error(`revision ${revision} was not the next one`);
        pending.delete(applied);
        pendingBytes -= bytes;
      })
      .catch((error: unknown) => {
        isOver = true;
        failed.reject(error);
      });
    pending.add(applied);
    pendingBytes += bytes;
    if (pending.size >= MAX_PENDING || pendingBytes >= MAX_PENDING_BYTES) await Promise.all(pending);
  };

  const watch = async () => {
    for await (const { revision, changes } of revisionsIn(source.watch(next))) await propose(revision, changes);
    throw new Error('the source has ended the watch');
  };
  // A quiet watch would not notice that a proposal has failed.
  await Promise.race([watch(), failed.promise]).finally(() => (isOver = true));
}

/** A response may hold many revisions, and a revision may continue in the next response if this one is a fragment. */
async function* revisionsIn(responses: AsyncIterable<WatchResponse>) {
  const held = { revision: 0, changes: [] as SourceChange[] };
  const release = () => (held.changes.length === 0 ? [] : [{ ...held, changes: held.changes.splice(0) }]);
  for await (const { events, fragment, canceled, cancelReason, compactRevision } of responses) {
    if (compactRevision > 0n)
      throw new StandbyStopError('compacted', `the source has compacted its history up to revision ${compactRevision}`);
    if (canceled) throw new Error(`the source has cancelled the watch: ${cancelReason}`);
    for (const change of events.map(sourceChangeOf)) {
      const revision = Number(change.pair.modRevision);
      if (held.revision !== revision) yield* release();
      held.revision = revision;
      held.changes.push(change);
    }
    if (!fragment && events.length > 0) yield* release();
  }
}
