import { describe, expect, it } from 'vitest';
import { pathStates } from '../../../../cluster-node/contract/probes.ts';
import { type RecordedSample, recordedSampleSchema } from '../../../../cluster-node/contract/recording.ts';
import type { Facts, NodeRecording } from '../../../contract/causes.ts';
import type { HostHealthSummary } from '../../../contract/host-health.ts';
import { thresholdsSchema } from '../../../contract/incidents.ts';
import type { ClusterView, HostView, NodeView, Operation } from '../../../contract/model.ts';
import { ClusterJudge } from '../../../../cluster-node/judgement/cluster-judge.ts';
import { replay } from './replay.ts';
import { SymptomLog } from './symptom-log.ts';
import { lookAt } from './troubles.ts';

const thresholds = thresholdsSchema.parse({});
const node = (changes: Partial<NodeView> = {}) =>
  ({
    nodeId: 'n-1',
    name: 'node-1',
    hostId: 'h-1',
    condition: 'follower',
    observedAtUnixMs: 1,
    sample: null,
    service: null,
    standing: 'voter',
    memberSlot: 1,
    ...changes,
  }) as NodeView;
const cluster = (tolerates: number | null, changes: Partial<ClusterView> = {}) =>
  ({
    clusterId: 'c-1',
    name: 'orders',
    lifecycle: 'provisioned',
    createdAtUnixMs: 0,
    commitP99Ms: null,
    leader: { nodeId: 'n-2', memberSlot: 2 },
    electionTimeoutMs: 300,
    certificatesExpireAtUnixMs: null,
    quorum: { voters: 3, size: 2, working: 2 + (tolerates ?? 0), tolerates },
    nodes: [node()],
    ...changes,
  }) as ClusterView;
const judges = { judgeOf: (one: ClusterView) => new ClusterJudge(one, null), thresholds };
const sampled = (changes: object) =>
  node({ sample: { activeAlarms: [], believedLeader: 2, ...changes } as unknown as NodeView['sample'] });
const seconds = (from: number, upTo: number, step = 1) =>
  Array.from({ length: (upTo - from) / step + 1 }, (_, at) => from + at * step);

