import { expect, it } from 'vitest';
import type { Fault } from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import { faultKinds } from '../../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { actionSchema } from '../../../../contract/changes/actions.ts';
import { faultFields } from '../../../../shared/fault-forms.ts';
import { linksBetweenGroups, isolateMember } from '../../../../shared/partitions.ts';
import { healthOf } from '../../../monitoring/status/cluster-health.ts';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import type { ObservedCluster } from '../../../monitoring/status/observed-cluster.ts';
import { faultExample, nodeIdOf, observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { actionConsequenceOf } from '../consequence.ts';
import { faultTraitsOf } from '../registry.ts';

const whole = observedExample({ voters: 3 });
const oneStopped = observedExample({
  voters: 3,
  change: { 3: { service: { state: 'stopped', pid: null }, sample: false } },
});
const allLinks = linksBetweenGroups([[1], [2], [3]]);
const onSecond = { nodeId: nodeIdOf(2), nodeIds: [nodeIdOf(2)], links: isolateMember(2, [1, 2, 3]) };
const reported = (observed: ObservedCluster, fields: object) =>
  actionConsequenceOf(observed, actionSchema.parse({ clusterId: 'c-00000001', ttlMs: 10_000, ...onSecond, ...fields }));

function holding(fault: Fault, slots: readonly number[]): ObservedCluster {
  const nodes = slots.map((slot) => ({
    nodeId: nodeIdOf(slot),
    state: 'active' as const,
    droppedMessages: 0,
    failure: null,
  }));
  return {
    ...whole,
    faults: [{ ...faultExample([]), ...faultTraitsOf(fault, { nodeId: nodeIdOf(3), members: whole.members }), nodes }],
  };
}

it('with one of three nodes stopped, the preview predicts a quorum only for injected faults that merely slow a second node down', () => {
  const { harmless, stopping } = Object.groupBy(faultKinds, (kind) =>
    reported(oneStopped, faultFields(kind, {})).after.writable ? 'harmless' : 'stopping',
  );
  expect(harmless).toEqual(expect.arrayContaining(['slowLinks', 'lossyLinks', 'slowDisk', 'starvedCpu']));
  expect(stopping).toEqual(expect.arrayContaining(['partition', 'pause', 'stop', 'kill', 'crashLoop', 'powerCut']));
  expect(stopping).toEqual(expect.arrayContaining(['stalledDisk', 'fullDisk', 'failingDisk']));
});

it.each<Fault>([{ kind: 'stalledDisk' }, { kind: 'failingDisk' }, { kind: 'crashLoop', upMs: 1000 }])(
  'a node that responds but has the fault $kind counts as working only after healing',
  (fault) => {
    expect(reported(holding(fault, [3]), { kind: 'nodeStop' }).after).toMatchObject({ working: 1, writable: false });
    expect(reported(holding(fault, [3]), { kind: 'healAll' }).after.working).toBe(3);
  },
);

it("the cluster's health says that writes have stopped if an injected fault stalls the disks of a majority", () => {
  expect(healthOf(clusterStatusOf(holding({ kind: 'stalledDisk' }, [2, 3])))).toMatchObject({
    headline: 'Writes have stopped.',
    detail: expect.stringContaining('node-2 and node-3 are disabled by an injected fault (stalled disk)'),
  });
});

it("a fault's preview cannot predict a quorum if injected delays add up to the election timeout, or most heartbeats are lost", () => {
  const slow: Fault = { kind: 'slowLinks', links: allLinks, delayMs: 100, jitterMs: 0 };
  expect(reported(whole, slow).after.writable).toBe(true);
  expect(reported(holding(slow, [1, 2, 3]), slow).after.writable).toBe(null);
  expect(reported(whole, { kind: 'lossyLinks', links: allLinks, lossRatio: 0.5 }).after.writable).toBe(null);
});

it('injecting a fault is refused on nodes that cannot apply it', () => {
  expect(reported(oneStopped, { kind: 'kill', nodeIds: [nodeIdOf(3)] }).refusals).toEqual([
    'node-3 is stopped, so the fault cannot be injected there.',
  ]);
  expect(reported(holding({ kind: 'crashLoop', upMs: 1000 }, [2]), { kind: 'kill' }).refusals.join()).toContain(
    'heal that fault first',
  );
});

it('the preview of a simulated power cut skips a stopped node, and warns that the simulation is limited without root', () => {
  const { runsOnHosts, refusals, warnings } = reported(oneStopped, { kind: 'powerCut' });
  expect([runsOnHosts.map(({ host }) => host), refusals]).toEqual([['host-1', 'host-2'], []]);
  expect(warnings.join()).toContain('without root');
});

it("a fault's preview cannot predict a quorum if the quorum needs a node whose fsyncs take seconds", () => {
  const slow = { kind: 'slowDisk', delayMs: 10_000 };
  expect(reported(whole, slow).after.writable).toBe(true);
  expect(reported(oneStopped, slow).after.writable).toBe(null);
});

const withRoot: ObservedCluster = {
  ...whole,
  cluster: { ...whole.cluster, place: 'system' },
  fleet: [
    { hostId: 'h-00000009', name: 'db9', address: '192.0.2.9', port: 22, clientAddress: 'fd00::9', listenPeer: '::' },
    { hostId: 'h-00000008', name: 'lab8', address: '127.0.0.18', port: 22 },
  ],
};

it.each([
  [withRoot, { kind: 'cutClients' }, 'in the kernel'],
  [withRoot, { kind: 'cutClients', actsIn: 'node' }, 'inside the node'],
  [withRoot, faultFields('slowClients', {}), 'inside the node'],
  [whole, { kind: 'resetClients' }, 'inside the node'],
  [withRoot, { kind: 'cutClients', clients: ['DB9'] }, 'db9 is known as 192.0.2.9 and fd00::9.'],
  [withRoot, { kind: 'cutClients', clients: ['lab8'] }, 'usually connect from 127.0.0.1'],
])(
  'the preview of a fault on client connections says where it acts and on which addresses (%#)',
  (observed, fields, words) => {
    expect(reported(observed, fields).warnings.join()).toContain(words);
  },
);

it.each([
  [whole, { kind: 'dropPackets' }, 'needs root'],
  [whole, { kind: 'cutClients', actsIn: 'kernel' }, 'needs root'],
  [whole, faultFields('loseClientPackets', {}), 'needs root'],
  [withRoot, { ...faultFields('slowClients', {}), actsIn: 'kernel' }, 'cannot be injected in the kernel'],
  [withRoot, { kind: 'cutClients', clients: ['192.0.2.300'] }, '"192.0.2.300" is neither'],
])('a network fault is not injected if it cannot act as requested (%#)', (observed, fields, words) => {
  expect(reported(observed, fields).refusals.join()).toContain(words);
});

it("a fault's preview counts a connection between nodes whose packets are dropped in one direction as cut in both", () => {
  const { cutLinks, after } = reported(withRoot, { kind: 'dropPackets', links: [1, 3].map((to) => ({ from: 2, to })) });
  expect([cutLinks.length, after.working]).toEqual([4, 2]);
});

it('the preview of cutting client connections says that writes may stop if clients could then reach no running node', () => {
  const cut = { kind: 'cutClients', nodeIds: [1, 2].map(nodeIdOf) };
  const thirdCut = holding({ kind: 'cutClients', clients: [], networks: ['::/0'], actsIn: 'node' }, [3]);
  expect([whole, oneStopped, thirdCut].map((one) => reported(one, cut).after.writable)).toEqual([true, null, null]);
  expect(reported(oneStopped, { ...cut, clients: ['192.0.2.7'] }).after.writable).toBe(true);
});
