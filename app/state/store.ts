/**
 * A value outside React's tree that components read with `useStore`. Changes are delivered at most once per animation
 * frame, so live data costs at most one render per frame. If several stores have changed and one frame has no time for
 * all of them, the rest follow in the next frame.
 */
import { useCallback, useSyncExternalStore } from 'react';

export interface ReactiveStore<T> {
  readonly get: () => T;
  readonly set: (value: T) => void;
  readonly subscribe: (listener: () => void) => () => void;
}

export function createStore<T>(initial: T): ReactiveStore<T> {
  let value = initial;
  let scheduled = false;
  const listeners = new Set<() => void>();
  const notify = () => {
    scheduled = false;
    for (const listener of listeners) listener();
  };
  return {
    get: () => value,
    set: (next) => {
      if (Object.is(next, value)) return;
      value = next;
      if (scheduled) return;
      scheduled = true;
      queueRender(notify);
    },
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}

/** Time per frame for rendering changes. The browser needs the rest of the frame. */
const RENDERING_MS = 8;

const pendingRenders: (() => void)[] = [];
let isAtWork = false;

function queueRender(render: () => void): void {
  pendingRenders.push(render);
  if (isAtWork) return;
  isAtWork = true;
  nextFrame(() => flushRenders(performance.now()));
}

function flushRenders(sinceMs: number): void {
  const render = pendingRenders.shift();
  isAtWork = render !== undefined;
  try {
    render?.();
  } finally {
    // React renders the change in an earlier microtask, so the time measured here includes the rendering. A hidden page has
    // no frame budget.
    if (render !== undefined)
      queueMicrotask(() => {
        if (isHidden() || performance.now() - sinceMs < RENDERING_MS) flushRenders(sinceMs);
        else nextFrame(() => flushRenders(performance.now()));
      });
  }
}

function isHidden(): boolean {
  return typeof document === 'undefined' || document.hidden;
}

/**
 * Runs at the next animation frame. Hidden pages get no frames, not even those requested before they were hidden, so a
 * timer runs instead.
 */
function nextFrame(run: () => void): void {
  if (isHidden()) return void setTimeout(run, 0);
  const go = () => {
    cancelAnimationFrame(frame);
    document.removeEventListener('visibilitychange', go);
    run();
  };
  const frame = requestAnimationFrame(go);
  document.addEventListener('visibilitychange', go);
}

/** The readers that have missed a change while the page was hidden. */
const outdated = new Set<() => void>();

function renderOutdated(): void {
  for (const render of outdated) render();
  outdated.clear();
}

function renderIfVisible(render: () => void): void {
  if (!document.hidden) return render();
  outdated.add(render);
  document.addEventListener('visibilitychange', renderOutdated, { once: true });
}

/** A hidden page renders a change only when it is shown again. */
export function useStore<T>(store: ReactiveStore<T>): T;
/** `select` must return a part of the value, not a new object for each call. */
export function useStore<T, S>(store: ReactiveStore<T>, select: (value: T) => S): S;
export function useStore<T, S>(store: ReactiveStore<T>, select?: (value: T) => S): T | S {
  const get = () => (select === undefined ? store.get() : select(store.get()));
  const { subscribe } = store;
  const listen = useCallback((render: () => void) => subscribe(() => renderIfVisible(render)), [subscribe]);
  // The third argument is used when tests render to text.
  return useSyncExternalStore(listen, get, get);
}
