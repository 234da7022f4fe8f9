import * as z from 'zod';
import { fleetStore } from '../live/fleet.ts';
import { formatRoute, parseRoute } from '../route/route.ts';
import { persistedStore } from '../state/preferences.ts';

/** Opens the screen that was shown last, unless the address names one. Called once. */
export function reopenLastScreen(): void {
  const last = persistedStore('screen', z.string().startsWith('#/'), '');
  const remember = () => {
    // A bundle is only in this window's memory.
    if (parseRoute(location.hash).screen !== 'bundle') last.set(location.hash);
  };
  window.addEventListener('hashchange', remember);
  if (location.hash !== '' || last.get() === '') return remember();
  location.replace(last.get());
  const unsubscribe = fleetStore.subscribe(() => {
    unsubscribe();
    if (isSubjectGone()) location.replace(formatRoute({ screen: 'fleet' }));
  });
}

function isSubjectGone(): boolean {
  const route = parseRoute(location.hash);
  const { clusters = [], hosts = [] } = fleetStore.get() ?? {};
  if ('hostId' in route) return !hosts.some(({ hostId }) => hostId === route.hostId);
  return 'clusterId' in route && !clusters.some(({ clusterId }) => clusterId === route.clusterId);
}
