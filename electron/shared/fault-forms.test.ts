import { expect, it } from 'vitest';
import {
  faultKinds,
  faultSettings,
  faultTtlSetting,
  type FaultSettingName,
} from '../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { actionSchema } from '../contract/changes/actions.ts';
import { faultChoices, faultFields, parseFaultSetting } from './fault-forms.ts';

it.each<[FaultSettingName, string, number | string]>([
  ['delay', '80', 80],
  ['delay', '1.5s', 1500],
  ['delay', '1.5', 'outOfRange'],
  ['delay', '30%', 'unknownUnit'],
  ['up', '1m', 60_000],
  ['up', '60001', 'outOfRange'],
  ['loss', '30', 0.3],
  ['loss', '30 %', 0.3],
  ['loss', '99', 0.99],
  ['loss', '100', 'outOfRange'],
  ['loss', '0.3', 'outOfRange'],
  ['cpu', '', 'malformed'],
])('the fault injection setting %s parses "%s" as %s', (name, text, expected) => {
  const value = parseFaultSetting(faultSettings[name], text);
  expect(typeof value === 'number' ? value : value.kind).toBe(expected);
});

it('the fault injection menu lists every kind of fault once, grouped by what it affects', () => {
  const groups = Map.groupBy(faultChoices, ({ group }) => group);
  expect(faultChoices.map(({ value }) => value).sort()).toEqual(faultKinds.toSorted());
  expect([...groups.keys()]).toEqual(['Network, between nodes', 'Network, to clients', 'Disk', 'Process']);
  expect(groups.get('Disk')?.map(({ value }) => value)).toEqual(['slowDisk', 'stalledDisk', 'fullDisk', 'failingDisk']);
});

it("an injected fault's duration without a unit is read as seconds if that is the default unit", () => {
  expect(['30', '30s', '0.5m'].map((text) => parseFaultSetting(faultTtlSetting, text, 's'))).toEqual([
    30_000, 30_000, 30_000,
  ]);
});

it('an omitted setting of an injected fault takes its default', () => {
  const kinds = ['slowLinks', 'lossyLinks', 'starvedCpu', 'crashLoop'] as const;
  expect(kinds.map((kind) => faultFields(kind, {}))).toMatchObject([
    { delayMs: 100, jitterMs: 0 },
    { lossRatio: 0.1 },
    { cpuRatio: 0.1 },
    { upMs: 1000 },
  ]);
});

it('an injected fault must last from a second to an hour, and target 1 to 31 nodes', () => {
  const isTaken = (ttlMs: number, length: number) => {
    const nodeIds = Array.from({ length }, () => 'n-00000001');
    return actionSchema.safeParse({ ...faultFields('kill', {}), clusterId: 'c-00000001', ttlMs, nodeIds }).success;
  };
  expect([999, 1000, 3_600_000, 3_600_001].map((ttlMs) => isTaken(ttlMs, 1))).toEqual([false, true, true, false]);
  expect([0, 1, 31, 32].map((length) => isTaken(1000, length))).toEqual([false, true, true, false]);
});
