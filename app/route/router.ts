/** Reads and changes the address of the current screen. */
import { useSyncExternalStore } from 'react';
import { changedQuery, formatRouteAtTime, parseRoute, type Route } from './route.ts';

/** Keeps the period. */
export function goTo(route: Route): void {
  location.hash = formatRouteAtTime(route, currentQuery());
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

/** Like `goTo`, but replaces the current entry of the browser's history. */
export function replaceRoute(route: Route): void {
  location.replace(formatRouteAtTime(route, currentQuery()));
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
  return useSyncExternalStore(subscribe, currentQuery);
}

export function currentQuery(): string {
  return location.hash.split('?')[1] ?? '';
}

/** Returns a function that makes links which keep the current period. */
export function useLinkAtTime(): (route: Route) => string {
  const query = useRouteQuery();
  return (route) => formatRouteAtTime(route, query);
}

type Settings = Parameters<typeof changedQuery>[1];

/** The current address with some settings after "?" replaced. */
export function urlWithQuery(changes: Settings): string {
  const [path = ''] = location.hash.split('?');
  const query = changedQuery(currentQuery(), changes);
  return query === '' ? path : `${path}?${query}`;
}

/** Changes settings after "?" and adds an entry to the browser's history. */
export function goToQuery(changes: Settings): void {
  location.hash = urlWithQuery(changes);
}
