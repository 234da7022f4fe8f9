import { describe, expect, test } from 'vitest';
import type { ProbePathState } from '../contract/clients/probes.ts';
import { packSample, recordedSampleSchema, unpackSample } from '../contract/calls/recording.ts';
import {
  probeMetricValue,
  type ClientRefusal,
  type ClientServiceReport,
  clientServiceMetrics,
} from '../contract/clients/serving.ts';
import { judgeClientService, judgeRecordedClientService } from './client-service.ts';

const SLOTS = [1, 2, 3];
const quiet: ClientServiceReport = { probes: [], servedMsAgo: null, refusal: null, refusesPuts: false, stalledMs: 0 };

/** `paths`: the state of all paths to a node. */
function nodes(paths: Record<number, ProbePathState> = {}, reports: Record<number, Partial<ClientServiceReport>> = {}) {
  return SLOTS.map((memberSlot) => {
    const probes = SLOTS.filter((to) => to !== memberSlot).map((to) => ({ memberSlot: to, state: paths[to] ?? 'ok' }));
    return { memberSlot, report: { ...quiet, probes, ...reports[memberSlot] } };
  });
}

const allDropped = { 1: 'dropped', 2: 'dropped', 3: 'dropped' } as const;

describe("service to clients, as judged by probes of the nodes' client ports,", () => {
  test('is impaired by one closed port, and stopped if all ports are closed', () => {
    expect(judgeClientService(nodes({ 2: 'dropped' }))).toEqual({
      state: 'impaired',
      findings: [{ kind: 'dropped', memberSlots: [2], seenBy: [1, 3] }],
    });
    expect(judgeClientService(nodes(allDropped)).state).toBe('stopped');
  });

  test("does not count as stopped while a connected client is served, or the operator's console reaches a port", () => {
    expect(judgeClientService(nodes(allDropped, { 3: { servedMsAgo: 900 } })).state).toBe('impaired');
    expect(judgeClientService(nodes(allDropped), [{ memberSlot: 1, state: 'ok' }]).state).toBe('impaired');
  });

  test('does not count a probe through SSH as an open port', () => {
    const stateWith = (isThroughSsh: boolean) =>
      judgeClientService(nodes(allDropped), [{ memberSlot: 1, state: 'ok', isThroughSsh }]).state;
    expect([stateWith(false), stateWith(true)]).toEqual(['impaired', 'stopped']);
  });

  test('ignores paths that never worked, and paths to nodes that are down', () => {
    expect(judgeClientService(nodes({ 1: 'notWatched', 2: 'notWatched', 3: 'notWatched' })).state).toBe('served');
    expect(judgeClientService(nodes({ 3: 'rejected' }).slice(0, 2)).state).toBe('served');
    expect(judgeClientService([])).toEqual({ state: 'served', findings: [] });
  });

  test("counts as stopped if the operator's console cannot reach a one-node cluster, although the node reaches itself", () => {
    const single = [{ memberSlot: 1, report: { ...quiet, probes: [{ memberSlot: 1, state: 'ok' as const }] } }];
    expect(judgeClientService(single, [{ memberSlot: 1, state: 'dropped' }]).state).toBe('stopped');
  });
});

describe('service to clients, as judged by counts of served and refused calls,', () => {
  test.each<[string, Partial<ClientRefusal>, number | null, string]>([
    ['authentication was enabled under working clients', { wasServed: true }, 8100, 'stopped'],
    ['they were served a moment ago', { wasServed: true, forMs: 3500 }, 3600, 'impaired'],
    ['another client calls every 15 s', { wasServed: true, forMs: 40_000 }, 14_000, 'impaired'],
    ['an administrator got through once, a minute ago', { wasServed: true, forMs: 90_000 }, 61_000, 'stopped'],
    ['every call since the start has ended with an error', { reason: 'internal' }, null, 'stopped'],
    ['one burst of calls was too much for an idle node', { reason: 'overloaded', forMs: 900 }, null, 'impaired'],
    ['one client lost its user among working ones', { wasServed: true }, 300, 'served'],
    ['one that never worked, among clients that call rarely', { forMs: 90_000 }, 40_000, 'served'],
    ['the working ones have left', { forMs: 900_000 }, 70_000, 'served'],
    ['the only client never worked', {}, null, 'impaired'],
    ['clients that reconnect are turned away', { reason: 'handshake' }, 8500, 'stopped'],
    ['the node refuses one costly call again and again', { reason: 'overloaded', forMs: 0 }, 10, 'impaired'],
    ['the last success was 5 s ago', { wasServed: true, forMs: 5000 }, 5000, 'impaired'],
    ['it was just longer ago', { wasServed: true, forMs: 5000 }, 5001, 'stopped'],
    ['another one was served 5 s ago, during the refusals', { wasServed: true }, 5000, 'served'],
    ['another one was served 2 s after they began', {}, 6000, 'served'],
    ['it was served a moment earlier, by a call that was under way', {}, 6001, 'stopped'],
    ['they began 10 s after the last success', {}, 18_000, 'stopped'],
    ['they began later', {}, 18_001, 'served'],
    ['an overload has lasted 5 s', { reason: 'overloaded', forMs: 5000 }, null, 'impaired'],
    ['it has lasted longer', { reason: 'overloaded', forMs: 5001 }, null, 'stopped'],
    ['the node is overloaded beside working clients', { reason: 'overloaded' }, 10, 'impaired'],
    ['it has no connection left beside working clients', { reason: 'connectionLimit' }, 10, 'impaired'],
    ['it fails beside working clients', { reason: 'internal' }, 10, 'impaired'],
  ])('is rated served, impaired or stopped as expected when %s', (_, change, servedMsAgo, state) => {
    const refusal: ClientRefusal = { reason: 'unauthenticated', forMs: 8000, wasServed: false, ...change };
    expect(judgeClientService(nodes({}, { 1: { refusal }, 2: { servedMsAgo } })).state).toBe(state);
  });

  test('is impaired or stopped by refused puts or a stalled log, although reads succeed', () => {
    const full = { refusesPuts: true, servedMsAgo: 5 };
    expect(judgeClientService(nodes({}, { 1: full })).state).toBe('impaired');
    expect(judgeClientService(nodes({}, { 1: full, 2: full, 3: full })).state).toBe('stopped');
    expect(judgeClientService(nodes({}, { 1: { stalledMs: 900 } })).state).toBe('served');
    expect(judgeClientService(nodes({}, { 1: { stalledMs: 3000, servedMsAgo: 5 } })).state).toBe('stopped');
  });
});

