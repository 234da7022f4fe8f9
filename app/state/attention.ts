/** Whether somebody uses the window. Live data slows down while it is idle, and nothing is drawn while it is hidden. */
import { createStore } from './store.ts';

export type Attention = 'active' | 'idle' | 'hidden';

const IDLE_AFTER_MS = 10_000;

export const attention = createStore<Attention>('active');

/** Keeps `attention` current. Called once. */
export function watchAttention(): void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const update = () => {
    clearTimeout(timer);
    attention.set(document.hidden ? 'hidden' : 'active');
    if (!document.hidden) timer = setTimeout(() => attention.set('idle'), IDLE_AFTER_MS);
  };
  for (const type of ['visibilitychange', 'pointermove', 'pointerdown', 'keydown', 'wheel'])
    document.addEventListener(type, update, { capture: true, passive: true });
  update();
}

/** Starts the work whenever the window is shown, and stops it when it is hidden or the returned function is called. */
export function whileVisible(start: () => () => void): () => void {
  let stop: (() => void) | undefined;
  const update = () => {
    if (attention.get() !== 'hidden') stop ??= start();
    else {
      stop?.();
      stop = undefined;
    }
  };
  const unsubscribe = attention.subscribe(update);
  update();
  return () => {
    unsubscribe();
    stop?.();
  };
}