describe('troubles', () => {
  const host = { hostId: 'h-1', name: 'db1', reachability: { failure: null } } as HostView;
  const look = (one: ClusterView, health: Partial<HostHealthSummary> = {}) =>
    lookAt(
      { clusters: [one], hosts: [host], operations: [], atUnixMs: 0 },
      [{ hostId: 'h-1', reasons: [], ...health } as HostHealthSummary],
      judges,
    );
  const titles = (...given: Parameters<typeof look>) => {
    const { troubles, isPlanned } = look(...given);
    return troubles.filter((one) => !isPlanned(one)).map(({ level, title }) => `${level} ${title}`);
  };
  const raising = (kind: string) => cluster(1, { nodes: [sampled({ activeAlarms: [{ kind, text: '' }] })] });
  const alarmed = raising('logDamaged');
  const reasons = (['warn', 'bad'] as const).map((level) => ({
    level,
    subject: `drive ${level}`,
    text: '',
    nextStep: '',
  }));

  it('reports a lost quorum, and a cluster that cannot lose another node', () => {
    expect(titles(cluster(1))).toEqual([]);
    expect(titles(cluster(0))).toEqual(['warn orders tolerates no further failure']);
    expect(titles(cluster(-1))).toEqual(['bad orders has no quorum']);
    expect(titles(cluster(1, { leader: null }))).toEqual(['bad orders has no leader']);
    expect(titles(cluster(null))).toEqual(['warn orders does not answer']);
  });

  it('reports nothing for a working single node, a cluster that is not reached yet, or one that is being created', () => {
    expect(titles(cluster(0, { quorum: { voters: 1, size: 1, working: 1, tolerates: 0 } }))).toEqual([]);
    expect(titles(cluster(null, { nodes: [node({ condition: 'unknown', observedAtUnixMs: null })] }))).toEqual([]);
    expect(titles(cluster(-1, { lifecycle: 'provisioning' }))).toEqual([]);
  });

  it('reports nodes that ended by themselves, but not stopped ones', () => {
    expect(titles(cluster(1, { nodes: [node({ condition: 'failed' })] }))).toEqual(['warn node-1 of orders is down']);
    expect(titles(cluster(1, { nodes: [node({ condition: 'stopped' })] }))).toEqual([]);
  });

  it('reports nothing of a host in maintenance, but an outage and other hosts', () => {
    const maintenance = { nodeId: 'n-1', hostId: 'h-1', untilUnixMs: 1 };
    const nodes = [node({ condition: 'failed' })];
    expect(titles(cluster(0, { nodes, maintenance }), { reasons })).toEqual([]);
    expect(titles(cluster(-1, { nodes, maintenance }))).toEqual(['bad orders has no quorum']);
    expect(titles(cluster(0, { nodes, maintenance: { ...maintenance, hostId: 'h-2' } }))).toEqual([
      'warn orders tolerates no further failure',
      'warn node-1 of orders is down',
    ]);
  });

  it('reports alarms of nodes and serious findings on hosts', () => {
    expect(titles(alarmed, { reasons })).toEqual([
      'bad node-1 of orders raises an alarm',
      'bad db1 has a problem: drive bad',
    ]);
    expect(titles(raising('diskFull'))).toEqual(['bad node-1 of orders cannot vote']);
    expect(titles(raising('activated'))).toEqual(['bad node-1 of orders refuses puts']);
  });

  it('reports a node that keeps failing, is cut off or has a disk that hangs, but not one that only SSH has lost', () => {
    const of = (one: NodeView) => titles(cluster(1, { nodes: [one] })).join();
    const service = { exitReason: 'diskReadOnly' } as NodeView['service'];
    expect(of(node({ condition: 'starting', service }))).toBe('warn node-1 of orders is down');
    expect(of(sampled({ believedLeader: 0 }))).toBe('warn node-1 of orders is cut off from the leader');
    expect(of(sampled({ writePendingMs: 6000 }))).toBe('warn node-1 of orders has a disk that hangs');
    expect(of(sampled({ writePendingMs: 900 }))).toBe('');
    expect(of(node({ condition: 'unknown' }))).toBe('warn node-1 of orders does not answer');
    expect(of(node({ condition: 'unknown', isVouchedFor: true }))).toBe('');
  });

  it.each([
    ['stopped', 'dropped', 'bad orders serves no clients'],
    ['stopped', 'putsRefused', 'bad orders refuses puts'],
    ['stopped', 'stalled', 'bad orders is not committing writes'],
    ['impaired', 'denied', 'warn orders fails some of its clients'],
  ])('reports clients that are %s by %s', (state, kind, wanted) => {
    const clients = { state, findings: [{ kind }], reasons: [] } as unknown as NonNullable<ClusterView['clients']>;
    expect(titles(cluster(1, { clients }))).toEqual([wanted]);
  });

  it('reports certificates from 30 days before their end, at the first look', () => {
    const DAY_MS = 86_400_000;
    const found = (day: number) => {
      const clusters = [cluster(1, { certificatesExpireAtUnixMs: 100 * DAY_MS })];
      const log = new SymptomLog();
      log.take(lookAt({ clusters, hosts: [], operations: [], atUnixMs: day * DAY_MS }, [], judges), 5000);
      return log.symptoms
        .map(({ level, title, beganAtUnixMs }) => `${level} ${title} ${beganAtUnixMs / DAY_MS}`)
        .join();
    };
    expect([69, 71, 101].map(found)).toEqual([
      '',
      'warn orders has certificates that expire soon 70',
      'bad orders has expired certificates 70',
    ]);
  });

  describe('during an operation from second 100 to 120', () => {
    const opens = (second: number, kind: Operation['kind'], one: ClusterView) => {
      const nodeId = kind === 'nodeStop' ? 'n-1' : null;
      const operation = {
        kind,
        clusterId: 'c-1',
        nodeId,
        startedAtUnixMs: 100_000,
        endedAtUnixMs: 120_000,
      } as Operation;
      const judge = new ClusterJudge(one, null);
      const fleet = { clusters: [one], hosts: [], operations: [operation], atUnixMs: second * 1000 };
      const { troubles, isPlanned } = lookAt(fleet, [], { judgeOf: () => judge, thresholds });
      return troubles.some((trouble) => !isPlanned(trouble));
    };

    it('a lost margin is expected, if the operation was planned', () => {
      expect([99, 110, 121].map((second) => opens(second, 'clusterRestart', cluster(0)))).toEqual([true, false, true]);
      expect(opens(110, 'drillRun', cluster(0))).toBe(true);
      expect(opens(110, 'clusterRestart', alarmed)).toBe(true);
    });

    it('an outage counts only if there are clients', () => {
      const served = (servedMsAgo: number | null) => cluster(-1, { nodes: [sampled({ serving: { servedMsAgo } })] });
      expect([null, 90_000, 8000].map((ms) => opens(110, 'clusterCreate', served(ms)))).toEqual([false, false, true]);
    });

    it('a stopped node is in maintenance for ten minutes, but another that fails meanwhile is not', () => {
      const stopped = node({ condition: 'stopped' });
      expect([600, 800].map((at) => opens(at, 'nodeStop', cluster(0, { nodes: [stopped] })))).toEqual([false, true]);
      const failed = node({ nodeId: 'n-3', hostId: 'h-3', condition: 'failed' });
      expect(opens(600, 'nodeStop', cluster(1, { nodes: [stopped, failed] }))).toBe(true);
    });
  });

  it('cannot tell the end of a trouble while its host or node does not answer', () => {
    const { troubles } = look(alarmed, { reasons });
    const silent = look(cluster(1, { nodes: [node({ condition: 'unknown' })] }), { sampledAtUnixMs: null });
    expect(troubles.map(silent.isUnknown)).toEqual([true, true]);
    expect(troubles.map(look(cluster(1), { sampledAtUnixMs: 2 }).isUnknown)).toEqual([false, false]);
    expect(
      troubles.map(lookAt({ clusters: [], hosts: [], operations: [], atUnixMs: 0 }, [], judges).isUnknown),
    ).toEqual([false, false]);
  });
});

