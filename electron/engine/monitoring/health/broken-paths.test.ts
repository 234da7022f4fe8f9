import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { ProbePathState } from '../../../../cluster-node/shared/contract/clients/probes.ts';
import { FleetStore } from '../../state/store/store.ts';
import { probeOutagesOf, recordProbeOutages } from './broken-paths.ts';

test("consecutive failed probes of a node's client port are stored as one outage period", () => {
  const dir = mkdtempSync(join(tmpdir(), 'synod-paths-'));
  const store = new FleetStore({ path: join(dir, 'fleet.db'), clock: () => 0 });
  onTestFinished(() => {
    store.close();
    rmSync(dir, { recursive: true });
  });
  const clusterId = 'c-aaaaaaaa';
  const states: ProbePathState[] = ['ok', 'dropped', 'dropped', 'dropped', 'ok', 'ok', 'dropped', 'notWatched'];
  for (const [round, state] of states.entries())
    recordProbeOutages(store, { clusterId, paths: [{ memberSlot: 2, state }], nowUnixMs: round * 3000 });
  expect(probeOutagesOf(store, clusterId)).toEqual([
    { memberSlot: 2, state: 'dropped', fromUnixMs: 3000, toUnixMs: 9000 },
    { memberSlot: 2, state: 'dropped', fromUnixMs: 18_000, toUnixMs: 18_000 },
  ]);
});
