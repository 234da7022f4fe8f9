import { expect, it } from 'vitest';
import type { FleetSnapshot } from '../../electron/contract/fleet.ts';
import type { ClusterView } from '../../electron/contract/model.ts';
import { outagesAfter } from './outages.ts';

type Level = ClusterView['health']['level'];

const snapshot = (level: Level, atUnixMs: number, diagnoses = [{ kind: 'notReporting' }]) =>
  ({ atUnixMs, clusters: [{ clusterId: 'c-1', health: { level }, diagnoses }] }) as unknown as FleetSnapshot;

it('knows the beginning of an outage only if it saw it', () => {
  const fine = outagesAfter(new Map(), snapshot('ok', 100));
  const out = outagesAfter(fine, snapshot('bad', 200));
  expect(out.get('c-1')).toEqual({ sinceUnixMs: 200, isWitnessed: true });
  expect(outagesAfter(out, snapshot('unknown', 300))).toBe(out);
  expect(outagesAfter(out, snapshot('unknown', 300, []))).toBe(out);
  expect(outagesAfter(out, snapshot('warn', 400)).get('c-1')).toBeNull();
  expect(outagesAfter(new Map(), snapshot('bad', 500)).get('c-1')).toEqual({ sinceUnixMs: 500, isWitnessed: false });
});

it('counts silence as an outage, except right after the engine started', () => {
  expect(outagesAfter(new Map(), snapshot('unknown', 100, [])).get('c-1')).toBeNull();
  const unreachable = snapshot('unknown', 100);
  expect(outagesAfter(new Map(), unreachable).get('c-1')).not.toBeNull();
});
