import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { initialWindowBounds, readWindowBounds, fitToDisplays, saveWindowBounds } from './window-place.ts';

const folder = mkdtempSync(join(tmpdir(), 'synod-window-'));
afterAll(() => rmSync(folder, { recursive: true }));

const laptop = { x: 0, y: 25, width: 1440, height: 875 };
const screen = { x: 1440, y: 0, width: 2560, height: 1440 };
const place = { x: 1600, y: 40, width: 1800, height: 1200, isMaximized: false };

it('saved window bounds are read back, and a missing or invalid file yields none', () => {
  const path = join(folder, 'window.json');
  expect(readWindowBounds(path)).toBeNull();
  saveWindowBounds(path, place);
  expect(readWindowBounds(path)).toEqual(place);
  writeFileSync(path, '{"x":"left"}');
  expect(readWindowBounds(path)).toBeNull();
  saveWindowBounds(join(folder, 'missing', 'window.json'), place);
});

it('saved window bounds are kept only if they lie on a connected display', () => {
  expect(fitToDisplays(place, [laptop, screen])).toEqual(place);
  expect(fitToDisplays(place, [laptop])).toBeNull();
  expect(fitToDisplays({ ...place, x: 1400 }, [laptop])).toBeNull();
  expect(fitToDisplays({ ...place, x: 0, y: -200 }, [laptop])).toBeNull();
  expect(fitToDisplays(null, [laptop])).toBeNull();
});

it('a new window is maximized on a small display, and centred on a large one', () => {
  expect(initialWindowBounds(laptop)).toEqual({ ...laptop, isMaximized: true });
  expect(initialWindowBounds(screen)).toEqual({ x: 2000, y: 270, width: 1440, height: 900, isMaximized: false });
});

it('saved window bounds are limited to the size of their display', () => {
  expect(fitToDisplays({ ...place, x: 10, y: 30 }, [laptop])).toMatchObject({ width: 1440, height: 875 });
});
