import { expect, it } from 'vitest';
import type { FaultView } from '../contract/model.ts';
import { formatTime } from '../contract/times.ts';
import { faultTable } from './fault-table.ts';
import { rendered } from './lines.ts';

it('gives the end of a healed fault, and the deadline only of one that holds', () => {
  const fault = { faultId: 'f-1', title: 'node-1 (kill)', injectedAtUnixMs: 0, healsAtUnixMs: 60_000 } as FaultView;
  const lines = rendered(
    faultTable([
      { ...fault, state: 'active', endedAtUnixMs: null },
      { ...fault, state: 'healed', endedAtUnixMs: 5000 },
    ]),
  );
  expect(lines.slice(1).map((line) => line.slice(-19))).toEqual([formatTime(60_000), formatTime(5000)]);
});
