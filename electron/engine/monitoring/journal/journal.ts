/**
 * Merges the logs of several nodes: one page, or everything new as a subscription. The engine asks the nodes once a
 * second, and each returns at most one page. So a node that logs too much does not overload its host, the engine or the
 * reader. Omitted lines are counted.
 */
import type {
  JournalBatch,
  JournalCursor,
  JournalPageRequest,
  JournalWatchRequest,
} from '../../../contract/monitoring/journal.ts';
import { abortableSleep } from '../../state/basics/pause.ts';
import { mergeJournalEntries } from './merge.ts';
import { type JournalDeps, type LogSource, readLogSource, type LogSourcePage, logSourcesOf } from './source.ts';

/** Time between two requests to a source. */
const INTERVAL_MS = 1000;
/**
 * After this time, a batch is sent without the sources that have not answered. Their lines come with the next batch.
 */
const PATIENCE_MS = 500;
/** Reading may take at most this share of a host's time. A slow host is asked less often. */
const SHARE_OF_TIME = 1 / 10;
const FIRST_LINES = 500;
const LINES_A_SOURCE = 500;

/**
 * The lines next to a position in the merged log. Every source returns that many, so that no line is missing in
 * between.
 */
export async function journalPage(deps: JournalDeps, request: JournalPageRequest): Promise<JournalBatch> {
  return together(await readAll(deps, request), request);
}

function readAll(deps: JournalDeps, { of, ...request }: JournalPageRequest): Promise<LogSourcePage[]> {
  return Promise.all(logSourcesOf(deps, of).map((source) => readLogSource(source, request, deps.clock)));
}

function together(
  pages: readonly LogSourcePage[],
  { take, lines }: Pick<JournalPageRequest, 'take' | 'lines'>,
): JournalBatch {
  const entries = mergeJournalEntries(pages.map((page) => page.entries));
  return {
    entries: take === 'before' ? entries.slice(-lines) : entries.slice(0, lines),
    sources: pages.map((page) => page.source),
  };
}

/**
 * First the newest lines, or those after `after`. Then new lines once a second. Nothing is read while the reader does
 * not take a batch.
 */
export async function* watchJournal(
  deps: JournalDeps,
  request: JournalWatchRequest,
  signal: AbortSignal = new AbortController().signal,
): AsyncGenerator<JournalBatch, void, void> {
  const startedAtUnixMs = deps.clock();
  let place = request.after;
  if (place === null) {
    const newest = { from: { atUnixMs: null, positions: {} }, take: 'before', lines: FIRST_LINES } as const;
    const pages = await readAll(deps, { of: request.of, ...newest });
    yield together(pages, newest);
    place = { atUnixMs: startedAtUnixMs, positions: lastPositions(pages) };
  }
  const followed = new Map<string, FollowedSource>();
  while (!signal.aborted) {
    const sources = logSourcesOf(deps, request.of);
    const round = sources.map((source) => {
      const known = followed.getOrInsertComputed(source.sourceId, () => new FollowedSource(source.sourceId, place));
      return known.ask(source, deps.clock);
    });
    await Promise.race([Promise.all(round), abortableSleep(PATIENCE_MS, signal)]);
    const news = sources.flatMap(({ sourceId }) => followed.get(sourceId)?.news() ?? []);
    if (news.length > 0)
      yield {
        entries: mergeJournalEntries(news.map((page) => page.entries)),
        sources: news.map((page) => page.source),
      };
    await abortableSleep(INTERVAL_MS, signal);
  }
}

function lastPositions(pages: readonly LogSourcePage[]): Record<string, string> {
  const last = pages.flatMap(({ entries }) => entries.at(-1) ?? []);
  return Object.fromEntries(last.map(({ sourceId, position }) => [sourceId, position]));
}

/** One source of a subscription: the last position that was read, and the page that was not sent yet. */
class FollowedSource {
  #place: JournalCursor;
  readonly #sourceId: string;
  #asking: Promise<void> | null = null;
  #notBefore = 0;
  #page: LogSourcePage | null = null;

  constructor(sourceId: string, place: JournalCursor) {
    this.#sourceId = sourceId;
    this.#place = place;
  }

  /**
   * Resolves when the source has answered. Resolves immediately if a page is waiting to be sent, or if it is too early
   * to ask again.
   */
  ask(source: LogSource, clock: () => number): Promise<void> {
    if (this.#asking === null && this.#page === null && performance.now() >= this.#notBefore)
      this.#asking = this.#read(source, clock).finally(() => {
        this.#asking = null;
      });
    return this.#asking ?? Promise.resolve();
  }

  async #read(source: LogSource, clock: () => number): Promise<void> {
    const startedAt = performance.now();
    const page = await readLogSource(source, { from: this.#place, take: 'newest', lines: LINES_A_SOURCE }, clock);
    const tookMs = performance.now() - startedAt;
    this.#notBefore = startedAt + Math.min(tookMs / SHARE_OF_TIME, 10 * INTERVAL_MS);
    const last = page.entries.at(-1);
    if (last) this.#place = { ...this.#place, positions: { [this.#sourceId]: last.position } };
    this.#page = page;
  }

  /** The page that was not sent yet. []: nothing new. */
  news(): LogSourcePage | [] {
    const page = this.#page;
    this.#page = null;
    return page ?? [];
  }
}
