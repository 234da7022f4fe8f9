/**
 * Tracks who watches which keys, and up to which revision each watcher has been notified. Most watchers are in step:
 * they get a change when it is executed. A watcher that starts at an old revision, or stops reading for a while, is
 * behind: it is served from the history until it is in step again. Every watcher gets each change in its range once, in
 * order, and always in whole revisions.
 *
 * A watcher that is behind waits in its stream's queue, where it costs nothing, until the stream has room. If its range is
 * small and has changed little, its keys are then read directly. Otherwise it joins a cursor that reads by revision.
 */
import { type WatchCursor, WatchCursors } from './cursors.ts';
import { changesByKey, changesByRevision, endOfEventBatch, type KeyChange, type KeyHistory } from './key-change.ts';
import { keyText } from './ordered-map.ts';
import { KeyRangeIndex, type KeyTextRange } from './range-index.ts';
import { isOpenEndedRange, type KeyRange } from './store.ts';
import type { VersionStore } from './versions.ts';

export interface Watcher {
  readonly range: KeyRange;
  /** Watchers with the same stream have the same `hasRoom`. By default a watcher is its own stream. */
  readonly stream?: object;
  /** Whether the watcher can take more changes. Call `WatchRegistry.resume` when this becomes true again. */
  readonly hasRoom: boolean;
  /**
   * Delivers whole revisions in order; the changes must be read at once. Returns false to refuse them now; they are
   * delivered again later. Watchers of the same keys get the same list, one after the other; `crowd` is their number.
   */
  deliver(changes: readonly KeyChange[], versions: VersionStore, crowd: number): boolean;
  /** Called when the watcher has caught up with the current revision. */
  onCaughtUp(): void;
  /** Ends the watcher because its next revision is compacted. `compactedUpTo` null: a single revision is too large to deliver. */
  onLost(compactedUpTo: number | null): void;
}

export interface WatchRegistryDeps {
  /** History of the current machine, which may be replaced. */
  readonly history: () => KeyHistory;
  /** Monotonic milliseconds. */
  readonly nowMs: () => number;
  readonly later: (delayMs: number, run: () => void) => void;
  readonly onAdded?: () => void;
}

interface Registration extends KeyTextRange {
  readonly watcher: Watcher;
  readonly stream: object;
  /** The first revision that the watcher still needs. Not updated while the watcher is in step or has a cursor. */
  next: number;
  isBehind: boolean;
  /** Reading the watcher's keys directly is not worth trying until the watcher has caught up. */
  needsCursor: boolean;
}

/** Each change takes memory until it is delivered. */
const MAX_CHANGES_AT_ONCE = 250_000;
/** What a cursor reads in one step, unless a single revision has more: about half a millisecond. */
const CHANGES_PER_STEP = 2048;
/** Limits on catching up a watcher by key. A failed attempt must cost much less than catching up by revision. */
const BY_KEY = { maxChanges: 256, minVisits: 32, maxVisits: 16_384, missedPerVisit: 4 };
/** After catching up for this long, the node attends to its other work. */
const SLICE_MS = 0.5;
/** To outpace writers, a time slice reads `readPerWritten` revisions per new revision, for at most `maxMs`. */
const GAINING = { readPerWritten: 2, maxMs: 10 };
/** Wait before retrying a watcher that had room and still refused. */
const PAUSE_MS = 100;

export class WatchRegistry {
  readonly #deps: WatchRegistryDeps;
  readonly #places = new Map<Watcher, Registration>();
  /** Invariant: each watcher is in exactly one of the next four collections. */
  readonly #inStep = new KeyRangeIndex<Registration>();
  readonly #cursors = new WatchCursors<Registration>();
  readonly #queueOfStream = new Map<object, Set<Registration>>();
  readonly #paused = new Set<Registration>();
  /** The streams that have a queue and may have room, in the order in which they are served. */
  readonly #readyStreams = new Set<object>();
  #history: KeyHistory | null = null;
  /** The watchers in step have received everything up to this revision. */
  #reportedUpTo = 0;
  #isSliceDue = false;
  /** Revisions that the cursors must still read in the next time slice. */
  #owedRevisions = 0;

  constructor(deps: WatchRegistryDeps) {
    this.#deps = deps;
  }

