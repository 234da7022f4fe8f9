/** Remembers the clusters that this console has removed from all their hosts, which therefore cannot return. */
import * as z from 'zod';
import type { FleetStore } from './store.ts';

const KIND = 'destroyedCluster';

export const noteDestroyed = (store: FleetStore, clusterId: string) => store.putDocument(KIND, clusterId, true);

export const wasDestroyedHere = (store: FleetStore, clusterId: string) =>
  store.getDocument(KIND, clusterId, z.boolean()) === true;
