import { describe, expect, it } from 'vitest';
import { ClusterTrend } from '../../../../../cluster-node/shared/judgement/cluster-trend.ts';
import type { HostHealthSummary } from '../../../../contract/monitoring/host-health.ts';
import { incidentThresholdsSchema } from '../../../../contract/incidents/incidents.ts';
import type { HostView, Operation } from '../../../../contract/model/model.ts';
import type { ObservedCluster } from '../../../monitoring/status/observed-cluster.ts';
import { type Change, NOW, nodeIdOf, observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { clusterView } from '../../../monitoring/status/views.ts';
import type { LoggedOperation } from '../../../state/audit/pure/cluster-log.ts';
import { SymptomLog } from './symptom-log.ts';
import { currentProblems } from './troubles.ts';

const DAY_MS = 86_400_000;
const host = { hostId: 'h-00000003', name: 'db3', reachability: { failure: null } } as HostView;
const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };
const failed: Change = { service: { state: 'failed', pid: null }, sample: false };
const lost: Change = { ageMs: 60_000 };
const alarmed: Change = { sample: { activeAlarms: [{ kind: 'logDamaged', text: '' }] } };
const reasons = (['warn', 'bad'] as const).map((level) => ({
  level,
  subject: `drive ${level}`,
  text: '',
  nextStep: '',
}));
const NO_MARGIN = 'warn orders tolerates no further failure';

interface Also extends Partial<ObservedCluster> {
  readonly health?: Partial<HostHealthSummary>;
}

function problems(change: Record<number, Change>, { health, ...also }: Also = {}) {
  const observed = { ...observedExample({ voters: 3, change }), ...also };
  const trend = new ClusterTrend(null);
  return currentProblems(
    { clusters: [clusterView(observed)], hosts: [host], atUnixMs: NOW },
    [{ hostId: host.hostId, reasons: [], ...health } as HostHealthSummary],
    { observedOf: () => observed, trendOf: () => trend, thresholds: incidentThresholdsSchema.parse({}) },
  );
}

function titles(...given: Parameters<typeof problems>): string[] {
  const { troubles, isPlanned } = problems(...given);
  return troubles.filter((one) => !isPlanned(one)).map(({ level, title }) => `${level} ${title}`);
}

it.each([
  ['late samples do not add up', { 1: lost, 2: lost, 3: lost }, []],
  ['a silence that the peers confirm adds up', { 3: lost }, ['node-3 of orders did not respond on several occasions']],
])("a node's brief, repeated silences are an incident only if peers confirm: %s", (_title, change, wanted) => {
  const log = new SymptomLog([]);
  for (let second = 0; second < 80; second++)
    log.take({ ...problems(second % 10 < 3 ? change : {}), atUnixMs: NOW + 1000 * second }, 5000);
  expect(log.recurring.map(({ title }) => title)).toEqual(wanted);
});

it.each<[Change, string[]]>([
  [{}, []],
  [{ never: true }, []],
  [{ ...lost, isHeard: true }, []],
  [stopped, [NO_MARGIN]],
  [failed, ['warn node-3 of orders is down', NO_MARGIN]],
  [
    { sample: false, service: { state: 'restarting', exitReason: 'diskReadOnly' } },
    ['warn node-3 of orders is down', NO_MARGIN],
  ],
  [lost, ['warn node-3 of orders does not respond', NO_MARGIN]],
  [{ isDiskHanging: true }, ['warn node-3 of orders has a hanging disk', NO_MARGIN]],
  [alarmed, ['bad node-3 of orders raises an alarm']],
])('node state %j is tracked as %j', (change, wanted) => expect(titles({ 3: change })).toEqual(wanted));

it('incident tracking counts a cluster that sends no status as a problem, unless the admin console is itself slow or is still creating it', () => {
  const change = { 1: lost, 2: lost, 3: lost };
  expect(titles(change)[0]).toBe('warn orders does not respond');
  expect(titles(change, { isConsoleSlow: true })).toEqual([]);
  expect(titles(change, { cluster: { ...observedExample({ voters: 3 }).cluster, lifecycle: 'provisioning' } })).toEqual(
    [],
  );
});

