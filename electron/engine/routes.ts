/** Joins the handlers of all parts into the whole contract, and routes the calls that belong to no single part. */
import { implement, os as base, type Router } from '@orpc/server';
import { type ConsoleInfo, consoleCalls } from '../contract/about.ts';
import { toJsonDiffs } from '../contract/basics/json-diff.ts';
import { type Contract, contract } from '../contract/contract.ts';
import { fleetCalls } from '../contract/fleet.ts';
import type { ClusterRecordSyncer } from './changes/sharing/adoption/follower.ts';
import type { LiveFleet } from './live-fleet.ts';
import type { roleGate } from './role-gate.ts';
import { type CallContext, currentPerson, ownerPerson } from './state/computer/person.ts';
import { failureMiddleware } from './state/failures/failed-calls.ts';
import { requireRole } from './state/failures/role-needed.ts';
import type { FleetStore } from './state/store/store.ts';
import type { BackgroundWork } from './state/operations/background.ts';

export type EngineRouter = ReturnType<typeof createRouter>;

interface RouterDeps {
  readonly background: BackgroundWork;
  readonly gate: typeof roleGate;
}

export function createRouter(handlers: Router<Contract, object>, { background, gate }: RouterDeps) {
  return implement(contract)
    .$context<CallContext>()
    .use(failureMiddleware)
    .use(trackCalls(background))
    .use(gate)
    .router(handlers);
}

/** A call goes on when its caller has left, so the engine must wait for it. */
export function trackCalls(background: BackgroundWork) {
  return base.middleware(({ next, path }) => background.track(`answer ${path.join('.')}`, Promise.resolve(next())));
}

export function consoleHandlers(about: ConsoleInfo) {
  const os = implement(consoleCalls);
  return os.router({
    about: os.about.handler(() => about),
    me: os.me.handler(() => {
      const person = requireRole(currentPerson(), 'viewer');
      const owner = ownerPerson();
      return person.name === owner.name && person.role === owner.role ? { ...person, isOwner: true as const } : person;
    }),
  });
}

export function fleetHandlers({
  fleet,
  store,
  follower,
}: {
  fleet: LiveFleet;
  store: FleetStore;
  follower: ClusterRecordSyncer;
}) {
  const os = implement(fleetCalls);
  return os.router({
    changes: os.changes.handler(({ input, signal }) => toJsonDiffs(fleet.watch(signal, input?.intervalMs))),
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
