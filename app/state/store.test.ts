import { afterEach, expect, it, vi } from 'vitest';
import { createStore } from './store.ts';

/** There are no animation frames in Node, so timers replace them. */
const frame = () => new Promise((resolve) => setTimeout(resolve, 0));

it('a UI state store notifies its subscribers once for several updates in one animation frame, with the last value', async () => {
  const store = createStore(0);
  const heard: number[] = [];
  store.subscribe(() => heard.push(store.get()));
  for (const value of [1, 2, 3]) store.set(value);
  expect(heard).toEqual([]);
  await frame();
  expect(heard).toEqual([3]);
  store.set(3);
  store.set(4);
  await frame();
  expect(heard).toEqual([3, 4]);
});

/** A visible page. After `hide` it gets no more animation frames. */
function showPage() {
  const page = Object.assign(new EventTarget(), { hidden: false });
  let frames: (() => void)[] = [];
  vi.stubGlobal('document', page);
  vi.stubGlobal('requestAnimationFrame', (run: () => void) => frames.push(run));
  vi.stubGlobal('cancelAnimationFrame', () => (frames = []));
  return {
    draw: async () => {
      for (const run of frames.splice(0)) run();
      await frame();
    },
    hide: () => {
      page.hidden = true;
      page.dispatchEvent(new Event('visibilitychange'));
    },
  };
}

afterEach(() => vi.unstubAllGlobals());

it("UI state stores notify their remaining subscribers in the next animation frame when a frame's time budget is used up", async () => {
  const { draw } = showPage();
  const [slow, next, last] = [createStore(0), createStore(0), createStore(0)];
  const heard: string[] = [];
  slow.subscribe(() => {
    heard.push('slow');
    const until = performance.now() + 10;
    while (performance.now() < until);
  });
  next.subscribe(() => heard.push('next'));
  last.subscribe(() => heard.push('last'));
  for (const store of [slow, next, last]) store.set(1);
  await draw();
  expect(heard).toEqual(['slow']);
  await draw();
  expect(heard).toEqual(['slow', 'next', 'last']);
});

it('a UI state store still notifies its subscribers if the page is hidden while it waits for an animation frame', async () => {
  const { hide } = showPage();
  const store = createStore(0);
  const heard: number[] = [];
  store.subscribe(() => heard.push(store.get()));
  store.set(1);
  hide();
  await frame();
  store.set(2);
  await frame();
  expect(heard).toEqual([1, 2]);
});
