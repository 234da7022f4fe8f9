/** Whether somebody uses the window. Live data slows down while it is idle, and nothing is drawn while it is hidden. */
import { createStore } from './store.ts';

export type WindowActivity = 'active' | 'idle' | 'hidden';

const IDLE_AFTER_MS = 10_000;

export const windowActivity = createStore<WindowActivity>('active');

/** Keeps `windowActivity` current. Called once. */
export function watchWindowActivity(): void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const update = () => {
    clearTimeout(timer);
    windowActivity.set(document.hidden ? 'hidden' : 'active');
    if (!document.hidden) timer = setTimeout(() => windowActivity.set('idle'), IDLE_AFTER_MS);
  };
  for (const type of ['visibilitychange', 'pointermove', 'pointerdown', 'keydown', 'wheel'])
    document.addEventListener(type, update, { capture: true, passive: true });
  update();
}

/** Starts the work whenever the window is shown, and stops it when it is hidden or the returned function is called. */
export function whileVisible(start: () => () => void): () => void {
  let stop: (() => void) | undefined;
  const update = () => {
    if (windowActivity.get() !== 'hidden') stop ??= start();
    else {
      stop?.();
      stop = undefined;
    }
  };
  const unsubscribe = windowActivity.subscribe(update);
  update();
  return () => {
    unsubscribe();
    stop?.();
  };
}