test("whether clients are served is judged the same from the nodes' recorded metrics as from their live reports", () => {
  const refusal: ClientRefusal = { reason: 'denied', forMs: 9000, wasServed: true };
  const live = nodes({ 3: 'expired' }, { 1: { refusal, servedMsAgo: 9100 }, 2: { refusesPuts: true } });
  const recorded = live.map(({ memberSlot, report }) => {
    const peers = report.probes.map((to) => ({ ...to, probe: probeMetricValue(report.probes, to.memberSlot) }));
    const figures = {
      atUnixMs: 0,
      spanMs: 1000,
      believedLeader: 1,
      peers,
      ...clientServiceMetrics(report, memberSlot),
    };
    return { memberSlot, sample: unpackSample(0, packSample(recordedSampleSchema.parse(figures))) };
  });
  expect(judgeClientService(live).findings.map(({ kind }) => kind)).toEqual(['denied', 'expired', 'putsRefused']);
  expect(judgeRecordedClientService(recorded)).toEqual(judgeClientService(live));
});

test("a node's recorded metrics do not count as stopped service to clients if it knew no leader then, even if it refused puts", () => {
  const stateOf = (figures: object | null) => {
    const sample = figures && recordedSampleSchema.parse({ atUnixMs: 0, spanMs: 1000, peers: [], ...figures });
    return judgeRecordedClientService([{ memberSlot: 1, sample }]).state;
  };
  expect(stateOf({ believedLeader: 1, refusesPuts: 1 })).toBe('stopped');
  expect([stateOf({ believedLeader: 0, refusesPuts: 1 }), stateOf(null)]).toEqual(['served', 'served']);
});

test('service to clients counts as stopped by refused puts only if a majority of nodes refuses them and no node accepts any', () => {
  const stateOf = (...refuses: (boolean | null)[]) =>
    judgeClientService(
      refuses.map((refusesPuts, at) => ({
        memberSlot: at + 1,
        report: refusesPuts === null ? null : { ...quiet, refusesPuts },
      })),
    ).state;
  expect([stateOf(true, true, null), stateOf(true, null, null)]).toEqual(['stopped', 'impaired']);
  expect([stateOf(true, null), stateOf(true, true, false)]).toEqual(['impaired', 'impaired']);
});

test('in the list of problems that clients have, those that stop service come first, and each names its nodes once, in order', () => {
  const reversed = nodes({ 1: 'dropped', 2: 'dropped' }, { 3: { stalledMs: 3000 } }).toReversed();
  expect(judgeClientService(reversed).findings).toEqual([
    { kind: 'stalled', memberSlots: [3], seenBy: [] },
    { kind: 'dropped', memberSlots: [1, 2], seenBy: [1, 2, 3] },
  ]);
});

test('closed client ports count as stopped service once no client was served for more than 5 s', () => {
  const stateAt = (servedMsAgo: number) => judgeClientService(nodes(allDropped, { 1: { servedMsAgo } })).state;
  expect([stateAt(5000), stateAt(5001)]).toEqual(['impaired', 'stopped']);
});

test('service counts as stopped if one node refuses clients that it served before, even if another only refuses clients that never worked', () => {
  const refusal = (wasServed: boolean): ClientRefusal => ({ reason: 'denied', forMs: 8000, wasServed });
  const refusing = nodes({}, { 1: { refusal: refusal(true) }, 2: { refusal: refusal(false) } });
  expect(judgeClientService(refusing).state).toBe('stopped');
});
