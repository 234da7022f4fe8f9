import { expect, it } from 'vitest';
import type { Alarm } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import { remediesOf } from '../../state/failures/pure/advice.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { nextStepsOf } from './next-steps.ts';
import type { ObservedCluster } from './observed-cluster.ts';
import { type Change, faultExample, NOW, nodeIdOf, observedExample } from './observed-under-test.ts';
import { clusterView } from './views.ts';

function stepsWith(second: Change, also: Partial<ObservedCluster> = {}): string[] {
  const status = clusterStatusOf({ ...observedExample({ voters: 3, change: { 2: second } }), ...also });
  const { remedies = [] } = remediesOf(nextStepsOf(status));
  return remedies.map(({ kind, node, runbook }) => [kind, node ?? runbook].join(' ').trim());
}

const stopped = { service: { state: 'stopped' }, sample: false } as const;
const under = (alarm: Omit<Alarm, 'text'>) => ({ sample: { activeAlarms: [{ ...alarm, text: '' }] } });

it('the status advises no next step for a healthy cluster', () => {
  expect(stepsWith({})).toEqual([]);
});

it('the status advises starting a stopped node, or ending the injected fault that keeps it down', () => {
  expect(stepsWith(stopped)).toEqual(['startNode node-2']);
  const nodes = [{ nodeId: nodeIdOf(2), state: 'active', droppedMessages: null, failure: null } as const];
  const fault = { ...faultExample([]), disables: 'process', nodes } as const;
  expect(stepsWith(stopped, { faults: [fault] })).toEqual(['healFaults']);
  expect(stepsWith(stopped, { faults: [{ ...fault, state: 'expired' }] })).toEqual(['startNode node-2']);
});

it.for([
  ['dataRefused', ['showLog node-2', 'replaceNode node-2']],
  ['keyUnreadable', ['applyPlan']],
  ['diskReadOnly', ['readRunbook disk-or-host-dead']],
  ['diskFull', ['readRunbook disk-full']],
  ['invariantViolated', ['showLog node-2', 'startNode node-2', 'replaceNode node-2']],
  [undefined, ['startNode node-2']],
] as const)('the status advises the expected steps for a node that exited with %s', ([exitReason, steps]) => {
  expect(stepsWith({ service: { state: 'failed', exitReason }, sample: false })).toEqual(steps);
});

it('the status names the violated invariant that crashed a majority of nodes, and advises starting them, not replacing them', () => {
  const failed = { service: { state: 'failed', exitReason: 'invariantViolated' }, sample: false } as const;
  const alone = { sample: { role: 'follower', quorumConnected: false } } as const;
  const view = clusterView(clusterStatusOf(observedExample({ voters: 3, change: { 1: alone, 2: failed, 3: failed } })));
  expect(view.wayOut?.nextStep).toBe('Start node-2 and node-3.');
  expect(JSON.stringify(view.diagnoses)).toContain('violated invariant');
  expect(JSON.stringify(view.diagnoses)).not.toContain('replaceNode');
});

it('the status advises finishing an interrupted restore, not starting a node on the data that it replaces', () => {
  const { cluster } = observedExample({ voters: 3 });
  const after = (hasServed: boolean) => {
    const beginnings = [{ generation: 2, kind: 'restore', beganAtUnixMs: NOW, hasServed } as const];
    const generation = { number: 2, startedAtUnixMs: NOW, nextMemberSlot: 4 };
    const order = { command: { kind: 'undoRestore', generation: 1, revisionBump: 1 }, generation, fenced: [] } as const;
    return stepsWith(stopped, { cluster: { ...cluster, lifecycle: 'incomplete', generation, beginnings, order } });
  };
  expect([after(false), after(true)]).toEqual([['continueChange', 'abandonChange'], ['startNode node-2']]);
});

it('the status advises no repair for a cluster that is half destroyed', () => {
  const { cluster } = observedExample({ voters: 3 });
  expect(stepsWith(stopped, { cluster: { ...cluster, lifecycle: 'destroying' } })).toEqual([]);
});

it('the status advises applying the configuration again, not a start or a replacement, for a node whose data directory is half moved', () => {
  const members = observedExample({ voters: 3 }).members.map((member) => ({ ...member, moving: { to: '/srv' } }));
  const refusing = { service: { state: 'failed', exitReason: 'dataRefused' }, sample: false } as const;
  expect([stepsWith(stopped, { members }), stepsWith(refusing, { members })]).toEqual([['applyPlan'], ['applyPlan']]);
});

