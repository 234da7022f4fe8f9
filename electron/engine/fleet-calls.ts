import { implement } from '@orpc/server';
import { changesOf } from '../contract/changes.ts';
import { fleetCalls } from '../contract/fleet.ts';
import type { Follower } from './changes/adoption/follower.ts';
import type { LiveFleet } from './live-fleet.ts';
import type { FleetStore } from './state/store/store.ts';

const os = implement(fleetCalls);

export function fleetHandlers({ fleet, store, follower }: { fleet: LiveFleet; store: FleetStore; follower: Follower }) {
  return os.router({
    changes: os.changes.handler(({ input, signal }) => changesOf(fleet.watch(signal, input?.intervalMs))),
    get: os.get.handler(async ({ input }) => {
      const { follow } = input ?? {};
      if (follow === undefined) return fleet.snapshot();
      const asked = store.listClusters().filter(({ clusterId, name }) => [null, clusterId, name].includes(follow));
      for (const { clusterId } of asked) fleet.monitor(clusterId);
      const answers = await Promise.all(asked.map(({ clusterId }) => follower.follow(clusterId, { isForced: true })));
      return {
        ...fleet.snapshot(),
        fromMemory: asked.filter((_, at) => !answers[at]).map(({ clusterId }) => clusterId),
      };
    }),
  });
}
