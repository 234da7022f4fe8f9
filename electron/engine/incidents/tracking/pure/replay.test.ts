import { describe, expect, it } from 'vitest';
import { probePathStates } from '../../../../../cluster-node/shared/contract/clients/probes.ts';
import {
  type RecordedSample,
  recordedSampleSchema,
} from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import { ClusterTrend } from '../../../../../cluster-node/shared/judgement/cluster-trend.ts';
import type { IncidentFacts, NodeRecording } from '../../../../contract/incidents/causes.ts';
import { incidentThresholdsSchema } from '../../../../contract/incidents/incidents.ts';
import type { NodeView } from '../../../../contract/model/model.ts';
import { at as atSecond, healthyRecording, nothing, present, slots } from '../../causes/records-under-test.ts';
import { IncidentLog } from './incident-log.ts';
import { replaySymptoms } from './replay.ts';

const thresholds = incidentThresholdsSchema.parse({});
const cluster = { clusterId: 'c-1', name: 'orders', createdAtUnixMs: 0, nodes: [] };
const seconds = (from: number, upTo: number, step = 1) =>
  Array.from({ length: (upTo - from) / step + 1 }, (_, at) => from + at * step);

describe("the nodes' recorded metrics, when searched for past incidents,", () => {
  type Change = (second: number) => Partial<Record<keyof RecordedSample, unknown>> | null;
  const recording = (memberSlot: number, change: Change = () => ({}), step = 1): NodeRecording => ({
    nodeId: `n-${memberSlot}`,
    name: `node-${memberSlot}`,
    memberSlot,
    hostId: `h-${memberSlot}`,
    hostName: '',
    events: [],
    readAtUnixMs: 100_000,
    lastRun: null,
    problem: null,
    samples: seconds(10, 100, step)
      .filter(change)
      .map((second) =>
        recordedSampleSchema.parse({
          atUnixMs: second * 1000,
          spanMs: step * 1000,
          believedLeader: 1,
          hasQuorum: 1,
          decidedUpTo: second,
          undecidedSlots: 1,
          commitP50Ms: 2,
          commitP99Ms: 4,
          peers: [1, 2, 3].filter((peer) => peer !== memberSlot).map((peer) => ({ memberSlot: peer, silentMs: 50 })),
          ...change(second),
        }),
      ),
  });
  const found = (...nodes: NodeRecording[]) => foundBeside([], nodes);
  const foundBeside = (acts: IncidentFacts['acts'], nodes: NodeRecording[]) => {
    const facts = { nodes, acts, fromUnixMs: 1000, toUnixMs: 100_000, heartbeatMs: 50, electionTimeoutMs: 300 };
    const symptoms = replaySymptoms({ facts, cluster, trend: new ClusterTrend(4), thresholds });
    return symptoms.map(
      ({ title, beganAtUnixMs, seenAtUnixMs }) => `${title} ${beganAtUnixMs / 1000}-${seenAtUnixMs / 1000}`,
    );
  };
  const meanwhile =
    (changes: ReturnType<Change>): Change =>
    (second) =>
      second > 40 && second <= 60 ? changes : {};

  it('show a node that fails at every start as one crash series, and not as down on several occasions', () => {
    const away = (second: number) => second > 40 && second <= 90;
    const seeing =
      (memberSlot: number): Change =>
      (second) =>
        away(second)
          ? {
              peers: [
                { memberSlot, silentMs: 50 },
                { memberSlot: 3, silentMs: 4000 },
              ],
            }
          : {};
    const lastRun = { way: 'failed', text: 'exited with an error', agoMs: 3000 } as const;
    const events = seconds(45, 90, 5).map((second) => ({
      atUnixMs: second * 1000,
      kind: 'runBegan' as const,
      text: '',
      lastRun,
    }));
    const failing = { ...recording(3, (second) => (away(second) ? null : {})), events };
    const all = found(recording(1, seeing(2)), recording(2, seeing(1)), failing);
    expect(all).toEqual([
      'node-3 of orders crashed 42-90',
      'node-3 of orders has lost contact with the leader 42-90',
      'orders tolerates no further failure 41-90',
    ]);
  });

  it('show a loss of fault tolerance, a lost quorum and slow commits', () => {
    const others = [recording(2), recording(3)];
    const peers = [
      { memberSlot: 2, silentMs: 50 },
      { memberSlot: 3, silentMs: 4000 },
    ];
    expect(found(recording(1), ...others)).toEqual([]);
    expect(found(recording(1, meanwhile({ peers })), ...others)).toEqual([
      'orders tolerates no further failure 41-60',
      'node-3 of orders has lost contact with the leader 41-60',
    ]);
    expect(found(recording(1, meanwhile({ commitP99Ms: 200 })), ...others)).toEqual(['orders commits slowly 41-60']);
    const apart = [1, 2, 3].map((slot) => recording(slot, meanwhile({ believedLeader: 0, hasQuorum: 0 })));
    expect(found(...apart)).toEqual(['orders has no quorum 41-60']);
  });

  it("show no problem if the leader's metrics are missing because that node has since been replaced", () => {
    expect(
      found(
        recording(2),
        recording(3),
        recording(4, () => null),
      ),
    ).toEqual([]);
  });

  it('show no problem for a node in maintenance', () => {
    const beside = (inMaintenance: number) =>
      found(recording(1, meanwhile({ inMaintenance })), recording(2), recording(3, meanwhile({ believedLeader: 0 })));
    expect(beside(3)).toEqual([]);
    expect(beside(2)).toHaveLength(2);
  });

  it('show a host problem that a node reported, such as a degraded RAID, until it is fixed or the restarted node no longer reports it', () => {
    const finding = { part: 'array', level: 'bad', subject: 'array md0', text: '', nextStep: '' } as const;
    const began = { atUnixMs: 20_000, kind: 'hostFinding', text: '', finding };
    const endedBy = (last: NodeRecording['events'][number]) =>
      found(recording(1), recording(2), { ...recording(3), hostName: 'db3', events: [began, last] });
    expect(endedBy({ ...began, atUnixMs: 50_000, kind: 'hostMended' })).toEqual(['db3 has a problem: array md0 20-49']);
    expect(endedBy({ atUnixMs: 30_000, kind: 'runBegan', text: '' })).toEqual(['db3 has a problem: array md0 20-89']);
  });

  it('show a node that receives no heartbeats, and a disk that hangs, although the leader gets heartbeats from both nodes', () => {
    const third = (changes: ReturnType<Change>) =>
      found(recording(1), recording(2), recording(3, meanwhile(changes))).sort();
    expect(third({ believedLeader: 0, hasQuorum: 0 })).toEqual([
      'node-3 of orders has lost contact with the leader 41-60',
      'orders tolerates no further failure 41-60',
    ]);
    expect(third({ longestSyncMs: 9000 })).toEqual([
      'node-3 of orders has a hanging disk 36-60',
      'orders tolerates no further failure 41-60',
    ]);
  });

  it('show client ports that stop answering, and the alarms that the nodes logged', () => {
    const peers = [1, 2, 3].map((memberSlot) => ({
      memberSlot,
      silentMs: 50,
      probe: probePathStates.indexOf('dropped'),
    }));
    const shut = [1, 2, 3].map((slot) =>
      recording(
        slot,
        meanwhile({ stalledMs: 0, servedMsAgo: 9000, peers: peers.filter(({ memberSlot }) => memberSlot !== slot) }),
      ),
    );
    expect(found(...shut)).toEqual(['orders is failing to serve clients 38-60']);
    const events = [false, true].map((isOver) => ({
      atUnixMs: isOver ? 61_000 : 41_000,
      kind: 'alarm',
      text: '',
      alarm: { kind: 'activated', isOver } as const,
    }));
    expect(found({ ...recording(1), events })).toContain('node-1 of orders has an alarm that a client activated 41-60');
  });

  it('show that all voters refuse puts, whatever a learner does', () => {
    const nodes = [
      ...[1, 2, 3].map((slot) => recording(slot, meanwhile({ isMemoryShort: 1, refusesPuts: 1 }))),
      recording(4),
    ];
    const facts = { nodes, acts: [], fromUnixMs: 1000, toUnixMs: 100_000, heartbeatMs: 50, electionTimeoutMs: 300 };
    const growing = { ...cluster, nodes: [{ memberSlot: 4, standing: 'learner' } as NodeView] };
    const symptoms = replaySymptoms({ facts, cluster: growing, trend: new ClusterTrend(4), thresholds });
    expect(symptoms.map(({ title }) => title)).toContain('orders refuses puts');
  });

  it('show no problem for a planned restart', () => {
    const nodes = [recording(1), recording(2), recording(3, meanwhile({ believedLeader: 0 }))];
    const act = { kind: 'clusterRestart', title: '', nodeId: null, who: '', why: null };
    expect(foundBeside([{ ...act, fromUnixMs: 40_000, toUnixMs: 60_000 }], nodes)).toEqual([]);
  });

  it('distinguish a node that was killed from a node whose metrics are missing', () => {
    const torn = recording(1, meanwhile(null));
    expect(found(torn)).toEqual([]);
    expect(found(torn, recording(2), recording(3))).toEqual([]);
    const lastRun = { way: 'killed', text: 'was killed', agoMs: 20_000 } as const;
    const killed = { ...torn, events: [{ atUnixMs: 60_000, kind: 'runBegan', text: '', lastRun }] };
    expect(found(killed)).toEqual([
      'node-1 of orders is down 41-59',
      'orders has no quorum 41-59',
      'node-1 of orders crashed 40-60',
    ]);
  });

  it('yield no incident for a latency spike if they have only 10 s resolution', () => {
    expect(found(recording(1, meanwhile({ commitP99Ms: 200 }), 10))).toEqual([]);
    expect(found(recording(1, meanwhile({ commitP99Ms: 200, commitP50Ms: 90 }), 10))).toEqual([
      'orders commits slowly 41-60',
    ]);
  });
});

it('the search for past incidents blames both nodes that are still frozen, though neither has recorded its freeze', () => {
  const nodes = slots.map(healthyRecording);
  for (const [slot, second] of [
    [2, 20],
    [3, 35],
  ] as const)
    Object.assign(nodes[slot - 1]!, {
      samples: nodes[slot - 1]?.samples.slice(0, second),
      present: { ...present, isSilent: true },
    });
  const facts = {
    nodes,
    acts: [],
    fromUnixMs: atSecond(1),
    toUnixMs: atSecond(58),
    heartbeatMs: 50,
    electionTimeoutMs: 300,
  };
  for (const sample of nodes[0]!.samples.slice(35)) Object.assign(sample, { hasQuorum: 0, believedLeader: 0 });
  for (const [second, { peers }] of nodes[0]!.samples.entries())
    for (const peer of peers) if (second >= (peer.memberSlot === 2 ? 20 : 35)) Object.assign(peer, nothing(second));
  const { incidents } = new IncidentLog(replaySymptoms({ facts, cluster, trend: new ClusterTrend(4), thresholds }));
  expect(incidents.map(({ cause }) => cause?.text)).toEqual(['node-2 and node-3 frozen']);
});
