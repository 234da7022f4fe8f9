import { describe, expect, it } from 'vitest';
import type { ObservedCluster } from './observed-cluster.ts';
import { type Change, NOW, observedExample } from './observed-under-test.ts';
import { clusterView } from './views.ts';

const alone: Change = { sample: { quorumConnected: false, believedLeader: 0, role: 'follower' } };
const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };
const refusing: Change = { service: { state: 'failed', pid: null, exitReason: 'dataRefused' }, sample: false };
const frozen: Change = { sample: false, answeredPid: 102 };
const lost: Change = { ageMs: 60_000 };
const full: Change = { sample: { votes: false, activeAlarms: [{ kind: 'diskFull', text: '' }] } };

function viewOf(nodes: readonly Change[], also: Partial<ObservedCluster> = {}, partition?: number[][]) {
  const change = Object.fromEntries(nodes.map((node, at) => [at + 1, node]));
  return clusterView({
    ...observedExample({ voters: nodes.length, change, ...(partition && { partition }) }),
    ...also,
  });
}

it.each<[string, string, Change[], number[][]?]>([
  ['Start node-2 and node-3.', 'startNode', [alone, stopped, stopped]],
  ['Start node-3.', 'startNode', [alone, refusing, stopped]],
  ['Start node-3.', 'startNode', [{}, full, stopped]],
  [
    'Heal the injected fault, or wait until it expires.',
    'healFaults',
    [alone, stopped, stopped, alone, alone],
    [[1, 2, 3, 4], [5]],
  ],
  ['Start node-2, node-3 and node-4.', 'startNode', [alone, stopped, stopped, stopped, alone], [[1, 2, 3, 4], [5]]],
  [
    'Start node-2 and node-3. Heal the injected fault, or wait until it expires.',
    'startNode',
    [alone, stopped, stopped],
    [[1], [2], [3]],
  ],
  ['Restart node-2, unless a CPU or memory limit is the cause.', 'restartNode', [alone, frozen, lost]],
  ['Start node-2.', 'startNode', [alone, stopped, lost, lost, lost]],
  [
    'Check the power, network and SSH access of host-2 and host-3, then memory and CPU.',
    'showHost',
    [alone, lost, lost],
  ],
  [
    'Check the disk of host-2. If it is dead, replace the node. Otherwise find what blocks it, such as another program or an I/O limit.',
    'showHost',
    [{}, { isDiskHanging: true }, lost],
  ],
])('in an outage, the status recommends as the first step "%s"', (...[nextStep, kind, nodes, partition]) => {
  const { wayOut, health } = viewOf(nodes, {}, partition);
  expect([health.level, wayOut?.nextStep, wayOut?.remedies?.[0]?.kind]).toEqual(['bad', nextStep, kind]);
});

it.each([
  ['cpu', frozen, /^Raise any CPU limit on node-2 .CPUQuota/],
  ['cpu', alone, /^Raise any CPU limit on node-2 .CPUQuota/],
  ['memory', frozen, /^Raise any memory limit on node-2.*MemoryMax/],
  ['memory', lost, /^node-2 was short of memory when host-2 last reported.*SSH/],
] as const)(
  'the status advises raising the %s limit of a node that is short of it, not a restart',
  (shortage, state, nextStep) => {
    const [diagnosis] = viewOf([{}, { ...state, service: { shortage } }, {}]).diagnoses ?? [];
    expect(diagnosis?.nextStep).toMatch(nextStep);
    expect(diagnosis?.remedies?.map(({ kind }) => kind)).toEqual(['showHost']);
  },
);

it.each([
  [2, /network/],
  [3, /failing clients/],
])(
  'while node-2 is cut off, the status gives for unanswered probe reads at node-%i the advice %s',
  (memberSlot, nextStep) => {
    const cutOff: Change = { sample: { quorumConnected: false, believedLeader: 3 } };
    const { wayOut } = viewOf([{}, cutOff, {}], { consoleProbes: [{ memberSlot, state: 'unanswered' }] });
    expect(wayOut?.nextStep).toMatch(nextStep);
  },
);

it.each([
  [2, /^Check the disk of host-2/, true],
  [3, /failing clients/, false],
])(
  "while node-2's disk hangs, the status gives for unanswered probe reads at node-%i the advice %s",
  (memberSlot, nextStep, isCause) => {
    const consoleProbes = [{ memberSlot, state: 'unanswered' } as const];
    const { wayOut, health } = viewOf([{}, { isDiskHanging: true }, {}], { consoleProbes });
    expect(wayOut?.nextStep).toMatch(nextStep);
    expect(health.headline?.includes('node-2 has a hanging disk')).toBe(isCause);
  },
);

