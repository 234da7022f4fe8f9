/**
 * Keyboard shortcuts. They work everywhere except in text fields, dialogs and terminals. None of them changes a
 * cluster.
 */
import { fleetStore } from '../live/fleet.ts';
import { allowedClusterTabs } from '../route/needs.ts';
import { clusterPageName, type ClusterTab, parseRoute, type Route } from '../route/route.ts';
import { goToRoute } from '../route/router.ts';
import { createStore } from '../state/store.ts';
import { canNavigate } from './back-forward.ts';

export const shortcutHelpOpen = createStore(false);

/** The pages of a cluster by the first letter of their name. Pressing a letter again goes to its next page. */
export function clusterTabsByShortcut(): Map<string, ClusterTab[]> {
  return Map.groupBy(allowedClusterTabs(), (tab) => clusterPageName(tab).charAt(0).toLowerCase());
}

/** Screens for the key after "g". */
const places: Readonly<Record<string, Route>> = {
  f: { screen: 'fleet' },
  i: { screen: 'incidents' },
  a: { screen: 'audit' },
  p: { screen: 'settings' },
};
const SEQUENCE_MS = 1500;
let goPressedAtMs = Number.NEGATIVE_INFINITY;

/**
 * Listens until the returned function is called. It uses the capture phase, because a popup that handles Esc would
 * otherwise already be closed.
 */
export function registerShortcuts(setPaletteOpen: (isOpen: boolean) => void): () => void {
  const listener = (event: KeyboardEvent) => onKey(event, setPaletteOpen);
  window.addEventListener('keydown', listener, { capture: true });
  return () => window.removeEventListener('keydown', listener, { capture: true });
}

function onKey(event: KeyboardEvent, setPaletteOpen: (isOpen: boolean) => void): void {
  // The drill editor is in a shadow tree, for which `event.target` gives only the host.
  const [inner] = event.composedPath();
  const target = inner instanceof Element ? inner : null;
  if (target?.closest('.xterm')) return;
  const isPalette = (event.ctrlKey || event.metaKey) && !event.altKey && event.key.toLowerCase() === 'k';
  const hasPopup = document.querySelector('[role=dialog], [role=menu]') !== null;
  if (isPalette) {
    event.preventDefault();
    // The shortcut closes an open palette. It does not open the palette over another popup.
    return setPaletteOpen(!hasPopup);
  }
  if (event.ctrlKey || event.metaKey || event.altKey || hasPopup) return;
  if (target?.closest('input, select, textarea, [contenteditable]')) leaveFilter(target, event.key);
  else if (onPlainKey(event.key, event.timeStamp)) event.preventDefault();
}

/** The first Esc clears a filter (the browser does that). The second one moves the focus away. */
function leaveFilter(field: Element, key: string): void {
  if (key === 'Escape' && field instanceof HTMLInputElement && field.value === '') field.blur();
}

/** Returns whether the key was handled. */
function onPlainKey(key: string, atMs: number): boolean {
  const place = atMs - goPressedAtMs < SEQUENCE_MS ? places[key] : undefined;
  goPressedAtMs = key === 'g' ? atMs : Number.NEGATIVE_INFINITY;
  if (place !== undefined) return went(place);
  if (key === '?') shortcutHelpOpen.set(true);
  else if (key === '/') return focusFilter();
  else if (key === 'Escape') goBack();
  else return went(routeOf(key));
  return true;
}

function routeOf(key: string): Route | null {
  const route = parseRoute(location.hash);
  const tabs = clusterTabsByShortcut().get(key);
  if (tabs !== undefined && route.screen === 'cluster') {
    // If a data key is selected, the shortcut returns to the top of the same page instead of going to the next page.
    const step = tabs.includes(route.tab) && route.key !== undefined ? 0 : 1;
    const tab = tabs[(tabs.indexOf(route.tab) + step) % tabs.length] ?? route.tab;
    return { screen: 'cluster', clusterId: route.clusterId, tab };
  }
  const cluster = /^[1-9]$/.test(key) ? fleetStore.get()?.clusters[Number(key) - 1] : undefined;
  return cluster === undefined ? null : { screen: 'cluster', clusterId: cluster.clusterId, tab: 'overview' };
}

function went(route: Route | null): boolean {
  if (route !== null) goToRoute(route);
  return route !== null;
}

function focusFilter(): boolean {
  const filter = document.querySelector<HTMLInputElement>('main [data-filter]');
  filter?.focus();
  return filter !== null;
}

/** Goes back, or to the fleet if the history has no earlier screen. */
function goBack(): void {
  if (canNavigate('back')) history.back();
  else goToRoute({ screen: 'fleet' });
}
