/** Sets the window's title: number of unread incidents, then the current screen. */
import { useEffect } from 'react';
import { upperFirst } from '../../cluster-node/shared/contract/common/wording.ts';
import { fleetStore } from '../live/fleet.ts';
import { incidentsStore, countUnreadIncidents } from '../live/incidents/incidents.ts';
import type { Route } from '../route/route.ts';
import { useStore } from '../state/store.ts';

export function usePageTitle(route: Route): void {
  const cluster = useStore(fleetStore, (value) =>
    route.screen === 'cluster'
      ? value?.clusters.find(({ clusterId }) => clusterId === route.clusterId)?.name
      : undefined,
  );
  const screen = route.screen === 'settings' ? 'preferences' : route.screen;
  const place = cluster ?? upperFirst(screen);
  useEffect(() => {
    // Updates outside React, because the task bar also shows the title of a hidden window.
    const update = () => {
      const unread = countUnreadIncidents(incidentsStore.get());
      document.title = `${unread > 0 ? `(${unread}) ` : ''}${place} · Synod`;
    };
    update();
    return incidentsStore.subscribe(update);
  }, [place]);
}
