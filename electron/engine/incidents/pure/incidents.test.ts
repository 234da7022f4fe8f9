import { describe, expect, it } from 'vitest';
import { type RecordedSample, recordedSampleSchema } from '../../../../cluster-node/contract/recording.ts';
import type { NodeRecording } from '../../../contract/causes.ts';
import type { HostHealthSummary } from '../../../contract/host-health.ts';
import { thresholdsSchema } from '../../../contract/incidents.ts';
import type { ClusterView, HostView, NodeView } from '../../../contract/model.ts';
import { ClusterJudge, type Vitals } from './cluster-judge.ts';
import { IncidentLog, type Trouble } from './incident-log.ts';
import { replay } from './replay.ts';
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
    ...changes,
  }) as NodeView;
const cluster = (tolerates: number | null, changes: Partial<ClusterView> = {}) =>
  ({
    clusterId: 'c-1',
    name: 'orders',
    lifecycle: 'provisioned',
    createdAtUnixMs: 0,
    commitP99Ms: null,
    leader: { nodeId: 'n-2' },
    quorum: { voters: 3, size: 2, working: 2 + (tolerates ?? 0), tolerates },
    nodes: [node()],
    ...changes,
  }) as ClusterView;
const seconds = (from: number, upTo: number, step = 1) =>
  Array.from({ length: (upTo - from) / step + 1 }, (_, at) => from + at * step);

describe('troubles', () => {
  const host = { hostId: 'h-1', name: 'db1', reachability: { failure: null } } as HostView;
  const look = (one: ClusterView, health: Partial<HostHealthSummary> = {}) =>
    lookAt(
      { clusters: [one], hosts: [host], atUnixMs: 0 },
      [{ hostId: 'h-1', reasons: [], ...health } as HostHealthSummary],
      (judged, vitals) => new ClusterJudge(judged, null).troubles(vitals, thresholds),
    );
  const titles = (...given: Parameters<typeof look>) =>
    look(...given).troubles.map(({ level, title }) => `${level} ${title}`);
  const alarmed = cluster(1, { nodes: [node({ sample: { alarms: ['2 slots are faulty.'] } as NodeView['sample'] })] });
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
    expect(titles(cluster(null))).toEqual(['bad orders does not answer']);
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

  it('reports alarms of nodes and serious findings on hosts', () => {
    expect(titles(alarmed, { reasons })).toEqual(['bad node-1 of orders raises an alarm', 'bad db1: drive bad']);
  });

  it('cannot tell the end of a trouble while its host or node does not answer', () => {
    const { troubles } = look(alarmed, { reasons });
    const silent = look(cluster(1, { nodes: [node({ condition: 'unknown' })] }), { sampledAtUnixMs: null });
    expect(troubles.map(silent.isUnknown)).toEqual([true, true]);
    expect(troubles.map(look(cluster(1), { sampledAtUnixMs: 2 }).isUnknown)).toEqual([false, false]);
    expect(troubles.map(lookAt({ clusters: [], hosts: [], atUnixMs: 0 }, [], () => []).isUnknown)).toEqual([
      false,
      false,
    ]);
  });
});

describe('commits', () => {
  const judged = (moments: readonly Partial<Vitals>[], given = thresholds) => {
    const judge = new ClusterJudge(cluster(1), null);
    const well = { quorum: cluster(1).quorum, hasLeader: true, isWaiting: false, commitP99Ms: null };
    return moments.flatMap((moment, at) =>
      judge.troubles({ ...well, atUnixMs: at * 1000, decidedUpTo: at, ...moment }, given),
    );
  };
  const taking = (commitP99Ms: number, length: number) => Array.from({ length }, () => ({ commitP99Ms }));

  it('are slow against their own usual range, which a slow spell does not raise', () => {
    const found = judged([...taking(4, 20), ...taking(90, 300)]);
    expect(found).toHaveLength(300);
    expect(found.at(-1)?.text).toBe('The 99th percentile reached 90 ms; usually it is 4 ms.');
    expect(judged([...taking(40, 20), ...taking(90, 30)])).toEqual([]);
    expect(judged([...taking(40, 20), ...taking(90, 30)], { ...thresholds, slowFactor: 2 })).toHaveLength(30);
    expect(judged([...taking(1, 20), ...taking(20, 30)])).toEqual([]);
  });

  it('have stopped when proposals wait and nothing is decided, but not when nobody writes', () => {
    const still = (isWaiting: boolean) => judged([{}, { decidedUpTo: 0, isWaiting }]).map(({ title }) => title);
    expect([still(true), still(false)]).toEqual([['orders is not committing writes'], []]);
  });
});

