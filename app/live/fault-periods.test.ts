import { expect, it } from 'vitest';
import type { FaultView } from '../../electron/contract/model/model.ts';
import { mergeFaultPeriods } from './fault-periods.ts';

const fault = (state: FaultView['state'], endedAtUnixMs: number | null = null): FaultView => ({
  faultId: 'f-00000001',
  clusterId: 'c-00000001',
  kind: 'partition',
  links: [],
  pausesNodes: false,
  title: 'a | b',
  injectedAtUnixMs: 1000,
  healsAtUnixMs: 61_000,
  endedAtUnixMs,
  state,
  nodes: [],
});
const recorded = { kind: 'partition' as const, nodeIds: [], title: 'a | b', fromUnixMs: 1000, toUnixMs: null };

it("on charts, an injected fault's period has no end while the fault may be active, and a fault that was never injected has no period", () => {
  expect(mergeFaultPeriods([fault('unknown')], [])).toMatchObject([{ fromUnixMs: 1000, toUnixMs: null }]);
  expect(mergeFaultPeriods([fault('notInjected', 1000)], [])).toEqual([]);
});

it('an injected fault that is in both the live data and the stored history gets one period on charts, with the end time from the live data', () => {
  const periods = mergeFaultPeriods(
    [fault('healed', 9000)],
    [
      { ...recorded, faultId: 'f-00000000', toUnixMs: 500 },
      { ...recorded, faultId: 'f-00000001' },
    ],
  );
  expect(periods.map(({ faultId, toUnixMs }) => [faultId, toUnixMs])).toEqual([
    ['f-00000000', 500],
    ['f-00000001', 9000],
  ]);
});
