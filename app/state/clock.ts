/** The engine's clock. All ages are measured on it. */
import { useSyncExternalStore } from 'react';
import { whileVisible } from './attention.ts';
import { createStore } from './store.ts';

let engineAheadMs = 0;

/** Sets the clock. Each snapshot of the fleet carries the engine's time. */
export function syncEngineClock(atUnixMs: number): void {
  engineAheadMs = atUnixMs - Date.now();
}

export function engineNow(): number {
  return Date.now() + engineAheadMs;
}

const TICK_MS = 500;
const ticked = createStore(Date.now());
let readers = 0;
let stopTicking = () => {};

function tick(): () => void {
  ticked.set(engineNow());
  const timer = setInterval(() => ticked.set(engineNow()), TICK_MS);
  return () => clearInterval(timer);
}

function subscribe(listener: () => void): () => void {
  const unsubscribe = ticked.subscribe(listener);
  if (readers === 0) stopTicking = whileVisible(tick);
  readers += 1;
  return () => {
    unsubscribe();
    readers -= 1;
    if (readers === 0) stopTicking();
  };
}

/** The engine's time, updated twice a second. */
export function useNow(): number {
  return useDerivedFromNow((nowUnixMs) => nowUnixMs);
}

/** A value derived from the engine's time. The component renders again only when the value changes. */
export function useDerivedFromNow<T extends string | number | boolean | null>(derive: (nowUnixMs: number) => T): T {
  const get = () => derive(ticked.get());
  return useSyncExternalStore(subscribe, get, get);
}

/** The engine's time, rounded down to a second. */
export function useNowInSeconds(): number {
  return useDerivedFromNow((nowUnixMs) => Math.floor(nowUnixMs / 1000) * 1000);
}

/** Converts a time from this computer's clock to the engine's. */
export function toEngineTime(localUnixMs: number): number {
  return localUnixMs + engineAheadMs;
}

/** Converts a time from the engine's clock to this computer's. */
export function toLocalTime(engineUnixMs: number): number {
  return engineUnixMs - engineAheadMs;
}
