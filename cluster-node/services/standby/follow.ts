/** Watches all keys of the source, and proposes each revision as one command. */
import type { WatchResponse } from '../../shared/contract/etcd/rpc.ts';
import { changesOfNextRevision } from './compare.ts';
import { RevisionCollector, sourceChangeOf } from './followed-revision.ts';
import { type StandbyDeps, StandbyStopError } from './source.ts';
import { createStampLookup } from './source-stamps.ts';

/** Limits on the commands that are proposed and not applied. */
const MAX_PENDING = 1024;
const MAX_PENDING_BYTES = 8 * 2 ** 20;

/** Follows until the watch or a proposal fails, and then throws. Throws StandbyStopError if trying again cannot help. */
export async function followRevisions(deps: StandbyDeps): Promise<void> {
  const { source, node, clock, signal } = deps;
  await node.catchUp();
  let next = node.machine.revision + 1;
  const failed = Promise.withResolvers<never>();
  const pending = new Set<Promise<void>>();
  let pendingBytes = 0;
  let isOver = false;
  const stampOf = createStampLookup(source, clock);

  const begin = (revision: number) => {
    if (revision !== next++) throw new StandbyStopError('differs', `the source has skipped revision ${next - 1}`);
    return new RevisionCollector(revision);
  };

  const condense = async (changes: RevisionCollector) => {
    await Promise.all(pending);
    if (node.machine.revision !== changes.revision - 1)
      throw new Error(`revision ${changes.revision} is not the next one`);
    changes.condense(node.machine);
  };

  const propose = async (changes: RevisionCollector) => {
    const { revision } = changes;
    const stamp = await stampOf(revision);
    if (changes.isLarge) await condense(changes);
    signal.throwIfAborted();
    if (isOver) throw new Error('an earlier revision has failed');
    const { request, bytes } = changes.finish();
    const applied: Promise<void> = node
      .propose({ kind: 'follow', request }, stamp)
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

  const readNextRevision = async () => {
    await Promise.all(pending);
    if (node.machine.revision !== next - 1) throw new Error(`revision ${next} is not the next one`);
    let changes: RevisionCollector | null = null;
    // A read of a future revision fails like that of a compacted one.
    if ((await source.revision()) >= next)
      for await (const change of changesOfNextRevision(deps)) {
        (changes ??= begin(next)).add(change);
        if (changes.isFull) await condense(changes);
      }
    if (changes === null) throw new Error('the source has cancelled the watch');
    await propose(changes);
  };

  /** A response may hold many revisions, and a revision may continue in the next response if this one is a fragment. */
  const watch = async () => {
    let held: RevisionCollector | null = null;
    for await (const response of source.watch(next)) {
      // A Synod source cancels a watch at a revision that is too large to send.
      if (response.canceled && !response.created && response.compactRevision === 0n && held === null) return;
      for (const change of changesIn(response)) {
        const revision = Number(change.pair.modRevision);
        if (held?.revision !== revision) {
          if (held !== null) await propose(held);
          held = begin(revision);
        }
        held.add(change);
        if (held.isFull) await condense(held);
      }
      if (held === null || response.fragment || response.events.length === 0) continue;
      await propose(held);
      held = null;
    }
    throw new Error('the source has ended the watch');
  };
  const follow = async () => {
    for (;;) await watch().then(readNextRevision);
  };
  // A quiet watch would not notice that a proposal has failed.
  await Promise.race([follow(), failed.promise]).finally(() => (isOver = true));
}

function changesIn({ events, canceled, cancelReason, compactRevision }: WatchResponse) {
  if (compactRevision > 0n)
    throw new StandbyStopError('compacted', `the source has compacted its history up to revision ${compactRevision}`);
  if (canceled) throw new Error(`the source has cancelled the watch: ${cancelReason}`);
  return events.map(sourceChangeOf);
}
