import { expect, it } from 'vitest';
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import type { AlarmKind } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import { clientsViewOf, remediesForClients } from './clients-view.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { diagnosesOf } from './diagnoses.ts';
import type { ObservedCluster } from './observed-cluster.ts';
import {
  certificatesUntil,
  type Change,
  type Example,
  faultExample,
  NOW,
  nodeIdOf,
  observedExample,
} from './observed-under-test.ts';

function diagnosed(example: Partial<Example>, also: Partial<ObservedCluster> = {}) {
  return diagnosesOf(clusterStatusOf({ ...observedExample({ voters: 3, ...example }), ...also }));
}

/** "kind, member slots, first remedy" for each diagnosis. */
function inShort(...given: Parameters<typeof diagnosed>): string[] {
  return diagnosed(...given).map(({ kind, nodeIds, remedies }) =>
    [kind, nodeIds.map((id) => id.at(-1)).join(''), remedies?.[0]?.kind].join(' '),
  );
}

const frozen = (slot: number): Change => ({ sample: false, answeredPid: 100 + slot });
const alone: Change = { sample: { quorumConnected: false, believedLeader: 0, role: 'follower' } };
const under = (kind: AlarmKind): Change => ({
  sample: { activeAlarms: [{ kind, text: 'it hurts' }], votes: kind !== 'diskFull' },
});
const everywhere = (change: Change) => ({ change: { 1: change, 2: change, 3: change } });

it('the status diagnoses no problem in a healthy cluster, or in one that is being created', () => {
  expect(diagnosed({})).toEqual([]);
  expect(diagnosed({ change: { 2: frozen(2) } }, { isNew: true })).toEqual([]);
});

it('the status diagnosis blames a majority of unresponsive nodes and names their hosts, and does not blame the node that waits for them', () => {
  expect(diagnosed({ change: { 1: alone, 2: frozen(2), 3: frozen(3) } })).toMatchObject([
    {
      level: 'bad',
      nodeIds: [nodeIdOf(2), nodeIdOf(3)],
      cause: expect.stringMatching(/^node-2 and node-3 on host-2 and host-3 are frozen/),
      remedies: [
        { kind: 'restartNode', node: 'node-2' },
        { kind: 'restartNode', node: 'node-3' },
      ],
    },
  ]);
});

it('the status diagnosis does not call a node cut off from the network if it is waiting for two nodes with full disks', () => {
  expect(inShort({ change: { 1: alone, 2: under('diskFull'), 3: under('diskFull') } })).toEqual([
    'diskFull 23 showHost',
  ]);
});

it('the status diagnosis distinguishes a real network partition from one caused by fault injection', () => {
  expect(inShort({ change: { 3: alone } })).toEqual(['cutOff 3 showHost']);
  expect(inShort({ change: { 3: alone }, partition: [[1, 2], [3]] })).toEqual(['injectedFault 3 healFaults']);
  expect(inShort({ partition: [[2], [3]] })).toEqual(['injectedFault  healFaults']);
});

it('an alarm that all nodes raise appears in the status as one diagnosed problem, not one per node', () => {
  const cluster = { ...observedExample({ voters: 3 }).cluster, settings: { quotaBytes: 1 << 26 } };
  expect(inShort(everywhere(under('memoryShort')), { cluster })).toEqual(['quotaReached 123 raiseQuota']);
  expect(inShort(everywhere(under('activated')))).toEqual(['alarmActivated 123 disarmAlarms']);
  expect(diagnosed(everywhere(under('snapshotFailed')))[0]?.cause).toBe('All 3 nodes report: it hurts.');
});

it('the status diagnosis names the host of a node that cannot store the lock that lets only one node at a time stop for maintenance', () => {
  expect(diagnosed({ change: { 2: under('lockUnstorable') } })[0]?.cause).toBe('node-2 on host-2 reports: it hurts.');
});

it('the diagnosis names a blocked client port, or the injected fault that blocks it', () => {
  const probes = (state: 'ok' | 'dropped') => ({
    consoleProbes: [1, 2, 3].map((memberSlot) => ({ memberSlot, state: memberSlot === 2 ? state : ('ok' as const) })),
  });
  expect(diagnosed({}, probes('dropped'))).toMatchObject([
    { kind: 'portBlocked', nextStep: 'Open port 2379 in the firewall of host-2.' },
  ]);
  const nodes = [{ nodeId: nodeIdOf(2), state: 'active' as const, droppedMessages: 1, failure: null }];
  const faults = [{ ...faultExample([]), kind: 'cutClients' as const, nodes }];
  expect(inShort({}, { ...probes('dropped'), faults })).toEqual(['injectedFault 2 healFaults']);
  const command = { ...faultExample([]), kind: 'command' as const, nodes: [] };
  expect(inShort({}, { ...probes('dropped'), faults: [command] }).join()).toContain('portBlocked 2');
  expect(diagnosed({}, probes('ok'))).toEqual([]);
});

it('the diagnosis of a slow disk gives its sync time', () => {
  const change = { 2: { slowSyncMs: 312 } };
  expect(diagnosed({ change })[0]?.cause).toBe('node-2 on host-2 has a slow disk: a sync takes 310 ms.');
  expect(diagnosed({ change: { ...change, 3: { slowSyncMs: 600 } } })[0]?.nextStep).toContain(
    'host-2 and host-3 have in common',
  );
});

it("the status diagnosis does not blame a disk for slow fsyncs if pauses of the node's process explain them", () => {
  expect(diagnosed({ change: { 2: { slowSyncMs: 96, sample: { eventLoopLagMs: 687 } } } })).toEqual([]);
});

