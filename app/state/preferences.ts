/** Each person's settings in this browser, kept in its local storage. Components read them with `useStore`. */
import type { z } from 'zod';
import { createStore, type ReactiveStore } from './store.ts';

export interface Preference<T extends string> {
  /** The first one is the default. */
  readonly choices: readonly T[];
  readonly store: ReactiveStore<T>;
  readonly choose: (value: T) => void;
}

// Unit tests run without a browser.
const storage = () => (typeof document === 'undefined' ? null : localStorage);

/** Remembered, so that the page has its person's theme before the engine says who that is. */
const PERSON_KEY = 'synod.person';
/** Empty: the state directory's owner. */
let personName = storage()?.getItem(PERSON_KEY) ?? '';
const rereaders: (() => void)[] = [];

const keyOf = (name: string) => (personName === '' ? `synod.${name}` : `synod.${personName}/${name}`);

/** People who share a browser must not get each other's drafts, or a last screen that names a key. */
export function switchPreferencesTo(name: string): void {
  if (name === personName) return;
  personName = name;
  storage()?.setItem(PERSON_KEY, name);
  for (const reread of rereaders) reread();
}

function preference<const T extends string>(name: string, choices: readonly [T, ...T[]]): Preference<T> {
  const read = () => choices.find((choice) => choice === storage()?.getItem(keyOf(name))) ?? choices[0];
  const store = createStore<T>(read());
  rereaders.push(() => store.set(read()));
  const choose = (value: T) => {
    storage()?.setItem(keyOf(name), value);
    store.set(value);
  };
  return { choices, store, choose };
}

export const themePreference = preference('theme', ['system', 'light', 'dark']);

/** The time zone of all times on the screen. Exported files always use UTC. */
export const timeZonePreference = preference('timeZone', ['local', 'utc']);

/** A store that outlives the window. A missing or damaged value gives `otherwise`. */
export function persistedStore<T>(name: string, schema: z.ZodType<T>, otherwise: T): ReactiveStore<T> {
  const read = () => {
    try {
      return schema.parse(JSON.parse(localStorage.getItem(keyOf(name)) ?? ''));
    } catch {
      return otherwise;
    }
  };
  const store = createStore(read());
  rereaders.push(() => store.set(read()));
  const set = (value: T) => {
    store.set(value);
    try {
      localStorage.setItem(keyOf(name), JSON.stringify(value));
    } catch {
      // The storage is full. This window still has the value.
    }
  };
  // Follow the changes of other windows. Otherwise two windows would overwrite each other's changes.
  if (typeof window !== 'undefined')
    window.addEventListener('storage', (event) => event.key === keyOf(name) && store.set(read()));
  return { ...store, set };
}

/** Desktop notifications of incidents. They also need a permission, which the desktop application always has. */
export const notificationsPreference = preference('notifications', ['on', 'off']);
