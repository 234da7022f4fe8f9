/** Makes an existing cluster follow a source: with new credentials, or from a new snapshot while its data is set aside. */
import type { Advice } from '../../state/failures/pure/advice.ts';
import { observeRestore, type RestoreFacts } from '../generations/restore/facts.ts';
import { restoreChange } from '../generations/restore/restore.ts';
import type { ResolvedRestoreSource } from '../generations/restore/source.ts';
import {
  type DutiesFacts,
  observeDuties,
  planDuties,
  storedDuties,
  storeDuties,
  withSource,
} from '../install/cluster/duties.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { Change } from '../runner/change.ts';
import { endingAsStandby } from './await-following.ts';
import type { SourceFacts } from './check-source.ts';
import { withSourceSnapshot } from './copy-source.ts';

interface Order {
  readonly clusterId: string;
  readonly facts: SourceFacts;
  /** The cluster is known to serve no clients, as a standby or a frozen source. */
  readonly isClosed: boolean;
  /** About the writes that only this cluster has. */
  readonly lacked: readonly Advice[];
}

export const updateSourceChange: Change<Order, DutiesFacts, ProvisioningDeps> = {
  name: 'standbySource',
  observe: (deps, { clusterId }) => observeDuties(deps, clusterId),
  plan: ({ facts }, duties) =>
    endingAsStandby(
      planDuties(duties, {
        title: `Update how ${duties.cluster.name} reaches ${facts.source.name}`,
        edit: (present) => withSource(present, facts),
        outcome: () => '',
      }),
    ),
};

export const reseedStandbyChange: Change<Order, RestoreFacts, ProvisioningDeps> = {
  name: 'standbyReseed',
  observe: (deps, order) => observeRestore(deps, restoreOrderOf(order, deps.store.cluster(order.clusterId).name)),
  plan(order, facts) {
    const { name } = facts.cluster;
    const plan = restoreChange.plan(restoreOrderOf(order, name), facts);
    const text = `The data of ${name} is replaced by that of ${order.facts.source.name}. Its own data is set aside.`;
    const outage = { kind: 'outage', text: `${name} serves no clients from then on.` } as const;
    const risks = [{ kind: 'deletion', subject: name, text } as const, ...(order.isClosed ? [] : [outage])];
    return endingAsStandby(
      { ...plan, risks, warnings: [...order.lacked, ...(plan.warnings ?? [])] },
      ' Its previous data is set aside on the hosts.',
    );
  },
};

function restoreOrderOf({ clusterId, facts }: Order, name: string) {
  const from = facts.source.name;
  const source: ResolvedRestoreSource = {
    // Every snapshot of the source is the same request, so that a repeated command continues an interrupted one.
    command: () => ({
      kind: 'restore',
      file: from,
      sha256: facts.source.etcdClusterId,
      revisionBump: 0,
      isStandby: true,
    }),
    title: `Make ${name} a standby of ${from}`,
    name: `a snapshot of ${from}`,
    about: '',
    ageMs: null,
    backup: null,
    warnings: [],
    keys: () => Promise.reject(new Error("a standby's keys are not compared before it is created")),
    makeSeed({ deps, run }, { generation, report }) {
      const hostId = deps.store.listMembers(clusterId)[0]?.hostId ?? '';
      return withSourceSnapshot(deps, { facts, hostId, signal: run.signal, report }, async (path) => {
        const { seed, manifest } = await deps.seeds.take(clusterId, { path, revisionBump: 0 }, { generation });
        return { seed: { ...seed, isStandby: true }, revision: manifest.revision };
      });
    },
    storeSource: async (work) =>
      void (await storeDuties(work, (present) => withSource(present, facts), await storedDuties(work.deps, clusterId))),
  };
  return { clusterId, source, revisionBump: 0 };
}