it.each([
  ['cpu', 96, 'is short of CPU and pauses for up to 690 ms', 'CPUQuota'],
  ['memory', 96, 'is short of memory', 'MemoryHigh'],
  ['cpu', 4000, 'has a slow disk', 'faster disk'],
  [undefined, 900, 'has a slow disk', 'faster disk'],
] as const)(
  'with a shortage of %s and fsyncs of %i ms, the status says that a stalling node %s',
  (shortage, slowSyncMs, cause, step) => {
    const found = diagnosed({ change: { 2: { slowSyncMs, service: { shortage }, sample: { eventLoopLagMs: 687 } } } });
    expect(found).toHaveLength(1);
    expect(found[0]?.cause).toContain(cause);
    expect(found[0]?.nextStep).toContain(step);
    expect(found[0]?.kind).toBe(step === 'faster disk' ? 'diskSlow' : 'starved');
  },
);

it('the status lists expired certificates first among its diagnosed problems, and certificates that expire soon last', () => {
  const ending = (expireAtUnixMs: number) => ({
    change: { 1: { sample: { certificates: certificatesUntil(expireAtUnixMs) } }, 3: { ageMs: 9000 } },
  });
  expect(inShort(ending(NOW - 1))).toEqual(['certificatesExpired 1 rotateCertificates', 'notReporting 3 showHost']);
  expect(inShort(ending(NOW + 1))).toEqual(['notReporting 3 showHost', 'certificatesExpiring  rotateCertificates']);
});

it.each([
  [2, []],
  [3, ['unwatchPorts']],
])(
  "the status blames node 2's failing client port on an injected fault only if that is on node 2 (here: %i)",
  (slot, remedies) => {
    const nodes = [{ nodeId: nodeIdOf(slot), state: 'active' as const, droppedMessages: 1, failure: null }];
    const status = clusterStatusOf({
      ...observedExample({ voters: 3 }),
      consoleProbes: [1, 2, 3].map((memberSlot) => ({ memberSlot, state: memberSlot === 2 ? 'unanswered' : 'ok' })),
      faults: [{ ...faultExample([]), kind: 'cutClients', nodes }],
    });
    const kinds = remediesForClients(clientsViewOf(status), status).map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind !== 'readRunbook')).toEqual(remedies);
    expect(diagnosesOf(status).find(({ kind }) => kind === 'clientsFail')?.nextStep).toMatch(
      slot === 2 ? /^Heal/ : /^Find/,
    );
  },
);

it('the status diagnosis blames a firewall only if running nodes have long been unable to reach each other and nothing else explains it', () => {
  const step = (heardMsAgo: number, more: Partial<NodeSample> = {}, reverseMs = heardMsAgo) => {
    const peer = (memberSlot: number, silentMs: number) => ({
      memberSlot,
      connected: silentMs === 0,
      roundTripMs: null,
      heardMsAgo: silentMs,
      decidedUpTo: 0,
      isDiskFull: false,
    });
    const peers = [peer(1, heardMsAgo), peer(2, heardMsAgo)];
    const other = (slot: number, ms: number) => ({ sample: { pathFlaws: [], peers: [peer(slot, 0), peer(3, ms)] } });
    return diagnosed({
      change: {
        1: other(2, heardMsAgo),
        2: other(1, reverseMs),
        3: { sample: { ...alone.sample, peers, pathFlaws: [], ...more } },
      },
    })[0]?.nextStep;
  };
  const corrupted = [1, 2].map((memberSlot) => ({ memberSlot, flaw: 'corrupted', agoMs: 3000 }) as const);
  const noCause = 'Check the network between host-3 and the other hosts, then the CPU and memory of host-3.';
  expect(step(15_000)).toContain('network of host-3 for a firewall');
  expect(step(15_000, {}, 2700)).toBe(noCause);
  expect(step(3000)).toBe(noCause);
  expect(step(15_000, { eventLoopLagMs: 600 })).toBe(noCause);
  expect(step(15_000, { pathFlaws: undefined })).toBe(noCause);
  expect(step(15_000, { pathFlaws: corrupted.slice(1) })).toBe(noCause);
  expect(step(15_000, { pathFlaws: corrupted })).toContain('interfaces of host-3 and their offloading');
});

it.each<[string, Change, boolean]>([
  ['are healthy', {}, true],
  ['had one slow sync', { sample: { fsyncLatency: { p50Ms: 90, p99Ms: 90, count: 1 } } }, true],
  ['hang', { isDiskHanging: true }, false],
  ['are slow', { slowSyncMs: 2000 }, false],
  ['have just become slow', { sample: { writePendingMs: 900 } }, false],
  ['are idle for lack of a leader', alone, false],
])(
  "the status offers to replace a node whose disk hangs only if the other nodes' disks are fine (they %s)",
  (_, other, isOffered) => {
    const remedies = diagnosed({ change: { 1: other, 2: other, 3: { isDiskHanging: true } } }).flatMap(
      (one) => one.remedies ?? [],
    );
    expect(remedies.some(({ kind }) => kind === 'replaceNode')).toBe(isOffered);
  },
);

it.each([
  ['unanswered', ['readRunbook']],
  ['dropped', ['readRunbook', 'unwatchPorts']],
] as const)(
  'if client probes are %s at a node whose disk hangs, the status offers the expected remedies',
  (state, remedies) => {
    const status = clusterStatusOf({
      ...observedExample({ voters: 3, change: { 2: { isDiskHanging: true } } }),
      consoleProbes: [1, 2, 3].map((memberSlot) => ({ memberSlot, state: memberSlot === 2 ? state : 'ok' })),
    });
    expect(remediesForClients(clientsViewOf(status), status).map(({ kind }) => kind)).toEqual(remedies);
  },
);
