/** Reads and changes the address of the current screen. */
import { useReducer, useSyncExternalStore } from 'react';
import { withQueryChanges, formatRouteAtTime, parseRoute, type Route } from './route.ts';

/** Keeps the period. */
export function goToRoute(route: Route): void {
  location.hash = formatRouteAtTime(route, currentRouteQuery());
}

/**
 * Opens links in this window that would otherwise open a new one. The desktop application has only one window. Called
 * once.
 */
export function interceptLinkClicks(): void {
  const follow = (event: MouseEvent) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    const isBeside = event.button === 1 || event.ctrlKey || event.metaKey || event.shiftKey;
    if (!isBeside || !link?.hash.startsWith('#/')) return;
    event.preventDefault();
    location.hash = link.hash;
  };
  window.addEventListener('click', follow);
  window.addEventListener('auxclick', follow);
}

/** Like `goToRoute`, but replaces the current entry of the browser's history. */
export function replaceRoute(route: Route): void {
  location.replace(formatRouteAtTime(route, currentRouteQuery()));
}

function subscribe(listener: () => void): () => void {
  window.addEventListener('hashchange', listener);
  return () => window.removeEventListener('hashchange', listener);
}

let last: { hash: string; route: Route } | null = null;

export function useRoute(): Route {
  return useSyncExternalStore(subscribe, () => {
    if (last?.hash !== location.hash) last = { hash: location.hash, route: parseRoute(location.hash) };
    return last.route;
  });
}

/** The part of the address after "?": settings of a screen, such as the period of its charts. */
export function useRouteQuery(): string {
  return useSyncExternalStore(subscribe, currentRouteQuery);
}

export function currentRouteQuery(): string {
  return location.hash.split('?')[1] ?? '';
}

/** Returns a function that makes links which keep the current period. */
export function useLinkKeepingPeriod(): (route: Route) => string {
  const query = useRouteQuery();
  return (route) => formatRouteAtTime(route, query);
}

type Settings = Parameters<typeof withQueryChanges>[1];

/** The current address with some settings after "?" replaced. */
export function urlWithQuery(changes: Settings): string {
  const [path = ''] = location.hash.split('?');
  const query = withQueryChanges(currentRouteQuery(), changes);
  return query === '' ? path : `${path}?${query}`;
}

/** Changes settings after "?" and adds an entry to the browser's history. */
export function goToQuery(changes: Settings): void {
  location.hash = urlWithQuery(changes);
}

/** For a filter that survives a reload: the settings after "?", and a function that changes them without a history entry. */
export function useQuerySettings(): [URLSearchParams, (changes: Settings) => void] {
  // The address reports its change later. A field that waited for that would lose its caret.
  const [, renderNow] = useReducer((count: number) => count + 1, 0);
  const replace = (changes: Settings) => {
    location.replace(urlWithQuery(changes));
    renderNow();
  };
  return [new URLSearchParams(useRouteQuery()), replace];
}

/** The props of a text field whose text is the setting `name`. */
export function useQueryField(name: string) {
  const [settings, replaceSettings] = useQuerySettings();
  return {
    value: settings.get(name) ?? '',
    onChange: ({ target }: { target: { value: string } }) => replaceSettings({ [name]: target.value || null }),
  };
}
