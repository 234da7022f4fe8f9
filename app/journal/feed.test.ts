import { expect, it, onTestFinished } from 'vitest';
import type { JournalBatch, JournalPageRequest } from '../../electron/contract/monitoring/journal.ts';
import { engineConnectionStore, type EngineClient } from '../state/connection.ts';
import { JournalFeed } from './feed.ts';

/** The lines from `from` to `to`, one per millisecond. */
function batchOf(from: number, to: number, problem: string | null = null): JournalBatch {
  const entries = Array.from({ length: to - from }, (_, index) => {
    const at = from + index;
    return { sourceId: 'n-1', position: `${at}`, atUnixMs: at, level: 30, line: `line ${at}`, identifier: null };
  });
  const source = { sourceId: 'n-1', answeredAtUnixMs: 1, note: null, skippedLines: 0, clockOffsetMs: 0 };
  return { entries, sources: [{ ...source, problem }] };
}

/** A journal of 5,000 lines, of which the last 500 arrived live. */
async function openFeed(page: (request: JournalPageRequest) => Promise<JournalBatch>) {
  const watch = async function* (_: unknown, { signal }: { signal: AbortSignal }) {
    yield batchOf(4500, 5000);
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
  };
  const client = { journal: { watch: async (...args: Parameters<typeof watch>) => watch(...args), page } };
  engineConnectionStore.set({
    ...engineConnectionStore.get(),
    state: 'online',
    client: client as unknown as EngineClient,
  });
  const feed = new JournalFeed({ kind: 'host', hostId: 'h-1' });
  onTestFinished(feed.start());
  await new Promise<void>((resolve) => {
    onTestFinished(feed.store.subscribe(() => feed.store.get().lines !== null && resolve()));
  });
  return feed;
}

it('the log viewer loads later lines without a gap, and counts as having reached the newest line only if every log source answers', async () => {
  let problem: string | null = null;
  const feed = await openFeed(async ({ from, take }) => {
    const at = Number(from.positions['n-1'] ?? from.atUnixMs);
    return take === 'before' ? batchOf(at - 1000, at) : batchOf(at + 1, Math.min(at + 1001, 5000), problem);
  });
  const shown = () => {
    const { lines = [], isApart } = feed.store.get().held ?? {};
    return [lines.length, lines.at(-1)?.atUnixMs, isApart];
  };
  await feed.goTo(3100);
  expect(shown()).toEqual([2000, 4100, true]);
  problem = 'It does not answer.';
  await feed.loadLater();
  expect(shown()).toEqual([2899, 4999, true]);
  problem = null;
  await feed.loadLater();
  expect(shown()).toEqual([2899, 4999, false]);
});

it('the log viewer discards a page of lines that arrives after the user has jumped to another time or back to the live tail', async () => {
  const answers: (() => void)[] = [];
  const feed = await openFeed(
    ({ from, take }) =>
      new Promise((resolve) => {
        const at = from.atUnixMs ?? 0;
        answers.push(() => resolve(take === 'before' ? batchOf(at - 10, at) : batchOf(at, at + 10)));
      }),
  );
  const earlier = feed.loadEarlier();
  const moved = feed.goTo(1000);
  for (const answer of answers.toReversed()) answer();
  await Promise.all([earlier, moved]);
  expect(feed.store.get().held?.lines.map(({ atUnixMs }) => atUnixMs)).toEqual(
    Array.from({ length: 20 }, (_, index) => 990 + index),
  );
  const late = feed.goTo(2000);
  feed.followEnd();
  for (const answer of answers) answer();
  await late;
  expect(feed.store.get()).toMatchObject({ held: null, isLoading: false });
});
