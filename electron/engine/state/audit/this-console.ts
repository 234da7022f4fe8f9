/** Identifies this console to other consoles. */
import * as z from 'zod';
import { newId } from '../store/ids.ts';
import type { FleetStore } from '../store/store.ts';

const CONSOLE = 'console';
const identitySchema = z.object({ consoleId: z.string() });

/** The console id of this state folder. Created on first use. */
export function consoleIdOf(store: FleetStore): string {
  const known = store.getDocument(CONSOLE, 'identity', identitySchema);
  if (known) return known.consoleId;
  const consoleId = newId('k');
  store.putDocument(CONSOLE, 'identity', { consoleId });
  return consoleId;
}

/**
 * Identifies this console as the holder of a lock. A copy of the state folder, for example on another computer, is a
 * different holder. The computer's name is not part of it, because it may change during an operation. Only letters,
 * digits, `.`, `-` and `/`.
 */
export function consoleLockHolderId(store: FleetStore): string {
  return `${consoleIdOf(store)}/${store.fileId}`;
}