describe('incidents', () => {
  const trouble: Trouble = {
    key: 'k',
    kind: 'noMargin',
    level: 'warn',
    clusterId: 'c-1',
    hostId: null,
    title: 'T',
    text: '',
  };
  /** One character a second: x trouble, . none, ? unknown. */
  const watched = (story: string, from = 0, log = new IncidentLog()) => {
    for (const [at, sign] of [...story].entries())
      log.take(
        { atUnixMs: (from + at) * 1000, troubles: sign === 'x' ? [trouble] : [], isUnknown: () => sign === '?' },
        5000,
      );
    return log;
  };
  const periods = ({ incidents }: IncidentLog) =>
    incidents.map(
      ({ beganAtUnixMs, endedAtUnixMs: end, isEndKnown }) =>
        `${beganAtUnixMs / 1000}-${end === null ? '' : `${end / 1000}${isEndKnown ? '' : '+'}`}`,
    );

  it.each([
    ['xxxxx......', []],
    ['x...x...x...x', []],
    ['.xxxxxx', ['1-']],
    ['xxxxxx...xx.....', ['0-10']],
    ['xxxxxx.....xxxxxx', ['11-', '0-5']],
    [`xxxxxx${'?'.repeat(20)}`, ['0-']],
    [`xxxxxx${'?'.repeat(20)}.`, ['0-5+']],
  ])('%s gives %j', (story, wanted) => expect(periods(watched(story))).toEqual(wanted));

  it('go on after a restart, with their text updated', () => {
    const log = new IncidentLog(watched('xxxxxx').incidents);
    log.take({ atUnixMs: 6000, troubles: [{ ...trouble, text: 'other' }], isUnknown: () => false }, 5000);
    expect(log.incidents).toMatchObject([{ incidentId: 1, beganAtUnixMs: 0, text: 'other', endedAtUnixMs: null }]);
  });

  const [bad, well] = ['x'.repeat(20), '.'.repeat(20)];
  it.each([
    ['is all within', well + well + bad + well + well + well, ['40-59']],
    ['ends in', bad + bad + well + well + well + well, ['0-39']],
    ['begins in', well + well + well + bad + bad + bad, ['60-']],
    ['lasts through', bad.repeat(6), ['0-']],
    ['ends and begins again in', bad + bad + well + well + bad + bad, ['80-', '0-39']],
  ])('get their true times from the recordings when a trouble %s the unseen time', (_, story, wanted) => {
    const log = watched(story.slice(100), 100, new IncidentLog(watched(story.slice(0, 20)).incidents));
    for (let times = 0; times < 2; times += 1) {
      log.merge(watched(story.slice(5, 118), 5).incidents, 100_000);
      expect(periods(log)).toEqual(wanted);
    }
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
  const found = (...nodes: NodeRecording[]) => {
    const facts = { nodes, fromUnixMs: 1000, toUnixMs: 100_000, electionTimeoutMs: 300 };
    const incidents = replay({ facts, cluster: cluster(1), judge: new ClusterJudge(cluster(1), 4), thresholds });
    return incidents.map(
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
    expect(found(recording(1, meanwhile({ peers })), ...others)).toEqual(['orders tolerates no further failure 41-60']);
    expect(found(recording(1, meanwhile({ commitP99Ms: 200 })), ...others)).toEqual(['orders commits slowly 41-60']);
    const apart = [1, 2, 3].map((slot) => recording(slot, meanwhile({ believedLeader: 0, hasQuorum: 0 })));
    expect(found(...apart)).toEqual(['orders has no quorum 41-60']);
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
