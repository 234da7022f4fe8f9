import { describe, expect, it } from 'vitest';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { NOW, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { unfinishedWorkOf } from '../../monitoring/status/unfinished.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import { type StoredCluster, storedClusterSchema } from '../../state/store/records.ts';
import { propagateHostChange } from '../hosts/address/host-change.ts';
import { nodes } from '../install/cluster/nodes-under-test.ts';
import { destroyClusterChange } from '../install/cluster/removal.ts';
import { rollingRestartChange } from '../install/cluster/restart.ts';
import { type ClusterStepContext, type ProvisioningDeps, type Rollout } from '../install/cluster/rollout.ts';
import type { StoredPlan } from '../install/plan/plan-record.ts';
import { previewOfPlan, previewStepsOf } from '../runner/admission.ts';
import { DATA_REPLACEMENT_SCOPE } from '../runner/conflicts.ts';
import { callFailure, fleetContext } from '../runner/fleet-under-test.ts';
import { abandonChanges } from './clusters.ts';
import { createClusterChange } from './new-cluster.ts';
import { type ClusterApplyFacts, lockClusterIfNeeded, planApply } from './provisioning.ts';

const status = clusterStatusOf(observedExample({ voters: 3 }));
const orders = storedClusterSchema.parse({ ...status.cluster, runtimeVersion: '24', releaseVersion: 'earlier' });
const { clusterId } = orders;
const hosts = [1, 2].map((at) => ({ hostId: `h-0000000${at}`, name: `db${at}` }));
const agreed = { name: 'orders', hash: 'abcd', draft: null, hosts: [] };
const error = new Error('no');

function factsOf(changed: Partial<StoredCluster> = {}): ClusterApplyFacts {
  const before = { ...orders, ...changed };
  return { before, wanted: { ...before, releaseVersion: 'now' }, hosts, nowUnixMs: NOW };
}

/** Work whose store holds one cluster. */
function workOn(cluster: StoredCluster, { isTaken = false } = {}) {
  const store = {
    stored: cluster,
    cluster: () => store.stored,
    putCluster: (one: StoredCluster) => void (store.stored = one),
  };
  return { store, work: { deps: { store }, cluster, claim: { isTaken } } as unknown as ClusterStepContext };
}

const titlesOf = ({ steps }: { steps: readonly { title: string }[] }) => steps.map(({ title }) => title);

describe("applying a cluster's configuration to its hosts", () => {
  it('makes all its checks before the first step that needs a majority of the hosts to be locked', () => {
    const plan = planApply({ agreed }, factsOf());
    const firstChange = plan.steps.findIndex(({ effect }) => effect !== 'none');
    expect(plan).toMatchObject({ lock: 'byStep', audit: { plan: 'abcd' } });
    expect(plan.steps[firstChange]?.title).toBe(lockClusterIfNeeded.title);
    expect(titlesOf(plan).slice(0, firstChange)).toEqual(
      expect.arrayContaining([
        "Read the cluster's record",
        'Check the hosts',
        'Refuse to start a voter without its data',
        'Compare with the agreed plan',
        'Note the state of the hosts before the first change',
      ]),
    );
  });

  it.for([
    [[], ['check']],
    [['start'], ['start', 'check']],
    [
      ['update', 'restart'],
      ['update', 'restart', 'check'],
    ],
  ] as const)('that is limited to the changes %j shows only their steps', ([changes, verbs]) => {
    const pending = [{ steps: changes.map((change) => ({ change })) }] as StoredPlan['hosts'];
    const runs = previewStepsOf(planApply({ agreed: { ...agreed, hosts: pending } }, factsOf()));
    expect(runs.map((line) => line.split(' ')[0])).toEqual(verbs);
  });

  it('shows in its preview that it deletes a node left over from an abandoned change', () => {
    const leftovers = [{ ...nodes[0]!.member, isAbandoned: true as const }];
    expect(previewStepsOf(planApply({ agreed }, { ...factsOf(), leftovers }))).toContain(
      'remove the abandoned node node-1 with its data',
    );
  });

  it('upgrades the nodes to the release of the program that runs it', () => {
    expect(planApply({}, factsOf()).cluster.releaseVersion).toBe('now');
  });

  it.for([
    [0, true, false],
    [1, true, true],
    [0, false, true],
  ] as const)(
    "with %i changes (hosts' copy of the configuration is current: %s) locks the hosts: %s",
    async ([changes, isRecorded, needs]) => {
      const rollout = { changes, isRecorded, claim: { take: async () => true } } as unknown as Rollout;
      expect(await lockClusterIfNeeded.run(rollout)).toBe(needs);
    },
  );

  it('is complete only after a quorum has taken a write', () => {
    const last = ['Wait for a quorum', 'Write a key and read it from every node', 'Mark the cluster as provisioned'];
    expect(titlesOf(planApply({}, factsOf())).filter((title) => last.includes(title))).toEqual(last);
  });

  it.for([
    [true, 'ends'],
    [false, undefined],
  ] as const)(
    'may complete an interrupted restore or recovery only if the restored cluster has served clients: %s',
    ([hasServed, unfinished]) => {
      const generation = { number: 2, startedAtUnixMs: NOW };
      const begun = { generation, order: { generation, command: { kind: 'recover' } }, beginnings: [{ hasServed }] };
      expect(planApply({}, factsOf(begun as Partial<StoredCluster>)).unfinished).toBe(unfinished);
    },
  );

  it.for([
    ['provisioned', false, { lifecycle: 'provisioned', releaseVersion: 'earlier' }],
    ['provisioned', true, { lifecycle: 'incomplete', releaseVersion: 'now' }],
    ['provisioning', false, { lifecycle: 'incomplete' }],
  ] as const)(
    'that fails on a %s cluster reverts the locally stored configuration only if it had not locked the hosts (locked: %s)',
    ([lifecycle, isTaken, left]) => {
      const plan = planApply({}, factsOf({ lifecycle }));
      const { store, work } = workOn(plan.cluster, { isTaken });
      expect(plan.onFailure?.(work, error)).toBe(error);
      expect(store.stored).toMatchObject(left);
    },
  );

  it("starts stopped nodes, unless it only passes on a change of one host's settings", () => {
    const leaves = 'Leave nodes alone that were stopped on purpose';
    expect(titlesOf(planApply({}, factsOf()))).not.toContain(leaves);
    expect(titlesOf(propagateHostChange.plan({ clusterId, title: 'Move', moves: true }, factsOf()))).toContain(leaves);
  });

  it('has no step that changes anything after an edit of a host that keeps the node addresses', () => {
    const { steps } = propagateHostChange.plan({ clusterId, title: 'Rename', moves: false }, factsOf());
    expect(steps.map(({ effect }) => effect)).toEqual([undefined]);
  });
});

describe('creating a cluster', () => {
  const facts = { ...factsOf(), members: [], issuer: null };

  it.for([
    [true, 'abcd'],
    [false, null],
  ] as const)('must match an earlier preview only if the user confirmed it: %s', ([isAgreed, hash]) => {
    expect(createClusterChange.plan({ planned: agreed, isAgreed }, facts).audit?.plan).toBe(hash);
  });

  it('stores nothing if another command has taken the name meanwhile', () => {
    const deps = { store: { listClusters: () => [orders] } } as unknown as ClusterStepContext['deps'];
    const plan = createClusterChange.plan({ planned: agreed, isAgreed: false }, facts);
    expect(() => plan.admit?.(deps)).toThrow(
      expect.objectContaining({ failure: expect.objectContaining({ kind: 'busy' }) }),
    );
  });
});

describe('destroying a cluster', () => {
  const planOf = (changed: Partial<StoredCluster>) =>
    destroyClusterChange.plan({ clusterId }, { before: { ...orders, ...changed }, status, nodes });

  it("needs the cluster's name as confirmation, and locks the reachable hosts against other operations", () => {
    expect(planOf({})).toMatchObject({
      risks: [{ kind: 'deletion', subject: 'orders' }],
      touches: DATA_REPLACEMENT_SCOPE,
      lock: 'reachable',
    });
    expect(planOf({}).steps.map(({ effect }) => effect)).toEqual(['none', 'touchesData', 'none']);
  });

  it.for([
    [{ lifecycle: 'provisioned' }, 'provisioned'],
    [{ lifecycle: 'destroying', beforeDestroy: 'incomplete' }, 'incomplete'],
    [{ lifecycle: 'destroying' }, undefined],
  ] as const)('in the state %o remembers %s as the state to return to if abandoned', ([before, beforeDestroy]) => {
    expect(planOf(before).cluster).toMatchObject({ lifecycle: 'destroying', beforeDestroy });
  });

  it.for([
    ['home', '~/.synod/nodes/ID', [], '~/.synod'],
    [
      'system',
      '/etc/synod/nodes/ID, /var/lib/synod/ID',
      ['remove the timer that checks drive health for the node'],
      '/opt/synod',
    ],
  ] as const)('in %s mode previews all that it deletes, also of a former member', ([place, own, timer, programs]) => {
    const { member, host } = nodes[1]!;
    const former = { ...member, isLeaving: true, dataFolder: '/srv' };
    const facts = { before: { ...orders, place }, status, nodes: [{ member: former, host }] };
    const lines = [
      `stop node-2 and delete ${own} and /srv/synod/ID`.replaceAll('ID', member.nodeId),
      ...timer,
      `remove the programs (runtime, release) in ${programs} that no other node there uses`,
      'check that the node is completely removed',
    ];
    expect(previewStepsOf(destroyClusterChange.plan({ clusterId }, facts))).toEqual(
      lines.map((what) => `host-2: ${what}`),
    );
  });

  it('names the keys and backups that it deletes, and the nodes that cannot be reached', () => {
    const away = clusterStatusOf(observedExample({ voters: 3, unaskable: [3] }));
    expect(
      previewOfPlan(destroyClusterChange.plan({ clusterId }, { before: orders, status: away, nodes })),
    ).toMatchObject({
      refusals: [],
      risks: [
        { text: expect.stringMatching(/all their data \(12 keys\), and the scheduled backups .* no off-host copy\.$/) },
      ],
      warnings: ['node-3 cannot be reached now: its files stay on its host.'],
    });
  });

  it('is refused if the typed name is wrong, or if the cluster was restored or recovered since the operator confirmed', () => {
    const plan = planOf({});
    const consents = [plan.consent, plan.consent && { ...plan.consent, generation: 2 }];
    expect(consents.map((consent) => callFailure(plan, consent)?.kind)).toEqual([undefined, 'consentOutdated']);
    expect(callFailure(plan, undefined, [{ kind: 'deletion', subject: 'ordres' }])?.kind).toBe('notConfirmed');
  });

  it('leaves the cluster unchanged if it fails to lock the hosts against other operations', () => {
    const plan = planOf({});
    const { store, work } = workOn(plan.cluster);
    plan.onFailure?.(work, error);
    expect(store.stored).toEqual(orders);
  });

  it.for([
    ['provisioned', 'provisioned'],
    [undefined, 'incomplete'],
  ] as const)(
    'that was in the state %s returns it to the state %s if the destruction is abandoned',
    async ([beforeDestroy, lifecycle]) => {
      const context = fleetContext() as unknown as ProvisioningDeps;
      const cluster = { ...orders, lifecycle: 'destroying', beforeDestroy } as const;
      context.store.putCluster(cluster);
      const given = unfinishedWorkOf({ ...clusterStatusOf(observedExample({ voters: 3 })), cluster });
      await abandonChanges(context, { clusterId, given }, {} as OperationRun);
      expect(context.store.cluster(clusterId)).toEqual({ ...orders, lifecycle });
    },
  );
});

it('a rolling restart must lock a majority of the hosts against other operations, and makes its checks before it stops a node', () => {
  const { lock, steps } = rollingRestartChange.plan(
    { clusterId },
    { cluster: orders, status, nodes: [], skipped: [], pending: [] },
  );
  expect([lock, steps.map(({ effect }) => effect)]).toEqual([
    'majority',
    ['none', 'none', 'none', 'stopsVoter', 'none'],
  ]);
});
