/** Puts a host into maintenance, and ends it. A second change of the host could release the lock that the first relies on. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Hosts } from '../../hosts/registry/hosts.ts';
import type { StoredMember } from '../../state/store/records.ts';
import { type Change, type Looking, type RunnerContext, type Step, type Work } from '../runner/change.ts';
import { MaintenanceLocks, type LockParts } from './maintenance-locks.ts';

export type MaintenanceParts = RunnerContext & LockParts & { readonly hosts: Hosts };

interface Order {
  readonly hostId: string;
  readonly waitMs: number;
  readonly why: string | null;
}

interface Facts {
  readonly host: string;
  readonly members: readonly StoredMember[];
}

function observe({ hosts, store }: Looking<MaintenanceParts>, { hostId }: Order): Facts {
  return { host: hosts.get(hostId).name, members: store.listMembersOnHost(hostId) };
}

const onHost = (hostId: string) =>
  ({ cluster: null, lock: 'ignore', touches: { reserves: [hostId], changes: [] } }) as const;

export const enterMaintenance: Change<Order & { readonly forMs: number }, Facts, MaintenanceParts, null> = {
  name: 'enterMaintenance',
  observe,
  plan({ hostId, forMs, waitMs }, { host, members }) {
    const about = { kind: 'hostMaintenance', title: `Put ${host} into maintenance`, ...onHost(hostId) } as const;
    if (members.length === 0)
      return { ...about, steps: [], outcome: () => `${host} has no node, so it can be taken down at any time.` };
    const row = { hostId, host, step: 'Enter maintenance' };
    const enter: Step<Work<MaintenanceParts, null>> = {
      title: row.step,
      risk: 'changesHost',
      says: `${host}: take the maintenance lock of its clusters for ${formatDuration(forMs)}, and transfer leadership away from its nodes`,
      rows: [row],
      async run({ parts, run }) {
        await run.step(row, async (report) => {
          const waiting = { waitMs, report, signal: run.signal };
          const isNew = await new MaintenanceLocks(parts, members).take({ forMs, allowsDegraded: true }, waiting);
          const detail = isNew ? null : 'the host was already in maintenance; the later deadline applies';
          return { state: 'succeeded', detail };
        });
        run.recommend([{ kind: 'endMaintenance', host }]);
      },
    };
    const outcome = `${host} is in maintenance for ${formatDuration(forMs)}. None of its nodes is a leader, and it can be taken down.`;
    return { ...about, steps: [enter], outcome: () => outcome };
  },
};

export const endMaintenance: Change<Order & { readonly isForced: boolean }, Facts, MaintenanceParts, null> = {
  name: 'endMaintenance',
  observe,
  plan({ hostId, isForced, waitMs }, { host, members }) {
    const row = { hostId, host, step: 'End maintenance' };
    let wasHeld = false;
    const end: Step<Work<MaintenanceParts, null>> = {
      title: row.step,
      risk: 'changesHost',
      says: `${host}: release the maintenance lock${isForced ? '' : ' once its nodes have caught up'}`,
      rows: [row],
      run: ({ parts, run }) =>
        run.step(row, async (report) => {
          wasHeld = await new MaintenanceLocks(parts, members).release(isForced, {
            waitMs,
            report,
            signal: run.signal,
          });
          return { state: wasHeld ? 'succeeded' : 'unchanged', detail: null };
        }),
    };
    return {
      kind: 'hostMaintenance',
      title: `End the maintenance of ${host}`,
      ...onHost(hostId),
      steps: [end],
      outcome: () => (wasHeld ? `${host} is no longer in maintenance.` : `${host} is not in maintenance.`),
    };
  },
};
