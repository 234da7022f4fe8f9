import { describe, expect, test } from 'vitest';
import type { ClientServiceReport } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import { certificatesUntil, NOW, observedExample } from './observed-under-test.ts';
import { clusterView } from './views.ts';

const SLOTS = [1, 2, 3];
const quiet: ClientServiceReport = { probes: [], servedMsAgo: null, refusal: null, refusesPuts: false, stalledMs: 0 };

describe("the cluster's health", () => {
  const unseen = { ageMs: 9000, isHeard: true };

  test('is bad if all client ports are blocked, with the reason and the remedies', () => {
    const probesOf = (from: number) =>
      SLOTS.filter((to) => to !== from).map((memberSlot) => ({ memberSlot, state: 'dropped' as const }));
    const change = Object.fromEntries(
      SLOTS.map((slot) => [slot, { sample: { serving: { ...quiet, probes: probesOf(slot) } } }]),
    );
    const { health } = clusterView(observedExample({ voters: 3, change }));
    expect(health).toMatchObject({
      level: 'bad',
      headline: 'Clients cannot connect: all 3 nodes have a closed client port.',
    });
    expect(health.detail).toContain('client port of node-1, node-2 and node-3 time out');
    expect(health.remedies?.map(({ kind }) => kind)).toEqual(['readRunbook', 'unwatchPorts']);
  });

  test("is bad if the admin console's probes of client ports fail, but only a warning if the node has just served a client", () => {
    const consoleProbes = [{ memberSlot: 1, state: 'dropped' as const }];
    const levelAt = (writesPerSecond: number) =>
      clusterView({ ...observedExample({ voters: 1, change: { 1: { writesPerSecond } } }), consoleProbes }).health
        .level;
    expect([levelAt(0), levelAt(9)]).toEqual(['bad', 'warn']);
  });

  test.each([
    ['followers', { 2: unseen, 3: unseen }],
    ['leader', { 1: unseen, 3: unseen }],
  ])("counts nodes as working on their peers' word if hosts of the %s do not respond", (_, change) => {
    const view = clusterView(observedExample({ voters: 3, change }));
    expect(view.health).toMatchObject({
      level: 'warn',
      headline: expect.stringMatching(/^Ready for writes, but .* do not respond to this console/),
    });
    expect(view.health.detail).toContain('; their peers confirm that they are working');
    expect(view.quorum).toMatchObject({ working: 3, tolerates: 1 });
    expect(view.nodes[2]).toMatchObject({ condition: 'unknown', isVouchedFor: true });
  });

  test('says that puts are refused even while some hosts do not respond, unless only a minority of nodes is known to refuse', () => {
    const stateWith = (kind: 'activated' | 'memoryShort', seen: readonly number[]) => {
      const refusing = { sample: { activeAlarms: [{ kind, text: '' }], serving: { ...quiet, refusesPuts: true } } };
      const change = Object.fromEntries(SLOTS.map((slot) => [slot, seen.includes(slot) ? refusing : unseen]));
      return clusterView(observedExample({ voters: 3, change })).clients?.state;
    };
    expect(stateWith('activated', [1])).toBe('stopped');
    expect(stateWith('memoryShort', [1, 2])).toBe('stopped');
    expect(stateWith('memoryShort', [1])).toBe('impaired');
  });

  test('does not say that writes have stopped while a node that sends no status still answers reads', () => {
    const observed = observedExample({ voters: 1, change: { 1: { sample: false, answeredPid: 101 } } });
    expect(clusterView(observed).health.level).toBe('bad');
    expect(clusterView({ ...observed, consoleProbes: [{ memberSlot: 1, state: 'ok' }] }).health.level).toBe('unknown');
  });

  test('warns from 30 days before the first certificate expires, whether the admin console or a node reports that date', () => {
    const inDays = (days: number) => NOW + days * 86_400_000;
    const healthAt = (onConsole: number, onNode: number) => {
      const change = { 1: { sample: { certificates: certificatesUntil(inDays(onNode)) } } };
      return clusterView({ ...observedExample({ voters: 1, change }), certificatesExpireAtUnixMs: inDays(onConsole) })
        .health;
    };
    expect([healthAt(31, 31).level, healthAt(29, 900).level, healthAt(900, 29).level]).toEqual(['ok', 'warn', 'warn']);
    expect(healthAt(900, -1).detail).toContain('Certificates expired on 2023-11-13 22:13:20 UTC');
    expect(healthAt(29, 29).remedies).toEqual([{ kind: 'rotateCertificates', cluster: 'orders' }]);
  });

  test('calls a new cluster without a quorum starting, not stopped', () => {
    const observed = observedExample({ voters: 3, change: { 2: { sample: false }, 3: { sample: false } } });
    expect(clusterView(observed).health.headline).toBe('Writes have stopped: node-2 and node-3 are starting.');
    expect(clusterView({ ...observed, isNew: true }).health).toMatchObject({ level: 'unknown', headline: 'Starting.' });
  });
});