  /** The streams whose watchers are behind because the stream has no room. */
  get blockedStreams(): object[] {
    return [...this.#queueOfStream.keys()].filter((stream) => !this.#readyStreams.has(stream));
  }

  get size(): number {
    return this.#places.size;
  }

  /** `from`: the first revision to deliver, in the past or in the future. Delivery may begin before this returns. */
  add(watcher: Watcher, from: number): void {
    this.#deps.onAdded?.();
    this.onApplied();
    const { key, rangeEnd } = watcher.range;
    const text = keyText(key);
    const end = rangeEnd.length === 0 ? text : isOpenEndedRange(rangeEnd) ? null : keyText(rangeEnd);
    const stream = watcher.stream ?? watcher;
    const history = this.#history ?? this.#follow(this.#deps.history());
    const place = {
      watcher,
      stream,
      from: text,
      end,
      next: from,
      isBehind: from <= this.#reportedUpTo,
      needsCursor: false,
    };
    this.#places.set(watcher, place);
    if (!place.isBehind) this.#inStep.add(place);
    else if (watcher.hasRoom) this.#beginCatchUp(place, history);
    else this.#enqueue(place);
  }

  /** No effect on an unknown watcher. */
  remove(watcher: Watcher): void {
    const place = this.#places.get(watcher);
    if (place === undefined) return;
    this.#places.delete(watcher);
    this.#detach(place);
    if (this.#places.size === 0) this.#history = null;
  }

  /** Whether the watcher has started and has received every change so far. */
  isUpToDate(watcher: Watcher): boolean {
    const place = this.#places.get(watcher);
    if (place === undefined || this.#reportedUpTo !== this.#history?.revision) return false;
    return !place.isBehind && place.next <= this.#reportedUpTo + 1;
  }

  /** Call this when the stream's watchers can take more again. */
  resume(stream: object): void {
    if (!this.#queueOfStream.has(stream)) return;
    this.#readyStreams.add(stream);
    this.#scheduleSlice();
  }

  /** Call this in the same event loop iteration in which slots were executed or the machine was replaced. */
  onApplied(): void {
    const before = this.#history;
    if (before === null) return;
    const history = this.#deps.history();
    const from = this.#reportedUpTo + 1;
    const upTo = history.revision;
    if (history === before && upTo < from) return;
    this.#follow(history);
    if (history !== before || from < history.byRevision.keptFrom || isTooMuch(history, from, upTo))
      return this.#restartCatchUp(from);
    if (this.#isSliceDue) this.#owedRevisions += GAINING.readPerWritten * (upTo - from + 1);
    const { byGroup } = changesByRevision(history, this.#inStep, { from, upTo, isOneStep: false });
    for (const [{ members }, changes] of byGroup) this.#deliver(members, changes, history.versions);
  }

  #follow(history: KeyHistory): KeyHistory {
    this.#history = history;
    this.#reportedUpTo = history.revision;
    return history;
  }

  /**
   * Makes the watchers that are in step catch up from the history. Needed when too much has changed at once, or when a
   * peer's state has replaced the machine.
   */
  #restartCatchUp(from: number): void {
    for (const place of this.#places.values()) {
      if (place.isBehind) continue;
      place.next = Math.max(place.next, from);
      if (place.next > this.#reportedUpTo) continue;
      this.#detach(place);
      this.#enqueue(place);
    }
  }

  /** Delivers the changes in chunks. A watcher that stops taking them is removed from `places`, and waits. */
  #deliver(places: Set<Registration>, changes: readonly KeyChange[], versions: VersionStore): void {
    const crowd = places.size;
    for (let at = 0; at < changes.length && places.size > 0;) {
      const chunk = changes.slice(at, endOfEventBatch(changes, at, versions));
      at += chunk.length;
      for (const place of places) {
        const { watcher, next } = place;
        const own = (chunk[0] as KeyChange).revision >= next ? chunk : chunk.filter(({ revision }) => revision >= next);
        if (own[0] === undefined || (watcher.hasRoom && watcher.deliver(own, versions, crowd))) continue;
        // A cursor lets watchers of the same keys share their encoded events.
        place.needsCursor ||= crowd > 1;
        this.#stopAt(place, own[0].revision);
        places.delete(place);
      }
    }
  }

  #stopAt(place: Registration, next: number): void {
    if (!this.#places.has(place.watcher)) return;
    this.#detach(place);
    place.next = next;
    if (!place.watcher.hasRoom) return this.#enqueue(place);
    if (this.#paused.size === 0) this.#deps.later(PAUSE_MS, () => this.#endPause());
    this.#paused.add(place);
  }

  #endPause(): void {
    for (const place of this.#paused) this.#enqueue(place);
    this.#paused.clear();
  }

  #enqueue(place: Registration): void {
    const { stream, watcher } = place;
    this.#queueOfStream.set(stream, (this.#queueOfStream.get(stream) ?? new Set<Registration>()).add(place));
    if (watcher.hasRoom) this.resume(stream);
  }

  /** Removes the watcher from whichever collection holds it. The watcher then counts as behind. */
  #detach(place: Registration): void {
    if (!place.isBehind) this.#inStep.delete(place);
    place.isBehind = true;
    this.#cursors.delete(place);
    this.#paused.delete(place);
    const queue = this.#queueOfStream.get(place.stream);
    if (queue?.delete(place) && queue.size === 0) this.#queueOfStream.delete(place.stream);
  }

  #scheduleSlice(): void {
    if (this.#isSliceDue) return;
    this.#isSliceDue = true;
    this.#deps.later(0, () => {
      this.#isSliceDue = false;
      this.onApplied();
      this.#repeat(() => this.#admitNext());
      this.#repeat(
        () => this.#advanceNext(),
        () => (this.#owedRevisions > 0 ? GAINING.maxMs : SLICE_MS),
      );
      this.#owedRevisions = 0;
    });
  }

  /** Repeats the step until it finds nothing to do, or the time slice ends. */
  #repeat(step: () => boolean, allowedMs = () => SLICE_MS): void {
    const beganMs = this.#deps.nowMs();
    while (step()) if (this.#deps.nowMs() - beganMs >= allowedMs()) return this.#scheduleSlice();
  }

  #admitNext(): boolean {
    const [stream] = this.#readyStreams;
    if (stream === undefined) return false;
    this.#readyStreams.delete(stream);
    const [place] = this.#queueOfStream.get(stream) ?? [];
    if (!place?.watcher.hasRoom || this.#history === null) return true;
    this.#readyStreams.add(stream);
    this.#detach(place);
    this.#beginCatchUp(place, this.#history);
    return true;
  }

  #beginCatchUp(place: Registration, history: KeyHistory): void {
    if (place.next < history.compactedUpTo) return this.#cancel(place, history.compactedUpTo);
    const changes = place.needsCursor ? null : fewChangesOf(place, history);
    if (changes === null) {
      place.needsCursor = true;
      this.#cursors.add(place, place.next);
      return this.#scheduleSlice();
    }
    const taking = new Set([place]);
    this.#deliver(taking, changes, history.versions);
    if (taking.has(place)) this.#markCaughtUp(place);
  }

