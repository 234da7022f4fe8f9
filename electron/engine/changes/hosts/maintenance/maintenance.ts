/** Starts and ends a host's maintenance. A concurrent change to the host could release a lock that is still needed. */
import { formatDuration } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostRegistry } from '../../../hosts/registry/hosts.ts';
import {
  type Change,
  type ReadOnlyChangeContext,
  type ChangeRunnerContext,
  type ChangeStep,
  type ChangeStepContext,
} from '../../runner/change.ts';
import { type HostNodes, hiddenNodesError, nodesOnHost, describeHostNodes } from './host-nodes.ts';
import { MaintenanceLocks, type MaintenanceLockDeps } from './maintenance-locks.ts';

export type MaintenanceDeps = ChangeRunnerContext & MaintenanceLockDeps & { readonly hosts: HostRegistry };

interface Order {
  readonly hostId: string;
  readonly waitMs: number;
}

const observe = (deps: ReadOnlyChangeContext<MaintenanceDeps>, { hostId }: Order) => nodesOnHost(deps, hostId);

const onHost = (hostId: string) =>
  ({ cluster: null, lock: 'ignore', touches: { reserves: [hostId], changes: [] } }) as const;

export const enterMaintenance: Change<Order & { readonly forMs: number }, HostNodes, MaintenanceDeps, null> = {
  name: 'enterMaintenance',
  observe,
  plan({ hostId, forMs, waitMs }, found) {
    const { host, members, unlisted, unasked } = found;
    const about = {
      kind: 'hostMaintenance',
      title: `Put ${host} into maintenance`,
      ...onHost(hostId),
      refusals: [hiddenNodesError(found) ?? []].flat(),
      warnings: describeHostNodes(found),
    } as const;
    const remarks = [...about.warnings];
    if (members.length + unlisted.length === 0) {
      const none = unasked
        ? `This console knows of no node on ${host}.`
        : `${host} has no node, so it can be taken down at any time.`;
      return { ...about, steps: [], outcome: () => [none, ...remarks].join(' ') };
    }
    const row = { hostId, host, step: 'Enter maintenance' };
    const enter: ChangeStep<ChangeStepContext<MaintenanceDeps, null>> = {
      id: 'enterMaintenance',
      title: row.step,
      says: `${host}: take the maintenance lock of its clusters for ${formatDuration(forMs)}, and transfer leadership away from its nodes`,
      rows: [row],
      async run({ deps, run }) {
        await run.step(row, async (report) => {
          const waiting = { waitMs, report, signal: run.signal };
          const locks = new MaintenanceLocks(deps, found);
          const isNew = await locks.take({ forMs, allowsDegraded: true }, waiting);
          remarks.push(...locks.remarks);
          const detail = isNew ? null : 'the host was already in maintenance; the later deadline applies';
          return { state: 'succeeded', detail };
        });
        run.recommend([{ kind: 'endMaintenance', host }]);
      },
    };
    const outcome = `${host} is in maintenance for ${formatDuration(forMs)}. None of its nodes is a leader, and it can be taken down.`;
    return { ...about, steps: [enter], outcome: () => [outcome, ...remarks].join(' ') };
  },
};

export const endMaintenance: Change<Order & { readonly isForced: boolean }, HostNodes, MaintenanceDeps, null> = {
  name: 'endMaintenance',
  observe,
  plan({ hostId, isForced, waitMs }, found) {
    const { host } = found;
    const warnings = describeHostNodes(found);
    const remarks = [...warnings];
    const row = { hostId, host, step: 'End maintenance' };
    let wasHeld = false;
    const end: ChangeStep<ChangeStepContext<MaintenanceDeps, null>> = {
      id: 'endMaintenance',
      title: row.step,
      says: `${host}: release the maintenance lock${isForced ? '' : ' once its nodes have caught up'}`,
      rows: [row],
      run: ({ deps, run }) =>
        run.step(row, async (report) => {
          const locks = new MaintenanceLocks(deps, found);
          wasHeld = await locks.release(isForced, { waitMs, report, signal: run.signal });
          remarks.push(...locks.remarks);
          return { state: wasHeld ? 'succeeded' : 'unchanged', detail: null };
        }),
    };
    return {
      kind: 'hostMaintenance',
      title: `End the maintenance of ${host}`,
      ...onHost(hostId),
      warnings,
      steps: [end],
      outcome: () => [`${host} is ${wasHeld ? 'no longer' : 'not'} in maintenance.`, ...remarks].join(' '),
    };
  },
};
