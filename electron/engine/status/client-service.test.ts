import { describe, expect, test } from 'vitest';
import type { PathState } from '../../../cluster-node/contract/probes.ts';
import { pack, recordedSampleSchema, unpack } from '../../../cluster-node/contract/recording.ts';
import {
  probeFigure,
  type Refusal,
  type ServingReport,
  servingFigures,
} from '../../../cluster-node/contract/serving.ts';
import { clientServiceOf, recordedClientService } from '../../../cluster-node/judgement/client-service.ts';
import { NOW, observedExample } from './observed-example.ts';
import { clusterView } from './views.ts';

const SLOTS = [1, 2, 3];
const quiet: ServingReport = { probes: [], servedMsAgo: null, refusal: null, refusesPuts: false, stalledMs: 0 };

/** `paths`: the state of all paths to a node. */
function nodes(paths: Record<number, PathState> = {}, reports: Record<number, Partial<ServingReport>> = {}) {
  return SLOTS.map((memberSlot) => {
    const probes = SLOTS.filter((to) => to !== memberSlot).map((to) => ({ memberSlot: to, state: paths[to] ?? 'ok' }));
    return { memberSlot, report: { ...quiet, probes, ...reports[memberSlot] } };
  });
}

const allDropped = { 1: 'dropped', 2: 'dropped', 3: 'dropped' } as const;

describe('probes', () => {
  test('a closed port impairs, and all closed ports stop', () => {
    expect(clientServiceOf(nodes({ 2: 'dropped' }))).toEqual({
      state: 'impaired',
      findings: [{ kind: 'dropped', memberSlots: [2], seenBy: [1, 3] }],
    });
    expect(clientServiceOf(nodes(allDropped)).state).toBe('stopped');
  });

  test('it has not stopped while a connected client is served, or the console gets through', () => {
    expect(clientServiceOf(nodes(allDropped, { 3: { servedMsAgo: 900 } })).state).toBe('impaired');
    expect(clientServiceOf(nodes(allDropped), [{ memberSlot: 1, state: 'ok' }]).state).toBe('impaired');
  });

  test('paths that never worked, and those to nodes that are down, are no finding', () => {
    expect(clientServiceOf(nodes({ 1: 'notWatched', 2: 'notWatched', 3: 'notWatched' })).state).toBe('served');
    expect(clientServiceOf(nodes({ 3: 'rejected' }).slice(0, 2)).state).toBe('served');
    expect(clientServiceOf([])).toEqual({ state: 'served', findings: [] });
  });

  test("a single node's call to itself does not outweigh the console's", () => {
    const single = [{ memberSlot: 1, report: { ...quiet, probes: [{ memberSlot: 1, state: 'ok' as const }] } }];
    expect(clientServiceOf(single, [{ memberSlot: 1, state: 'dropped' }]).state).toBe('stopped');
  });
});

describe('counted calls', () => {
  test.each<[string, Partial<Refusal>, number | null, string]>([
    ['authentication was enabled under working clients', { wasServed: true }, 8100, 'stopped'],
    ['they were served a moment ago', { wasServed: true, forMs: 3500 }, 3600, 'impaired'],
    ['another client calls every 15 s', { wasServed: true, forMs: 40_000 }, 14_000, 'impaired'],
    ['an administrator got through once, a minute ago', { wasServed: true, forMs: 90_000 }, 61_000, 'stopped'],
    ['every call since the start has ended with an error', { reason: 'internal' }, null, 'stopped'],
    ['one burst of calls was too much for an idle node', { reason: 'overloaded', forMs: 900 }, null, 'impaired'],
    ['one client lost its user among working ones', { wasServed: true }, 300, 'served'],
    ['one that never worked, among clients that call rarely', { forMs: 90_000 }, 40_000, 'served'],
    ['the working ones have left', { forMs: 900_000 }, 70_000, 'impaired'],
    ['the only client never worked', {}, null, 'impaired'],
    ['clients that reconnect are turned away', { reason: 'handshake' }, 8500, 'stopped'],
    ['the node refuses one costly call again and again', { reason: 'overloaded', forMs: 0 }, 10, 'impaired'],
  ])('%s', (_, change, servedMsAgo, state) => {
    const refusal: Refusal = { reason: 'unauthenticated', forMs: 8000, wasServed: false, ...change };
    expect(clientServiceOf(nodes({}, { 1: { refusal }, 2: { servedMsAgo } })).state).toBe(state);
  });

  test('refused puts and a stalled log count although probes and reads succeed', () => {
    const full = { refusesPuts: true, servedMsAgo: 5 };
    expect(clientServiceOf(nodes({}, { 1: full })).state).toBe('impaired');
    expect(clientServiceOf(nodes({}, { 1: full, 2: full, 3: full })).state).toBe('stopped');
    expect(clientServiceOf(nodes({}, { 1: { stalledMs: 900 } })).state).toBe('served');
    expect(clientServiceOf(nodes({}, { 1: { stalledMs: 3000, servedMsAgo: 5 } })).state).toBe('stopped');
  });
});

