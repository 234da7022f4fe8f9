/**
 * The lines of a journal view. New lines scroll in until the operator pauses. Then the shown lines stay in place, older
 * lines can be loaded, and new lines are only counted.
 */
import type {
  JournalBatch,
  JournalCursor,
  JournalScope,
  JournalSource,
} from '../../electron/contract/monitoring/journal.ts';
import type { Failure } from '../../electron/contract/model/model.ts';
import { failureOf } from '../state/failure.ts';
import { followStream } from '../live/follow.ts';
import { engineNow } from '../state/clock.ts';
import { engineClient } from '../state/connection.ts';
import { createStore, type ReactiveStore } from '../state/store.ts';
import {
  appendJournalLines,
  firstLineCursor,
  lastLineCursor,
  type JournalLine,
  journalLineKey,
  MAX_JOURNAL_LINES,
  journalLinesOfBatch,
} from './lines.ts';

const PAGE_LINES = 1000;

export interface JournalFeedState {
  /** null: no answer yet. */
  readonly lines: readonly JournalLine[] | null;
  /** What is shown while paused. null: not paused, new lines are shown as they arrive. */
  readonly held: Held | null;
  readonly sources: ReadonlyMap<string, JournalSource>;
  readonly isLoading: boolean;
  readonly failure: Failure | null;
}

interface Held {
  readonly lines: readonly JournalLine[];
  /** The first line is the oldest one that exists. */
  readonly isWhole: boolean;
  /** There may be lines between the last one here and the live ones. */
  readonly isApart: boolean;
  /** Number of lines that arrived since the pause. */
  readonly newLines: number;
  /** The time that the operator jumped to. null: none. */
  readonly selectedUnixMs: number | null;
}

const now: JournalCursor = { atUnixMs: null, positions: {} };

export class JournalFeed {
  readonly store: ReactiveStore<JournalFeedState> = createStore<JournalFeedState>({
    lines: null,
    held: null,
    sources: new Map(),
    isLoading: false,
    failure: null,
  });
  readonly #of: JournalScope;
  /** Cancels the latest request for pages. */
  #asking = new AbortController();

  constructor(of: JournalScope) {
    this.#of = of;
  }

  /** Follows the journal until the returned function is called. */
  start(): () => void {
    return followStream({
      open: (client, signal) =>
        client.journal.watch({ of: this.#of, after: lastLineCursor(this.store.get().lines ?? []) }, { signal }),
      onValue: (batch) => this.#take(batch),
      onError: (error) => this.#set({ failure: failureOf(error) }),
      whenItEnds: 'reopen',
    });
  }

  #set(change: Partial<JournalFeedState>): void {
    this.store.set({ ...this.store.get(), ...change });
  }

  #take(batch: JournalBatch): void {
    const { lines, held } = this.store.get();
    const news = journalLinesOfBatch(batch);
    this.#set({
      lines: appendJournalLines(lines ?? [], news),
      held: held && { ...held, newLines: held.newLines + news.length },
      sources: this.#reported(batch.sources),
      failure: null,
    });
  }

  #reported(sources: readonly JournalSource[]): ReadonlyMap<string, JournalSource> {
    const known = new Map(this.store.get().sources);
    for (const source of sources) {
      const answeredAtUnixMs = source.answeredAtUnixMs ?? known.get(source.sourceId)?.answeredAtUnixMs ?? null;
      known.set(source.sourceId, { ...source, answeredAtUnixMs });
    }
    return known;
  }

  /** Ends the pause: shows new lines as they arrive. */
  readonly followEnd = (): void => {
    this.#asking.abort();
    this.#set({ held: null, isLoading: false, failure: null });
  };

  /** Pauses: the shown lines stay in place. */
  readonly hold = (): void => {
    const { held, lines } = this.store.get();
    const still = { isWhole: false, isApart: false, newLines: 0, selectedUnixMs: null };
    if (held === null && lines !== null) this.#set({ held: { ...still, lines } });
  };

  readonly loadEarlier = async (): Promise<void> => {
    this.hold();
    const place = firstLineCursor(this.store.get().held?.lines ?? []) ?? now;
    const [batch] = await this.#pages(place, ['before']);
    const { held } = this.store.get();
    if (batch === undefined || held === null) return;
    const lines = [...journalLinesOfBatch(batch), ...held.lines];
    const isApart = held.isApart || lines.length > MAX_JOURNAL_LINES;
    this.#set({ held: { ...held, lines: lines.slice(0, MAX_JOURNAL_LINES), isWhole: isEmpty(batch), isApart } });
  };

  readonly loadLater = async (): Promise<void> => {
    const newest = this.store.get().lines?.at(-1);
    const place = lastLineCursor(this.store.get().held?.lines ?? []);
    const [batch] = place === null ? [] : await this.#pages(place, ['after']);
    const { held } = this.store.get();
    if (batch === undefined || held === null) return;
    const lines = [...held.lines, ...journalLinesOfBatch(batch)].slice(-MAX_JOURNAL_LINES);
    // A short page does not mean the end: a node may not have answered, or its lines may be long.
    const meetsLive = newest !== undefined && lines.some((line) => journalLineKey(line) === journalLineKey(newest));
    this.#set({ held: { ...held, lines, isWhole: false, isApart: !(meetsLive && haveAnswered(batch)) } });
  };

  /** Jumps to the lines around the given time. */
  readonly goTo = async (selectedUnixMs: number): Promise<void> => {
    const place = { atUnixMs: Math.min(selectedUnixMs, engineNow()), positions: {} };
    const [before, after] = await this.#pages(place, ['before', 'after']);
    if (before === undefined || after === undefined) return;
    const lines = [...journalLinesOfBatch(before), ...journalLinesOfBatch(after)];
    this.#set({ held: { lines, isWhole: isEmpty(before), isApart: true, newLines: 0, selectedUnixMs } });
  };

  /** One page for each side. Empty if the request failed (`failure` is then set) or was cancelled by a newer one. */
  async #pages(from: JournalCursor, sides: readonly ('before' | 'after')[]): Promise<readonly JournalBatch[]> {
    this.#asking.abort();
    this.#asking = new AbortController();
    const { signal } = this.#asking;
    this.#set({ isLoading: true, failure: null });
    try {
      const ask = (take: 'before' | 'after') =>
        engineClient().journal.page({ of: this.#of, from, take, lines: PAGE_LINES }, { signal });
      const batches = await Promise.all(sides.map(ask));
      if (signal.aborted) return [];
      this.#set({ isLoading: false, sources: this.#reported(batches.flatMap(({ sources }) => sources)) });
      return batches;
    } catch (error) {
      if (!signal.aborted) this.#set({ isLoading: false, failure: failureOf(error) });
      return [];
    }
  }
}

/** Whether there are no lines. Unknown, so false, if a source did not answer. */
function isEmpty(batch: JournalBatch): boolean {
  return batch.entries.length === 0 && haveAnswered(batch);
}

function haveAnswered({ sources }: JournalBatch): boolean {
  return sources.every(({ problem }) => problem === null);
}
