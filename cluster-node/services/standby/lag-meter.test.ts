import { expect, test } from 'vitest';
import { LagMeter } from './lag-meter.ts';
import type { StandbyDeps } from './source.ts';

test("a standby's pace compares both sides over the recent probes, and is unknown once the source stops answering", async () => {
  let second = 0;
  const machine = { revision: 0 };
  const deps = {
    node: { machine },
    source: { revision: async () => 10 * second },
    clock: { nowUnixMs: () => 1000 * second },
  };
  const meter = new LagMeter(deps as unknown as StandbyDeps);
  for (; second < 50; second++) {
    machine.revision = 2 * second;
    await meter.probe();
  }
  expect(meter.pace).toEqual({ spanMs: 30_000, written: 300, copied: 60 });
  second += 60;
  expect(meter.pace).toBeUndefined();
});