describe('recordings', () => {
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
          peers: [2, 3].map((peer) => ({ memberSlot: peer, silentMs: 50 })),
          ...change(second),
        }),
      ),
  });
  const found = (...nodes: NodeRecording[]) => foundBeside([], nodes);
  const foundBeside = (acts: Facts['acts'], nodes: NodeRecording[]) => {
    const facts = { nodes, acts, fromUnixMs: 1000, toUnixMs: 100_000, electionTimeoutMs: 300 };
    const symptoms = replay({ facts, cluster: cluster(1), judge: new ClusterJudge(cluster(1), 4), thresholds });
    return symptoms.map(
      ({ title, beganAtUnixMs, seenAtUnixMs }) => `${title} ${beganAtUnixMs / 1000}-${seenAtUnixMs / 1000}`,
    );
  };
  const meanwhile =
    (changes: ReturnType<Change>): Change =>
    (second) =>
      second > 40 && second <= 60 ? changes : {};

  it('show a lost margin, a lost quorum and slow commits', () => {
    const others = [recording(2), recording(3)];
    const peers = [
      { memberSlot: 2, silentMs: 50 },
      { memberSlot: 3, silentMs: 4000 },
    ];
    expect(found(recording(1), ...others)).toEqual([]);
    expect(found(recording(1, meanwhile({ peers })), ...others)).toEqual([
      'node-3 of orders is cut off from the leader 41-60',
      'orders tolerates no further failure 41-60',
    ]);
    expect(found(recording(1, meanwhile({ commitP99Ms: 200 })), ...others)).toEqual(['orders commits slowly 41-60']);
    const apart = [1, 2, 3].map((slot) => recording(slot, meanwhile({ believedLeader: 0, hasQuorum: 0 })));
    expect(found(...apart)).toEqual(['orders has no quorum 41-60']);
  });

  it('show nothing of a node in maintenance', () => {
    const beside = (inMaintenance: number) =>
      found(recording(1, meanwhile({ inMaintenance })), recording(2), recording(3, meanwhile({ believedLeader: 0 })));
    expect(beside(3)).toEqual([]);
    expect(beside(2)).toHaveLength(2);
  });

  it('show what a node has found on its host, until it is mended or a new run does not repeat it', () => {
    const finding = { part: 'array', level: 'bad', subject: 'array md0', text: '', nextStep: '' } as const;
    const began = { atUnixMs: 20_000, kind: 'hostFinding', text: '', finding };
    const endedBy = (last: NodeRecording['events'][number]) =>
      found(recording(1), recording(2), { ...recording(3), hostName: 'db3', events: [began, last] });
    expect(endedBy({ ...began, atUnixMs: 50_000, kind: 'hostMended' })).toEqual(['db3 has a problem: array md0 20-49']);
    expect(endedBy({ atUnixMs: 30_000, kind: 'runBegan', text: '' })).toEqual(['db3 has a problem: array md0 20-89']);
  });

  it('show a node that hears nobody, and a disk that hangs, although the leader hears both', () => {
    const third = (changes: ReturnType<Change>) =>
      found(recording(1), recording(2), recording(3, meanwhile(changes))).sort();
    expect(third({ believedLeader: 0 })).toEqual([
      'node-3 of orders is cut off from the leader 41-60',
      'orders tolerates no further failure 41-60',
    ]);
    expect(third({ longestSyncMs: 9000 })).toEqual([
      'node-3 of orders has a disk that hangs 36-60',
      'orders tolerates no further failure 41-60',
    ]);
  });

  it('show client ports that stop answering, and alarms by their events', () => {
    const peers = [1, 2, 3].map((memberSlot) => ({ memberSlot, silentMs: 50, probe: pathStates.indexOf('dropped') }));
    const shut = [1, 2, 3].map((slot) =>
      recording(
        slot,
        meanwhile({ stalledMs: 0, servedMsAgo: 9000, peers: peers.filter(({ memberSlot }) => memberSlot !== slot) }),
      ),
    );
    expect(found(...shut)).toEqual(['orders serves no clients 38-60']);
    const events = [false, true].map((isOver) => ({
      atUnixMs: isOver ? 61_000 : 41_000,
      kind: 'alarm',
      text: '',
      alarm: { kind: 'activated', isOver } as const,
    }));
    expect(found({ ...recording(1), events })).toEqual(['node-1 of orders refuses puts 41-60']);
  });

  it('show that all voters refuse puts, whatever a learner does', () => {
    const nodes = [...[1, 2, 3].map((slot) => recording(slot, meanwhile({ isMemoryShort: 1 }))), recording(4)];
    const facts = { nodes, acts: [], fromUnixMs: 1000, toUnixMs: 100_000, electionTimeoutMs: 300 };
    const growing = cluster(1, { nodes: [node({ memberSlot: 4, standing: 'learner' })] });
    const symptoms = replay({ facts, cluster: growing, judge: new ClusterJudge(growing, 4), thresholds });
    expect(symptoms.map(({ title }) => title)).toContain('orders refuses puts');
  });

  it('show nothing of a planned restart', () => {
    const nodes = [recording(1), recording(2), recording(3, meanwhile({ believedLeader: 0 }))];
    const act = { kind: 'clusterRestart', title: '', nodeId: null, who: '', why: null };
    expect(foundBeside([{ ...act, fromUnixMs: 40_000, toUnixMs: 60_000 }], nodes)).toEqual([]);
  });

  it('tell a node that was killed from a record that is missing', () => {
    const torn = recording(1, meanwhile(null));
    expect(found(torn)).toEqual([]);
    expect(found(torn, recording(2), recording(3))).toEqual([]);
    const lastRun = { way: 'killed', text: 'was killed', agoMs: 20_000 } as const;
    const killed = { ...torn, events: [{ atUnixMs: 60_000, kind: 'runBegan', text: '', lastRun }] };
    expect(found(killed)).toEqual(['node-1 of orders is down 41-59', 'orders has no quorum 41-59']);
  });

  it('of ten seconds a sample make no incident of a spike', () => {
    expect(found(recording(1, meanwhile({ commitP99Ms: 200 }), 10))).toEqual([]);
    expect(found(recording(1, meanwhile({ commitP99Ms: 200, commitP50Ms: 90 }), 10))).toEqual([
      'orders commits slowly 41-60',
    ]);
  });
});