test('a flight record is judged like the live reports', () => {
  const refusal: Refusal = { reason: 'denied', forMs: 9000, wasServed: true };
  const live = nodes({ 3: 'expired' }, { 1: { refusal, servedMsAgo: 9100 }, 2: { refusesPuts: true } });
  const recorded = live.map(({ memberSlot, report }) => {
    const peers = report.probes.map((to) => ({ ...to, probe: probeFigure(report.probes, to.memberSlot) }));
    const figures = { atUnixMs: 0, spanMs: 1000, believedLeader: 1, peers, ...servingFigures(report, memberSlot) };
    return { memberSlot, sample: unpack(0, pack(recordedSampleSchema.parse(figures))) };
  });
  expect(clientServiceOf(live).findings.map(({ kind }) => kind)).toEqual(['denied', 'expired', 'putsRefused']);
  expect(recordedClientService(recorded)).toEqual(clientServiceOf(live));
});

describe('health', () => {
  const unseen = { ageMs: 9000, isHeard: true };

  test('names the reason and the ways out', () => {
    const change = Object.fromEntries(
      nodes(allDropped).map((one) => [one.memberSlot, { sample: { serving: one.report } }]),
    );
    const { health } = clusterView(observedExample({ voters: 3, change }));
    expect(health).toMatchObject({ level: 'bad', headline: 'Clients cannot connect.' });
    expect(health.detail).toContain('client port of node-1, node-2 and node-3 time out');
    expect(health.remedies?.map(({ kind }) => kind)).toEqual(['readRunbook', 'unwatchPorts']);
  });

  test('does not take a probe through SSH for an open port', () => {
    const stateWith = (isThroughSsh: boolean) =>
      clientServiceOf(nodes(allDropped), [{ memberSlot: 1, state: 'ok', isThroughSsh }]).state;
    expect([stateWith(false), stateWith(true)]).toEqual(['impaired', 'stopped']);
  });

  test("follows the console's probes for nodes of earlier releases, whose writes show that clients are served", () => {
    const consoleProbes = [{ memberSlot: 1, state: 'dropped' as const }];
    const levelAt = (writesPerSecond: number) =>
      clusterView({ ...observedExample({ voters: 1, change: { 1: { writesPerSecond } } }), consoleProbes }).health
        .level;
    expect([levelAt(0), levelAt(9)]).toEqual(['bad', 'warn']);
  });

  test.each([
    ['followers', { 2: unseen, 3: unseen }],
    ['leader', { 1: unseen, 3: unseen }],
  ])('believes the peers when the hosts of the %s do not report', (_, change) => {
    const view = clusterView(observedExample({ voters: 3, change }));
    expect(view.health).toMatchObject({ level: 'warn', headline: 'Serving writes.' });
    expect(view.health.detail).toContain('; their peers know that they work');
    expect(view.quorum).toMatchObject({ working: 3, tolerates: 1 });
    expect(view.nodes[2]).toMatchObject({ condition: 'unknown', isVouchedFor: true });
  });

  test('says that puts are refused although hosts do not report, unless only a minority is known to refuse', () => {
    const stateWith = (kind: 'activated' | 'memoryShort', seen: readonly number[]) => {
      const refusing = { sample: { activeAlarms: [{ kind, text: '' }], serving: { ...quiet, refusesPuts: true } } };
      const change = Object.fromEntries(SLOTS.map((slot) => [slot, seen.includes(slot) ? refusing : unseen]));
      return clusterView(observedExample({ voters: 3, change })).clients?.state;
    };
    expect(stateWith('activated', [1])).toBe('stopped');
    expect(stateWith('memoryShort', [1, 2])).toBe('stopped');
    expect(stateWith('memoryShort', [1])).toBe('impaired');
  });

  test('does not say that writes have stopped while a silent node answers reads', () => {
    const observed = observedExample({ voters: 1, change: { 1: { sample: false, answeredPid: 101 } } });
    expect(clusterView(observed).health.level).toBe('bad');
    expect(clusterView({ ...observed, consoleProbes: [{ memberSlot: 1, state: 'ok' }] }).health.level).toBe('unknown');
  });

  test('warns from 30 days before the first certificate ends, by the word of console or node', () => {
    const inDays = (days: number) => NOW + days * 86_400_000;
    const healthAt = (onConsole: number, onNode: number) => {
      const change = { 1: { sample: { certificates: { digest: '', expireAtUnixMs: inDays(onNode) } } } };
      return clusterView({ ...observedExample({ voters: 1, change }), certificatesExpireAtUnixMs: inDays(onConsole) })
        .health;
    };
    expect([healthAt(31, 31).level, healthAt(29, 900).level, healthAt(900, 29).level]).toEqual(['ok', 'warn', 'warn']);
    expect(healthAt(900, -1).detail).toContain('Certificates expired on 2023-11-13 at 22:13:20 UTC');
    expect(healthAt(29, 29).remedies).toEqual([{ kind: 'rotateCertificates', cluster: 'orders' }]);
  });

  test('a new cluster without a quorum is starting', () => {
    const observed = observedExample({ voters: 3, change: { 2: { sample: false }, 3: { sample: false } } });
    expect(clusterView(observed).health.headline).toBe('Writes have stopped.');
    expect(clusterView({ ...observed, isNew: true }).health).toMatchObject({ level: 'unknown', headline: 'Starting.' });
  });
});
