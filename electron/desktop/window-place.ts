/** Remembers the window's position and size for the next start, in a file of the state folder. */
import { readFileSync, writeFileSync } from 'node:fs';
import * as z from 'zod';
import { tryOrNull } from '../engine/state/basics/attempt.ts';

const rectangleSchema = z.object({
  x: z.number().int(),
  y: z.number().int(),
  width: z.number().int().min(1),
  height: z.number().int().min(1),
});
export type Rectangle = z.infer<typeof rectangleSchema>;
const placeSchema = rectangleSchema.extend({ isMaximized: z.boolean() });
export type WindowBounds = z.infer<typeof placeSchema>;

/** At least this many pixels of the window must be on a display on each axis, so that the user can move it. */
const IN_SIGHT = 100;

/** Size on a display that is large enough. */
const WANTED = { width: 1440, height: 900 };

/** Room for the frame and the desktop's panels. Wayland reports neither. */
const MARGIN = 100;

/** Place for the first start: centred in the display's work area, or maximized if that is small. */
export function initialWindowBounds(area: Rectangle): WindowBounds {
  const [width, height] = [Math.min(WANTED.width, area.width), Math.min(WANTED.height, area.height)];
  const [roomX, roomY] = [area.width - width, area.height - height];
  const isMaximized = Math.min(roomX, roomY) < MARGIN;
  return { x: area.x + Math.floor(roomX / 2), y: area.y + Math.floor(roomY / 2), width, height, isMaximized };
}

/** Returns null when the file is missing or unreadable. */
export function readWindowBounds(path: string): WindowBounds | null {
  return tryOrNull(() => placeSchema.parse(JSON.parse(readFileSync(path, 'utf8'))));
}

export function saveWindowBounds(path: string, place: WindowBounds): void {
  try {
    writeFileSync(path, JSON.stringify(place), { mode: 0o600 });
  } catch {
    // A full disk must not prevent the window from closing. The next one opens in the default place.
  }
}

/** The saved place, shrunk to its display. null when its title bar is on no present display. */
export function fitToDisplays(place: WindowBounds | null, displays: readonly Rectangle[]): WindowBounds | null {
  if (place === null) return null;
  const shows = displays.find(
    ({ x, y, width, height }) =>
      Math.min(place.x + place.width, x + width) - Math.max(place.x, x) >= IN_SIGHT &&
      place.y >= y &&
      place.y <= y + height - IN_SIGHT,
  );
  if (shows === undefined) return null;
  return { ...place, width: Math.min(place.width, shows.width), height: Math.min(place.height, shows.height) };
}
