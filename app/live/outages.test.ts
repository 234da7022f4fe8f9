import { expect, it } from 'vitest';
import type { FleetSnapshot } from '../../electron/contract/fleet.ts';
import type { ClusterView } from '../../electron/contract/model/model.ts';
import { updateOutages, withIncidentStart } from './outages.ts';

type Level = ClusterView['health']['level'];

const snapshot = (level: Level, atUnixMs: number, diagnoses = [{ kind: 'notReporting' }]) =>
  ({ atUnixMs, clusters: [{ clusterId: 'c-1', health: { level }, diagnoses }] }) as unknown as FleetSnapshot;

it("an outage's start time counts as known only if the console saw the cluster working before", () => {
  const fine = updateOutages(new Map(), snapshot('ok', 100));
  const out = updateOutages(fine, snapshot('bad', 200));
  expect(out.get('c-1')).toEqual({ sinceUnixMs: 200, isStartKnown: true });
  expect(updateOutages(out, snapshot('unknown', 300))).toBe(out);
  expect(updateOutages(out, snapshot('unknown', 300, []))).toBe(out);
  expect(updateOutages(out, snapshot('warn', 400)).get('c-1')).toBeNull();
  expect(updateOutages(new Map(), snapshot('bad', 500)).get('c-1')).toEqual({ sinceUnixMs: 500, isStartKnown: false });
});

it("the console takes an outage's start time from the incident recorded for it, if there is one", () => {
  const found = { sinceUnixMs: 500, isStartKnown: false };
  expect(withIncidentStart(found, undefined)).toEqual(found);
  expect(withIncidentStart(found, 200)).toEqual({ sinceUnixMs: 200, isStartKnown: true });
});

it('the console treats nodes that send no status as an outage, except right after its backend has started', () => {
  expect(updateOutages(new Map(), snapshot('unknown', 100, [])).get('c-1')).toBeNull();
  const unreachable = snapshot('unknown', 100);
  expect(updateOutages(new Map(), unreachable).get('c-1')).not.toBeNull();
});
