import { Wrench } from 'lucide-react';
import { useSyncExternalStore } from 'react';
import { formatAge } from '../words/format.ts';
import { fleetStore } from './fleet.ts';

/** The time that is left, in words. null: the host is not in maintenance. */
export function useMaintenanceTimeLeft(hostId: string): string | null {
  const read = () => {
    const { clusters = [], atUnixMs = 0 } = fleetStore.get() ?? {};
    const ends = clusters.flatMap(({ maintenance }) => (maintenance?.hostId === hostId ? maintenance.untilUnixMs : []));
    return ends.length === 0 ? null : formatAge(Math.min(...ends) - atUnixMs);
  };
  return useSyncExternalStore(fleetStore.subscribe, read, read);
}

export function MaintenanceMark({ hostId }: { hostId: string }) {
  const left = useMaintenanceTimeLeft(hostId);
  if (left === null) return null;
  return (
    <span className="block text-xs font-medium text-warn" data-testid="maintenance-mark">
      <Wrench aria-hidden className="inline size-3" /> maintenance, {left} left
    </span>
  );
}