  #advanceNext(): boolean {
    const cursor = this.#cursors.pick();
    const history = this.#history;
    if (cursor === undefined || history === null) return false;
    const { next, members } = cursor;
    if (next < history.compactedUpTo) {
      for (const place of members) this.#cancel(place, history.compactedUpTo);
      return true;
    }
    const upTo = isTooMuch(history, next, next)
      ? this.#deliverHugeRevision(cursor, history)
      : this.#deliverStep(cursor, history);
    this.#owedRevisions -= upTo - next + 1;
    if (upTo < history.revision) this.#cursors.advance(cursor, upTo + 1);
    else for (const place of members) this.#markCaughtUp(place);
    return true;
  }

  /** Like `#deliverHugeRevision`, returns the last revision that it has read. */
  #deliverStep(cursor: WatchCursor<Registration>, history: KeyHistory): number {
    const from = cursor.next;
    let upTo = Math.min(history.revision, this.#cursors.limitOf(cursor) - 1, from + CHANGES_PER_STEP - 1);
    while (upTo > from && history.byRevision.count(from, upTo, CHANGES_PER_STEP) > CHANGES_PER_STEP)
      upTo = from + Math.floor((upTo - from) / 2);
    const found = changesByRevision(history, cursor.ranges, { from, upTo, isOneStep: true });
    for (const [{ members }, changes] of found.byGroup) this.#deliver(members, changes, history.versions);
    return found.upTo;
  }

  /** One revision may delete millions of keys. Each range reads only its own part of it. */
  #deliverHugeRevision({ next, ranges }: WatchCursor<Registration>, history: KeyHistory): number {
    const limits = { from: next, upTo: next, maxChanges: MAX_CHANGES_AT_ONCE, maxVisits: Infinity };
    for (const { members } of ranges.groups()) {
      const [first] = members;
      const changes = first && changesByKey(history, first.watcher.range, limits);
      if (changes) this.#deliver(members, changes, history.versions);
      else for (const place of members) this.#cancel(place, null);
    }
    return next;
  }

  #markCaughtUp(place: Registration): void {
    if (!this.#places.has(place.watcher)) return;
    this.#cursors.delete(place);
    place.isBehind = place.needsCursor = false;
    this.#inStep.add(place);
    place.watcher.onCaughtUp();
  }

  #cancel({ watcher }: Registration, compactedUpTo: number | null): void {
    this.remove(watcher);
    watcher.onLost(compactedUpTo);
  }
}

function isTooMuch({ byRevision }: KeyHistory, from: number, upTo: number): boolean {
  return byRevision.count(from, upTo, MAX_CHANGES_AT_ONCE) > MAX_CHANGES_AT_ONCE;
}

/** The changes that the watcher has missed, if reading by key is cheaper than reading by revision; otherwise null. */
function fewChangesOf({ watcher, next: from }: Registration, history: KeyHistory): KeyChange[] | null {
  const upTo = history.revision;
  const missed = history.byRevision.count(from, upTo, BY_KEY.maxVisits * BY_KEY.missedPerVisit);
  const maxVisits = Math.min(BY_KEY.minVisits + missed / BY_KEY.missedPerVisit, BY_KEY.maxVisits);
  return changesByKey(history, watcher.range, { from, upTo, maxChanges: BY_KEY.maxChanges, maxVisits });
}