it('incident tracking ignores a host in maintenance, but not an outage or the problems of other hosts', () => {
  const holding = (slot: number) => ({ sample: { maintenance: { nodeId: nodeIdOf(slot), remainingMs: 1 } } }) as Change;
  expect(titles({ 1: holding(3), 3: failed }, { health: { reasons } })).toEqual([]);
  expect(titles({ 1: holding(3), 2: stopped, 3: failed })).toEqual(['bad orders has no quorum']);
  expect(titles({ 1: holding(2), 3: failed }, { health: { reasons } })).toEqual([
    'warn node-3 of orders is down',
    NO_MARGIN,
    'bad db3 has a problem: drive bad',
  ]);
});

it('incident tracking counts certificates as a problem from 30 days before they expire, and backdates it to that day if it is noticed later', () => {
  const cluster = { ...observedExample({ voters: 3 }).cluster, createdAtUnixMs: 0 };
  const found = (days: number) => {
    const log = new SymptomLog();
    log.take(problems({}, { cluster, certificatesExpireAtUnixMs: NOW + days * DAY_MS }), 5000);
    return log.symptoms.map(({ level, beganAtUnixMs }) => `${level} for ${(NOW - beganAtUnixMs) / DAY_MS} days`).join();
  };
  expect([31, 29, -1].map(found)).toEqual(['', 'warn for 1 days', 'bad for 31 days']);
});

describe('in incident tracking during and after a cluster operation of 20 s,', () => {
  const opens = (second: number, kind: Operation['kind'], change: Record<number, Change>) => {
    const times = { startedAtUnixMs: NOW - second * 1000, endedAtUnixMs: NOW + (20 - second) * 1000 };
    const operation = { kind, nodeId: kind === 'nodeStop' ? nodeIdOf(3) : null, ...times };
    return titles(change, { operations: [operation as LoggedOperation] });
  };

  it('a loss of fault tolerance is no problem while a planned operation runs', () => {
    expect([-1, 10, 21].map((second) => opens(second, 'clusterRestart', { 3: stopped }).length)).toEqual([1, 0, 1]);
    expect(opens(10, 'drillRun', { 3: stopped })).toHaveLength(1);
    expect(opens(10, 'clusterRestart', { 3: alarmed })).toHaveLength(1);
  });

  it('an outage counts only if clients were served recently', () => {
    const served = (servedMsAgo: number | null) => ({
      1: { sample: { serving: { servedMsAgo } } } as Change,
      2: stopped,
      3: stopped,
    });
    expect([null, 90_000, 8000].map((ms) => opens(10, 'clusterCreate', served(ms)).length)).toEqual([0, 0, 1]);
  });

  it('restoring a cluster that was frozen for a failover to its standby is no outage, although it had clients just before', () => {
    const { cluster } = observedExample({ voters: 3 });
    const sides = {
      source: { name: 'orders', clusterId: cluster.clusterId },
      standby: { name: 'b', clusterId: 'c-2' },
    };
    const operation = { kind: 'clusterRestore', nodeId: null, startedAtUnixMs: NOW - 1000, endedAtUnixMs: NOW + 1000 };
    const change = { 1: { sample: { serving: { servedMsAgo: 8000 } } } as Change, 2: stopped, 3: stopped };
    const frozen = { ...cluster, pairs: [{ ...sides, sinceUnixMs: 0, stage: 'promoted' as const }] };
    expect(titles(change, { cluster: frozen, operations: [operation as LoggedOperation] })).toEqual([]);
    expect(titles(change, { cluster: frozen })).toContain('bad orders has no quorum');
  });

  it('a deliberately stopped node counts as in maintenance for ten minutes, but another that fails meanwhile does not', () => {
    expect([500, 700].map((second) => opens(second, 'nodeStop', { 3: stopped }).length)).toEqual([0, 1]);
    expect(opens(500, 'nodeStop', { 2: failed, 3: stopped })).toContain('warn node-2 of orders is down');
  });
});

it('incident tracking leaves it unknown whether a problem has ended while its host or node does not answer', () => {
  const { troubles } = problems({ 3: alarmed }, { health: { reasons } });
  expect(troubles.map(problems({ 3: lost }, { health: { sampledAtUnixMs: null } }).isUnknown)).toEqual([true, true]);
  expect(troubles.map(problems({}, { health: { sampledAtUnixMs: 2 } }).isUnknown)).toEqual([false, false]);
});
