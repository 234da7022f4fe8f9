/** Settings of this browser, kept in its local storage. Components read them with `useStore`. */
import type { z } from 'zod';
import { createStore, type ReactiveStore } from './store.ts';

export interface Preference<T extends string> {
  /** The first one is the default. */
  readonly choices: readonly T[];
  readonly store: ReactiveStore<T>;
  readonly choose: (value: T) => void;
}

function preference<const T extends string>(name: string, choices: readonly [T, ...T[]]): Preference<T> {
  const key = `synod.${name}`;
  // Unit tests run without a browser.
  const storage = typeof document === 'undefined' ? null : localStorage;
  const kept = storage?.getItem(key);
  const store = createStore<T>(choices.find((choice) => choice === kept) ?? choices[0]);
  const choose = (value: T) => {
    storage?.setItem(key, value);
    store.set(value);
  };
  return { choices, store, choose };
}

export const themePreference = preference('theme', ['system', 'light', 'dark']);

/** The time zone of all times on the screen. Exported files always use UTC. */
export const timeZonePreference = preference('timeZone', ['local', 'utc']);

/** A store that outlives the window. A missing or damaged value gives `otherwise`. */
export function persistedStore<T>(name: string, schema: z.ZodType<T>, otherwise: T): ReactiveStore<T> {
  const key = `synod.${name}`;
  const read = () => {
    try {
      return schema.parse(JSON.parse(localStorage.getItem(key) ?? ''));
    } catch {
      return otherwise;
    }
  };
  const store = createStore(read());
  const set = (value: T) => {
    store.set(value);
    try {
      localStorage.setItem(key, JSON.stringify(value));
    } catch {
      // The storage is full. This window still has the value.
    }
  };
  // Follow the changes of other windows. Otherwise two windows would overwrite each other's changes.
  if (typeof window !== 'undefined')
    window.addEventListener('storage', (event) => event.key === key && store.set(read()));
  return { ...store, set };
}

/** Desktop notifications of incidents. They also need a permission, which the desktop application always has. */
export const notificationsPreference = preference('notifications', ['on', 'off']);