it.each<[string, Change]>([
  ['pauses', { sample: { eventLoopLagMs: 790 } }],
  ['is frozen', { ...frozen, isHeard: true }],
  ['reports late', { ...lost, isHeard: true }],
  ['has an unknown service state', { sample: false, isHeard: true, service: { state: 'unknown' } }],
])('the status advises raising the CPU limit if a CPU-starved node %s and answers no reads', (_, state) => {
  const { wayOut } = viewOf([{}, { ...state, service: { ...state.service, shortage: 'cpu' } }, {}], {
    consoleProbes: [{ memberSlot: 2, state: 'unanswered' }],
  });
  expect(wayOut?.nextStep).toContain('CPUQuota');
});

it('to regain the quorum, the status advises raising the resource limits of starved nodes, not restarting them', () => {
  const starved: Change = { ...frozen, service: { shortage: 'cpu' } };
  const { wayOut } = viewOf([alone, starved, { ...starved, answeredPid: 103 }]);
  expect(wayOut?.nextStep).toMatch(/^Raise any CPU limit on node-2 and node-3/);
});

it('an overloaded management console blames itself, not the cluster, for missing node reports and unanswered health probes', () => {
  const blind = viewOf([lost, frozen, lost], { isConsoleSlow: true });
  expect([blind.health.headline, blind.diagnoses]).toEqual(['The state is unknown: this console is too slow.', []]);
  const consoleProbes = [{ memberSlot: 1, state: 'unanswered' } as const];
  expect([true, false].map((isConsoleSlow) => viewOf([{}], { consoleProbes, isConsoleSlow }).health.level)).toEqual([
    'ok',
    'warn',
  ]);
});

describe('in the cluster status, an administrative operation', () => {
  const { cluster } = observedExample({ voters: 3 });
  const kindsOf = ({ wayOut }: ReturnType<typeof viewOf>) => wayOut?.remedies?.map(({ kind }) => kind);

  it('is shown with the person who runs it', () => {
    const { health } = viewOf([{}, {}, {}], { runningChange: 'Restart orders', runningChangeBy: 'olga' });
    expect(health.headline).toContain('“Restart orders” by olga is running');
  });

  it('gets no advice while it runs, and is offered to be continued or abandoned if it ends unfinished', () => {
    const growing = [
      { sample: { configuration: { configId: 2, voters: [1, 2, 3], learners: [4] } } },
      {},
      alone,
      alone,
    ];
    expect(viewOf(growing, { runningChange: 'Replace node-3' })).toMatchObject({
      health: { headline: 'Ready for writes; “Replace node-3” is running.' },
      diagnoses: [],
      unfinished: [],
    });
    const left = viewOf(growing.with(2, {}));
    expect(left.health.headline).toBe('Ready for writes; a membership change did not finish.');
    expect(kindsOf(left)).toEqual(['addNode', 'removeNode', 'abandonChange']);
  });

  it('is what the user is advised to wait for if it is a running disaster recovery that has not yet taken effect', () => {
    const generation = { number: 2, startedAtUnixMs: NOW, nextMemberSlot: 4 };
    const order = { command: { kind: 'recover' as const, without: [] }, generation, fenced: [] };
    const running = { cluster: { ...cluster, generation, order }, runningChange: 'Recover orders' };
    expect(viewOf([stopped, stopped, lost], running).wayOut?.nextStep).toMatch(/^Wait until “Recover orders”/);
  });

  it('is what the user is advised to deal with first if it is an interrupted disaster recovery', () => {
    const generation = { number: 2, startedAtUnixMs: NOW, nextMemberSlot: 4 };
    const order = { command: { kind: 'recover' as const, without: [] }, generation, fenced: [] };
    const view = viewOf([stopped, stopped, lost], { cluster: { ...cluster, order } });
    expect(view.health.headline).toBe('Writes have stopped: a recovery did not finish.');
    expect(kindsOf(view)).toEqual(['continueChange', 'abandonChange']);
  });

  it('that was interrupted while adding a node is to be dealt with before that node is started', () => {
    const voter: Change = { sample: { configuration: { configId: 2, voters: [1, 2, 3], learners: [4] } } };
    const view = viewOf([voter, voter, voter, stopped]);
    expect([view.diagnoses?.[0]?.kind, view.wayOut?.isOfChange]).toEqual(['stopped', true]);
  });

  it('that has left new settings unapplied is mentioned, but the cluster still counts as healthy', () => {
    const view = viewOf([{}], { cluster: { ...cluster, lastApplied: { ...cluster, settings: {} } } });
    expect(view.health).toMatchObject({ level: 'ok', headline: 'Ready for writes; new settings are not applied.' });
    expect(kindsOf(view)).toEqual(['applyPlan', 'abandonChange']);
  });
});

it('the status ranks disks that hang on several nodes at once above the problem of a single node', () => {
  const { health, wayOut } = viewOf([{ isDiskHanging: true }, frozen, { isDiskHanging: true }]);
  expect(health.headline).toContain('node-1 and node-3 have a hanging disk');
  expect(wayOut?.nextStep).toContain('have in common');
});