it('the status advises replacing the member that an alarm is about, not the one that raises it', () => {
  expect(stepsWith(under({ kind: 'peerDisk', memberSlot: 3 }))).toEqual(['replaceNode node-3']);
});

it('the status does not advise replacing a node that raises an alarm about a former member', () => {
  expect(stepsWith(under({ kind: 'peerDisk', memberSlot: 9 }))).toEqual([]);
});

it("the status advises reading the node's log output and a runbook, not starting it, if a running node has a damaged Paxos log", () => {
  expect(stepsWith(under({ kind: 'logDamaged' }))).toEqual(['showLog node-2', 'readRunbook disk-or-host-dead']);
});

it.for([
  [{}, 'replace the node.', true],
  [under({ kind: 'logDiffers' }), 'replace this node last.', false],
] as const)('the status offers to replace a node that lost writes only if safe (%#)', ([first, end, isOffered]) => {
  const change = { 1: first, 2: under({ kind: 'peerLog', memberSlot: 3 }) };
  const { diagnoses } = clusterView(observedExample({ voters: 3, change }));
  const found = diagnoses?.find(({ nextStep }) => nextStep.startsWith('The disk of node-3 on host-3 has lost writes'));
  expect(found?.nextStep).toContain(end);
  expect(found?.remedies?.some(({ kind, node }) => kind === 'replaceNode' && node === 'node-3')).toBe(isOffered);
});

it('the status advises only a runbook, not a replacement, for a node whose Paxos log has diverged from that of its peers', () => {
  const steps = (alarm: Parameters<typeof under>[0]) => stepsWith(under(alarm)).join();
  expect(steps({ kind: 'peerLog', memberSlot: 3 })).toMatch(/replaceNode node-3.*readRunbook/);
  for (const kind of ['logDiffers', 'logsSplit', 'peerLogDiffers'] as const)
    expect(steps({ kind, ...(kind === 'peerLogDiffers' && { memberSlot: 3 }) })).toBe('readRunbook replicas-differ');
});

it('the status advises raising the storage quota only if one is configured', () => {
  const cluster = { ...observedExample({ voters: 3 }).cluster, settings: { quotaBytes: 1 << 26 } };
  const short = under({ kind: 'memoryShort' });
  expect(stepsWith(short)).toEqual(['showClients', 'readRunbook quota-reached']);
  expect(stepsWith(short, { cluster })).toEqual([
    'raiseQuota',
    'applyPlan',
    'showClients',
    'readRunbook quota-reached',
  ]);
});

it('the status advises replacing the certificates once they have expired', () => {
  expect(stepsWith({}, { certificatesExpireAtUnixMs: NOW + 1 })).toEqual([]);
  expect(stepsWith({}, { certificatesExpireAtUnixMs: NOW })).toEqual([
    'rotateCertificates',
    'readRunbook certificates-expired',
  ]);
});

it.for([
  [
    'portUnavailable',
    { code: 'EADDRINUSE', address: '10.0.0.2:2379' },
    /stop the process that listens on 10.0.0.2:2379/,
  ],
  ['portUnavailable', { code: 'ENOTFOUND', address: 'db2.lan' }, /name db2.lan resolve/],
  ['diskFailed', { code: 'EFBIG' }, /LimitFSIZE/],
  ['accessDenied', { code: 'EACCES', path: '/data' }, /\/data .*chown/],
  [
    'accessDenied',
    { code: 'EACCES', path: '/srv/n-00000002/data/synced' },
    /\(synod, .*all of \/srv\/n-00000002\/data \(chown/,
  ],
] as const)(
  'the status shows a node in a crash loop as failed, with its error: %s %j',
  ([exitReason, systemError, step]) => {
    const service = { state: 'restarting', restarts: 5, exitReason, systemError } as const;
    const { nodes, diagnoses } = clusterView(observedExample({ voters: 3, change: { 2: { service, sample: false } } }));
    expect(nodes[1]?.condition).toBe('failed');
    expect(diagnoses?.[0]?.cause).toContain(systemError.code);
    expect(diagnoses?.[0]?.nextStep).toMatch(step);
  },
);

it('the status blames name resolution, not a firewall, for a node that cannot resolve its peers', () => {
  const { sample } = under({
    kind: 'nameUnresolved',
    memberSlot: 1,
    systemError: { code: 'ENOTFOUND', address: 'db1.lan' },
  });
  const change = { 2: { sample: { ...sample, quorumConnected: false, believedLeader: 0 } } };
  const { diagnoses } = clusterView(observedExample({ voters: 3, change }));
  expect(diagnoses?.find(({ kind }) => kind === 'cutOff')?.nextStep).toMatch(/name db1.lan resolve/);
});
